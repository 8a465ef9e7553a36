package robots

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/internal/guide"
	"callboard/bridge/internal/motion"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
)

const (
	stopTime  = time.Second     // limit for writing a stop, and for a session's last stops
	storeTime = 2 * time.Second // limit for a call of Fence or Owe
)

// pilot runs a robot's motion.Machine. All commands reach the robot through it.
type pilot struct {
	robot     *robot
	limits    limits
	drive     Drive          // nil, except for a ROS robot
	wake      chan struct{}  // holds one
	running   sync.WaitGroup // background operations
	watch     standstill
	motorsOff atomic.Bool // a client switched the motors off
	wantPower atomic.Bool // the base was opened, and motor_power is configured

	started gate // open once the machine has what earlier owners left

	guides atomic.Pointer[guide.Set] // of the current connection

	// sent, if set before run, is called with each motion command and stop once it is written.
	// Calls may overlap. It must not block or change the body.
	sent func(player.Header, any)

	// These belong to run.
	guiding    chan struct{}        // closed when the last operation on the guides has ended
	endGuiding func()               // cancels it
	driven     map[player.Addr]bool // devices that were sent a motion or a stop
	failing    bool                 // the last stop failed
	logged     map[string]limitLine // by message

	mu        sync.Mutex // taken before robot.mu
	machine   motion.Machine
	ended     bool
	named     int // commands that have no reply yet
	forwarded int // size of the forwarded messages in the queue
	stops     map[motion.Reason]uint64

	changed chan struct{} // closed at the next event; nil: nobody waits
	pause   shownPause

	reductions, refusals map[string]uint64 // by rule
}

func newPilot(r *robot) *pilot {
	settings := r.session.server.Settings[r.name]
	p := &pilot{
		robot: r, limits: newLimits(settings), machine: newMachine(settings), wake: make(chan struct{}, 1),
		driven: map[player.Addr]bool{}, stops: map[motion.Reason]uint64{},
		logged: map[string]limitLine{}, reductions: map[string]uint64{}, refusals: map[string]uint64{},
	}
	p.guides.Store(&guide.Set{Outcomes: &r.session.outcomes})
	p.machine.HasLimitRules = p.hasLimitRules
	p.attachDrive()
	return p
}

func (p *pilot) hasLimitRules() bool {
	return slices.ContainsFunc(p.robot.session.owner.rulebook.Load().rules, func(r config.Rule) bool {
		return r.Restricts() && subscribe.MatchesAny(r.Robots, p.robot.name)
	})
}

// StopGuarded stops the unbounded motions of the robots with limit rules, and waits up to a
// second for their servers. Call it before a handover: afterwards the fence refuses the
// stops, and the successor does not know of the motions.
func (r *Robots) StopGuarded() {
	var guarded []*pilot
	for _, one := range r.now().byName {
		if one.session.client != nil && one.pilot.hasLimitRules() {
			one.pilot.update((*motion.Machine).StopGuarded)
			guarded = append(guarded, one.pilot)
		}
	}
	deadline := time.Now().Add(stopTime)
	for _, p := range guarded {
		for p.awaitsConfirmation() && time.Now().Before(deadline) {
			time.Sleep(time.Millisecond)
		}
		if p.awaitsConfirmation() {
			r.log.Warn("a stop was not confirmed before the handover", "robot", p.robot.name)
		}
	}
}

func (p *pilot) awaitsConfirmation() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.machine.AwaitsConfirmation()
}

func newMachine(settings config.Robot) motion.Machine {
	return motion.Machine{CommandTimeout: duration(settings.CommandTimeout)}
}

// duration rounds a positive time up to 1 ns, because zero means unlimited.
func duration(seconds float64) time.Duration {
	if seconds <= 0 {
		return 0
	}
	return max(time.Duration(seconds*float64(time.Second)), 1)
}

// update passes an event to the machine.
func (p *pilot) update(event func(*motion.Machine)) {
	p.mu.Lock()
	event(&p.machine)
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
	p.mu.Unlock()
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// run performs the machine's actions until it exits or ctx ends.
func (p *pilot) run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer p.finish()
	defer cancel()
	s := p.robot.session
	select {
	case <-s.owner.active.passed():
	case <-s.ending:
		return
	}
	p.inherit()
	p.inheritHold()
	p.started.open()
	if p.drive != nil {
		p.drive.OnInput(p.submitInput)
	}
	for ctx.Err() == nil {
		if p.wantPower.Swap(false) {
			p.running.Go(func() { p.powerOn(ctx) })
		}
		a := p.next(ctx)
		if a.Op == motion.Exit {
			p.drain(ctx)
			return
		}
		p.perform(ctx, a)
	}
}

// finish answers the remaining commands.
func (p *pilot) finish() {
	p.running.Wait()
	p.update(func(m *motion.Machine) {
		p.ended = true
		m.End()
		m.Disconnected()
	})
	for a := p.next(context.Background()); a.Op == motion.Reply; a = p.next(context.Background()) {
		p.reply(a)
	}
}

func (p *pilot) next(ctx context.Context) motion.Action {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := p.machine.Next(time.Now())
	for a.Op == motion.Fence {
		p.mu.Unlock()
		err := p.fence(ctx)
		p.mu.Lock()
		a = p.machine.Fenced(time.Now(), err)
	}
	p.pause.follow(&p.machine, &p.robot.session.outcomes)
	return a
}

