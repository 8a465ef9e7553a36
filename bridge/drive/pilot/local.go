package pilot

import (
	"errors"
	"math"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/client"
	"callboard/subscribe/protocol"
)

// localServer completes "the Player server" in errors.
const localServer = "of this run"

// Local is the synchronous counterpart of Pilot, for a robot of a simulation in the same process.
// Its methods take the simulated time. It is not safe for concurrent use.
type Local struct {
	settings    config.Robot
	limits      limits
	devices     []*player.Device
	handle      func(player.Header, any) (any, bool)
	machine     motion.Machine
	book        holds.Book
	due         time.Time // when the machine next has work; zero: never
	submittedAt time.Time // of the latest command
	departed    string    // the connection that Release is ending

	wheels   []player.Addr          // the obstacle avoiders, then the base
	disabled map[player.Addr]bool   // planners that recall has disabled
	pausedBy map[player.Addr]string // the programs that have disabled planners
	outcomes planners.Outcomes
	pause    shownPause
}

// NewLocal returns the pilot of a robot at rest. handle applies a Player command or request
// at once. It returns the decoded answer, and false for a refusal.
func NewLocal(settings config.Robot, devices []*player.Device, handle func(h player.Header, body any) (answer any, ok bool)) *Local {
	r := &Local{settings: settings, limits: newLimits(settings), devices: devices, handle: handle, machine: newMachine(settings), disabled: map[player.Addr]bool{}}
	r.pausedBy = map[player.Addr]string{}
	var moving []player.Addr
	for _, d := range devices {
		if layout.Movable(d.Interf) {
			moving = append(moving, layout.Bare(d.Addr))
		}
		if d.Interf == player.InterfacePosition2D && planners.Is(d.Addr, d.Driver) {
			r.wheels = append(r.wheels, layout.Bare(d.Addr))
		}
	}
	if base := player.Base(devices); base != nil {
		r.machine.Guides(layout.Bare(base.Addr), r.wheels)
		r.wheels = append(r.wheels, layout.Bare(base.Addr))
	}
	r.machine.HoldClock = func() float64 { return r.submittedAt.Sub(instant(0)).Seconds() }
	r.machine.LeaseEnd = r.leaseEnd
	r.machine.Connected(moving)
	r.machine.AtRest()
	return r
}

// instant returns a simulated time in the form that machines take.
func instant(at time.Duration) time.Time { return time.Unix(0, int64(at)) }

// leaseEnd is motion.Machine.LeaseEnd. A lease lasts as long as its connection, however slow the program is.
func (r *Local) leaseEnd(connection string) time.Time {
	if connection == r.departed {
		return time.Time{}
	}
	return instant(math.MaxInt64)
}

// Advance sends the automatic stops that are due.
func (r *Local) Advance(to time.Duration) {
	if now := instant(to); !r.due.IsZero() && !now.Before(r.due) {
		r.run(now)
	}
}

// NoteWait restarts the command timeout of a connection's velocity, because its program waits for the robot.
func (r *Local) NoteWait(at time.Duration, connection string) {
	r.machine.NoteWait(instant(at), connection, instant(at))
}

// VelocityOf describes a connection's latest velocity, as Pilot.VelocityOf does.
func (r *Local) VelocityOf(connection string) (isRunning bool, interruption string) {
	isRunning, interruption, _ = r.machine.VelocityOf(connection)
	return isRunning, interruption
}

// Restrict replaces the limits in force, and reduces the robot's velocity at once.
func (r *Local) Restrict(at time.Duration, limits []motion.Limit) {
	r.machine.Restrict(limits)
	r.run(instant(at))
}

// SetLatches names the rules that have a latch. Their limits refuse arm commands. There is nothing
// to stop, because simulated joints never move and simulated grippers have no stop.
func (r *Local) SetLatches(rules []string) { r.machine.SetLatches(rules) }

// Devices returns the robot's devices.
func (r *Local) Devices() []*player.Device { return r.devices }

// PausedBy returns the rules that have paused the robot's goal.
func (r *Local) PausedBy() []string {
	_, rules := r.machine.Paused()
	return rules
}

