// Package pilot carries commands to one robot. It checks them, passes them through a
// motion.Machine, and performs the machine's actions.
package pilot

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/internal/concurrent"
	"callboard/internal/repeats"
	"callboard/internal/wake"
	"callboard/player"
	"callboard/player/iface"
)

const (
	stopTime  = time.Second     // limit for writing a stop, and for the last stops
	storeTime = 2 * time.Second // limit for a call of the fence or the ledger
)

// Pilot runs a robot's motion.Machine. All commands reach the robot through it.
// It is safe for concurrent use.
type Pilot struct {
	config Config
	name   string
	robot  Robot
	server *Server
	drive  Drive // nil, except for a ROS robot
	limits limits

	wake      chan struct{}  // holds one
	started   chan struct{}  // closed once the machine has what earlier owners left
	ending    chan struct{}  // closed by End
	running   sync.WaitGroup // background operations
	watch     standstill
	motorsOff atomic.Bool // a client switched the motors off
	wantPower atomic.Bool // the base was opened, and motor_power is configured

	clock            simulationClock
	isCounting       atomic.Bool // the machine needs each reading of the base
	sideways         sidewaysWatch
	armReadings      armReadings
	armClocks        armClocks
	hasBrakingJoints atomic.Bool // the machine needs each reading of an actarray

	guides concurrent.Pointer[planners.Set] // of the current connection

	// These belong to Run.
	guiding    chan struct{}        // closed when the last operation on the guides has ended
	endGuiding func()               // cancels it
	driven     map[player.Addr]bool // devices that were sent a motion or a stop
	failing    bool                 // the last stop failed
	logged     map[string]limitLine // by message
	reductions *repeats.Log         // by rule

	mu        sync.Mutex
	machine   motion.Machine
	movable   []player.Addr // the robot's devices that can move, on the latest connection
	ended     bool
	named     int           // commands that have no reply yet
	forwarded int           // size of the forwarded messages in the queue
	changed   chan struct{} // closed at the next event; nil: nobody waits
	pause     shownPause
	counts    Counts
}

// New returns a Pilot that is disconnected. It sends nothing before Run.
func New(c Config) *Pilot {
	p := &Pilot{
		config: c, name: c.Name, robot: c.Robot, server: c.Server, drive: c.Drive,
		limits:     newLimits(c.Settings),
		machine:    newMachine(c.Settings),
		wake:       make(chan struct{}, 1),
		started:    make(chan struct{}),
		ending:     make(chan struct{}),
		driven:     map[player.Addr]bool{},
		logged:     map[string]limitLine{},
		reductions: repeats.New(c.RuleLog, c.Logger),
		counts:     Counts{map[motion.Reason]uint64{}, map[string]uint64{}, map[string]uint64{}},
	}
	p.ForgetGuides()
	p.machine.HoldClock = p.now
	p.machine.SilentSince = c.Server.silentSince
	p.machine.LeaseEnd = c.Leases.End
	p.machine.Simulation = p.simulationState
	p.sideways.shown = make(chan struct{})
	p.machine.HasLimitRules = c.Robot.HasLimitRules
	if p.drive != nil {
		p.machine.Repeat = driveRepeat
		p.watch.cause = "check that its base subscribes to output, with the type in output_type"
	}
	return p
}

// now is Unix time in s.
func (p *Pilot) now() float64 { return float64(p.config.Clock.Micro()) / 1e6 }

// End refuses further commands, and makes Run return after the last stops. Call it once.
func (p *Pilot) End() {
	close(p.ending)
	isStranded := p.config.Stranded != nil && p.config.Stranded()
	p.update(func(m *motion.Machine) {
		if isStranded {
			m.StopUnbounded()
			m.StopArms()
		}
		m.End()
	})
}

// BeginHandover stops the motions that need a broker, and waits up to a second for the
// robots' servers. The pilots refuse new motions until resume is called.
func BeginHandover(pilots []*Pilot) (resume func()) {
	for _, p := range pilots {
		p.update((*motion.Machine).BeginHandover)
	}
	deadline := time.Now().Add(stopTime)
	for _, p := range pilots {
		for p.awaitsConfirmation() {
			if time.Now().After(deadline) {
				p.config.Logger.Warn("a stop was not confirmed before the handover, or a planner is still disabled", "robot", p.name)
				break
			}
			time.Sleep(time.Millisecond)
		}
	}
	return sync.OnceFunc(func() {
		for _, p := range pilots {
			p.update((*motion.Machine).EndHandover)
		}
	})
}