// ErrInDoubt is returned by Config.Fence if another broker may have taken over.
var ErrInDoubt = motion.ErrInDoubt

func (p *pilot) fence(ctx context.Context) error {
	fence := p.robot.session.owner.config.Fence
	if fence == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	return cmp.Or(fence(ctx, p.robot.name), ctx.Err())
}

func (p *pilot) perform(ctx context.Context, a motion.Action) {
	switch a.Op {
	case motion.Wait:
		var due <-chan time.Time
		if !a.At.IsZero() {
			due = time.After(time.Until(a.At))
		}
		select {
		case <-due:
		case <-p.wake:
		case <-ctx.Done():
		}
	case motion.Reply:
		p.reply(a)
	case motion.Send:
		switch {
		case a.Command.Guided():
			p.sendGoal(ctx, a.Command)
		case a.Command.Resumed():
			p.resend(ctx, a)
		case a.Command.Awaited:
			p.goSend(a)
		default:
			p.send(a)
		}
	case motion.Recall:
		p.recall(ctx, a)
	case motion.Park:
		p.park(ctx)
	case motion.Halt:
		p.halt(ctx, a)
	case motion.Reduce:
		p.reduce(ctx, a)
	case motion.Resend:
		p.repeat(a)
	case motion.Confirm:
		p.running.Go(func() {
			err := p.confirm(ctx)
			p.update(func(m *motion.Machine) { m.Confirmed(time.Now(), err) })
		})
	case motion.Keep:
		hold := a.Hold
		p.running.Go(func() { p.keep(ctx, hold) })
	case motion.Record:
		owed := a.Owed
		p.running.Go(func() { p.record(ctx, owed) })
	}
}

// goSend is apart from perform, so that only this action moves to the heap.
func (p *pilot) goSend(a motion.Action) { p.running.Go(func() { p.send(a) }) }

// task is the payload of a motion.Command.
type task struct {
	body     any // decoded, if it concerns motion or motor power
	subtype  uint8
	size     int                  // counted against forwardQueue; 0 for a named command
	deadline time.Time            // of a named command's ttl
	send     func(body any) error // body is this one, or a reduced copy
	done     func(error)

	limitedBy []string // the rules that reduced it before it was sent
	pausedBy  []string // the rules that had paused it when it was answered
}

func (p *pilot) reply(a motion.Action) {
	t := a.Command.Payload.(*task)
	p.mu.Lock()
	p.forwarded -= t.size
	t.pausedBy = a.Command.PausedBy()
	p.mu.Unlock()
	if refusal, ok := errors.AsType[*motion.LimitError](a.Err); ok && refusal.Hold != nil {
		p.noteHeldBack(a.Command, refusal.Hold)
	} else {
		p.noteRefusal(a.Command, a.Err)
	}
	t.done(a.Err)
}

func (p *pilot) send(a motion.Action) {
	c, t := a.Command, a.Command.Payload.(*task)
	if power, ok := t.body.(*iface.Position2DPowerConfig); ok && c.From != configured {
		p.motorsOff.Store(power.State == 0)
	}
	body := t.bodyFor(a)
	t.limitedBy = a.Rules()
	err := t.send(body)
	if err == nil && c.Kind != motion.Other {
		p.wrote(a, t.subtype, body)
	}
	p.update(func(m *motion.Machine) { m.Sent(time.Now(), c, err) })
}

func (p *pilot) halt(ctx context.Context, a motion.Action) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	subtype, body := guide.ZeroVelocity(a.Device.Interf)
	err := p.write(ctx, a.Device, subtype, body)
	if err == nil {
		p.report(a.Device, subtype, body)
	} else if !p.failing {
		p.robot.session.owner.log.Warn("could not stop a robot; retrying", "robot", p.robot.name, "reason", a.Reason, "error", err)
	}
	p.failing, p.driven[a.Device] = err != nil, true
	p.watch.expect(a.Device, nil)
	p.update(func(m *motion.Machine) {
		m.Halted(time.Now(), a, err)
		if err == nil {
			p.countStop(a.Reason)
		}
	})
}

// countStop requires p.mu.
func (p *pilot) countStop(why motion.Reason) {
	if why != motion.Requested {
		p.stops[why]++
	}
}

// driver describes the current motion, or returns nil.
func (p *pilot) driver() *Driver {
	p.mu.Lock()
	defer p.mu.Unlock()
	paused, pausedBy := p.machine.Paused()
	c := cmp.Or(paused, p.machine.Driving())
	if c == nil {
		return nil
	}
	d := &Driver{Name: c.From.Name, Command: "velocity", Tied: c.From.Tied}
	if c.Device.Interf == player.InterfacePlanner {
		d.Command = "goal"
	} else if c.Kind == motion.Goal {
		d.Command = "goto"
	}
	if rules := slices.Clone(c.LimitedBy()); rules != nil {
		d.LimitedBy = &rules
	}
	if pausedBy != nil {
		d.PausedBy = &pausedBy
	}
	if !c.Until.IsZero() {
		d.Until = p.robot.session.now() + time.Until(c.Until).Seconds()
	}
	return d
}