// Command carries out a command of a connection, with the results and errors of
// Pilot.Do. It never waits, so a valid ttl has no effect. latching may be nil; it returns the
// latching rules whose conditions are true.
func (r *Local) Command(at time.Duration, connection string, m protocol.Command, latching func(robot string) []string) (any, error) {
	now := instant(at)
	o, err := newOrder(now, now, sender.Sender{ID: connection, Program: connection}, m, r.settings.Model, r.limits)
	if err != nil {
		return nil, err
	}
	if o.changesHold() {
		return r.changeHold(at, o, m, latching)
	}
	index := 0
	if o.known.interf != player.InterfaceSimulation {
		index, err = o.known.target(m.Robot, r.settings.Base, r.devices, m.Index)
	} else if m.Index != nil && *m.Index != 0 {
		err = noSimulation(m.Robot, *m.Index)
	}
	if err != nil {
		return nil, err
	}
	if o.extends() {
		defer r.run(now) // finds the new deadline
		return o.extend(now, &r.machine, index)
	}
	if o.switchesMotorsOff() { // the simulator would drive on
		if _, err := r.Command(at, connection, stopFor(m), latching); err != nil {
			return nil, err
		}
	}
	o.Device = player.Addr{Interf: o.known.interf, Index: uint16(index)}
	h := player.Header{Addr: o.Device, Type: player.Command, Subtype: o.subtype}
	if o.known.request {
		h.Type = player.Request
	}
	t := &task{body: o.body, subtype: o.subtype}
	answer, err := r.submit(now, &o.Command, h, t)
	if err != nil {
		return nil, translate(err, localServer, o.name, o.known)
	}
	return o.result(t, answer), nil
}

var errUnanswered = errors.New("the motion owner did not answer it")

// submit passes a Player message through the machine, and returns the outcome.
func (r *Local) submit(now time.Time, c *motion.Command, h player.Header, t *task) (answer any, err error) {
	r.submittedAt = now
	err = errUnanswered
	t.done = func(outcome error) { err = outcome }
	t.send = func(body any) (refused error) {
		answer, refused = r.send(h, body)
		return refused
	}
	c.Payload = t
	r.machine.Submit(now, c)
	r.run(now)
	r.machine.Cancel(c) // a command that was reported as failed must not start later
	return answer, err
}

func (r *Local) send(h player.Header, body any) (any, error) {
	answer, ok := r.handle(h, body)
	if !ok {
		return nil, &client.NackError{}
	}
	return answer, nil
}

// run performs the machine's actions until it waits. No successor can take the robot over
// and no message is ever in flight, so fences, records and confirmations succeed at once.
func (r *Local) run(now time.Time) {
	m := &r.machine
	for {
		a := m.Next(now)
		for a.Op == motion.Fence {
			a = m.Fenced(now, nil)
		}
		r.pause.follow(m, &r.outcomes)
		switch a.Op {
		case motion.Wait:
			r.due = a.At
			return
		case motion.Reply:
			t := a.Command.Payload.(*task)
			t.pausedBy = a.Command.PausedBy()
			t.done(a.Err)
		case motion.Send:
			t := a.Command.Payload.(*task)
			t.limitedBy = a.Rules()
			err := t.send(t.bodyFor(a))
			if err == nil && a.Command.Guided() {
				err = r.beginGoal(a.Command, t.body)
			}
			m.Sent(now, a.Command, err)
		case motion.Recall:
			m.Recalled(now, a, r.recall(a.Devices))
		case motion.Park:
			m.Parked()
		case motion.Reduce:
			t := a.Command.Payload.(*task)
			_, err := r.send(player.Header{Addr: a.Device, Type: player.Command, Subtype: t.subtype}, t.bodyFor(a))
			m.Reduced(a, err)
		case motion.Halt:
			subtype, body := planners.ZeroVelocity(a.Device.Interf)
			_, err := r.send(player.Header{Addr: a.Device, Type: player.Command, Subtype: subtype}, body)
			m.Halted(now, a, err)
		case motion.Confirm:
			m.Confirmed(now, nil)
		case motion.Keep:
			m.Kept(now, nil)
		case motion.Record:
			m.Recorded(now, a.Owed, nil)
		default:
			panic("pilot: a local robot never ends")
		}
	}
}