func (p *Pilot) awaitsConfirmation() bool {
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
func (p *Pilot) update(event func(*motion.Machine)) {
	p.mu.Lock()
	event(&p.machine)
	if p.changed != nil {
		close(p.changed)
		p.changed = nil
	}
	p.mu.Unlock()
	wake.Signal(p.wake)
}

// Run performs the machine's actions until it exits or ctx ends.
func (p *Pilot) Run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer p.finish()
	defer cancel()
	select {
	case <-p.config.Active:
	case <-p.ending:
		return
	}
	p.inherit()
	close(p.started)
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
func (p *Pilot) finish() {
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

func (p *Pilot) next(ctx context.Context) motion.Action {
	p.mu.Lock()
	defer p.mu.Unlock()
	a := p.machine.Next(time.Now())
	for a.Op == motion.Fence {
		p.mu.Unlock()
		err := p.fence(ctx)
		if err == nil && p.server.mayBePaused() {
			err = pausedStageError{}
		}
		p.mu.Lock()
		a = p.machine.Fenced(time.Now(), err)
	}
	if p.machine.ArmsChanged() {
		p.robot.ArmsChanged()
	}
	p.isCounting.Store(p.machine.CountsSimulatedTime())
	p.hasBrakingJoints.Store(p.machine.HasBrakingJoints())
	p.pause.follow(&p.machine, p.server.Outcomes)
	return a
}

func (p *Pilot) fence(ctx context.Context) error {
	fence := p.config.Fence
	if fence == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	return cmp.Or(fence(ctx, p.name), ctx.Err())
}

func (p *Pilot) perform(ctx context.Context, a motion.Action) {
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
			p.goSend(ctx, a)
		default:
			p.send(ctx, a)
		}
	case motion.Recall:
		p.recall(ctx, a)
	case motion.Park:
		p.park(ctx)
	case motion.Halt:
		p.halt(ctx, a)
	case motion.HaltArms:
		p.haltArms(a.Parts)
	case motion.PinJoint:
		p.pinJoint(a.Parts[0], a.Position)
	case motion.Reduce:
		p.reduce(ctx, a)
	case motion.Retime:
		p.retime(ctx, a)
	case motion.Resend:
		p.repeat(a)
	case motion.Confirm:
		p.running.Go(func() {
			err := p.confirm(ctx)
			p.update(func(m *motion.Machine) { m.Confirmed(time.Now(), err) })
		})
	case motion.Keep:
		list := a.Holds
		p.running.Go(func() { p.keep(ctx, list) })
	case motion.Record:
		owed := a.Owed
		deferred := a.Devices
		p.running.Go(func() { p.record(ctx, owed, deferred) })
	}
}

// goSend is apart from perform, so that only this action moves to the heap.
func (p *Pilot) goSend(ctx context.Context, a motion.Action) { p.running.Go(func() { p.send(ctx, a) }) }

func (p *Pilot) reply(a motion.Action) {
	t := a.Command.Payload.(*task)
	p.mu.Lock()
	p.forwarded -= t.size
	t.pausedBy = a.Command.PausedBy()
	p.mu.Unlock()
	if refusal, ok := errors.AsType[*motion.LimitError](a.Err); ok && refusal.Holds != nil {
		p.noteHeldBack(a.Command, refusal.Holds)
	} else {
		p.noteRefusal(a.Command, a.Err)
	}
	t.done(a.Err)
}

func (p *Pilot) send(ctx context.Context, a motion.Action) {
	c, t := a.Command, a.Command.Payload.(*task)
	if power, ok := t.body.(*iface.Position2DPowerConfig); ok && c.From != configured {
		p.motorsOff.Store(power.State == 0)
	}
	body := t.bodyFor(a)
	t.limitedBy = a.Rules()
	err := p.writeTiming(ctx, a)
	if err == nil {
		err = t.send(body)
	}
	if err == nil && c.Kind != motion.Other {
		p.wrote(a, t.subtype, body)
	}
	p.update(func(m *motion.Machine) { m.Sent(time.Now(), c, err) })
}

func (p *Pilot) halt(ctx context.Context, a motion.Action) {
	ctx, cancel := context.WithTimeout(ctx, stopTime)
	defer cancel()
	subtype, body := planners.ZeroVelocity(a.Device.Interf)
	err := p.write(ctx, a.Device, subtype, body)
	if err == nil {
		p.report(a.Device, subtype, body)
	} else if !p.failing {
		p.config.Logger.Warn("could not stop a robot; retrying", "robot", p.name, "reason", a.Reason, "error", err)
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
func (p *Pilot) countStop(why motion.Reason) {
	if why != motion.Requested {
		p.counts.Stops[why]++
	}
}
