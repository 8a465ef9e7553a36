// Package motion decides what is sent to one robot and when the robot must be
// stopped. It has no clock, socket or goroutine. See DESIGN.md.
package motion

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"callboard/player"
)

const (
	retry       = 50 * time.Millisecond  // between attempts to stop
	settleRetry = 500 * time.Millisecond // between attempts to confirm, or to clear the record
	idle        = 3 * time.Second        // the record outlasts the last stop by this time
	backlog     = 256                    // queue length from which streamed velocities replace each other
)

// record is what the machine knows about the durable record that a stop is owed.
type record uint8

const (
	cleared record = iota
	set
	unknown
)

// device is the state of one device that can move.
type device struct {
	addr    player.Addr
	motion  *Command // nil: none is known
	due     Reason   // of the stop to send now; "": none
	halted  Reason   // of the last message, if that was an automatic stop
	neutral bool     // the last message on this connection was a stop or a goal
	exposed bool     // a bounded motion may be running: its end is not confirmed
	guided  bool     // it is a guide that may have a goal
	covered bool     // the confirmation in flight follows the last message

	certain  bool // motion is what the device was last told, by anybody
	opaque   bool // its last message had an unknown effect
	reducing bool // the velocity of motion has been lowered, and must be sent again
	carried  bool // it came from an earlier machine, and no connection has listed it yet: see Succeed

	awaitsListing bool // its stop was deferred, and its port has returned
}

// Machine owns the motion of one robot. The zero value is disconnected and owes no stop.
// It is not safe for concurrent use.
type Machine struct {
	// CommandTimeout is the duration of a velocity that has none; 0: unlimited.
	CommandTimeout time.Duration
	// HasLimitRules reports whether a rule can limit the robot, even if none does now. nil: none can.
	HasLimitRules func() bool
	// RepeatStop is how often a base gets its stop again during a hold or pause; 0: never.
	RepeatStop time.Duration
	// Repeat is how often the base gets its velocity or an unconfirmed stop again; 0: never.
	// It is for a base that can lose messages. A Confirm must then show the robot at rest.
	Repeat time.Duration
	// HoldClock returns the present on the scale of a hold's Since, for the ages in refusals. nil: they are 0.
	HoldClock func() float64
	// AwaitsOrders makes motions wait in the queue, because another broker may know of a hold.
	AwaitsOrders bool
	// Resetter is the ID of a sender that is resetting the robot, or "". The motions of all others wait in the queue.
	Resetter string
	// SilentSince returns when the connected server stopped reading, or zero. nil: it never does.
	SilentSince func() time.Time
	// LeaseEnd returns when a program's lease ends, or zero if the program has ended. nil: all have.
	LeaseEnd func(program string) time.Time
	// Simulation reports false unless the robot is simulated. nil: it is real.
	Simulation func() (Simulation, bool)

	queue   []*Command
	awaited []*Command // sent and not yet answered
	held    *Command   // an unbounded motion whose reply waits for the record to be cleared
	stops   []*Command // whose reply waits for the stops that they made due
	replies []Action
	devices []*device
	listed  []player.Addr // of the current connection

	guidance
	restriction
	holding
	absence
	repetition
	arms      arms
	diary     diary
	preempted []string // senders whose leased goals were replaced, oldest first

	lastCommand  *Command      // the latest motion or stop that has begun to act
	velocityEnds []velocityEnd // the latest of each sender, oldest first

	connected, inherited, ending bool
	recording, confirming        bool
	record                       record
	handovers                    int // that have begun and not ended

	haltAt, settleAt, clearAt time.Time // earliest next attempts
}

func (m *Machine) device(a player.Addr) *device {
	for _, d := range m.devices {
		if d.addr == a {
			return d
		}
	}
	d := &device{addr: a}
	m.devices = append(m.devices, d)
	return d
}

// Inherit reports that an earlier owner left a stop owed. All devices get one.
func (m *Machine) Inherit() { m.inherited, m.record = true, unknown }

// Connected reports a new connection, with the robot's devices that can move.
func (m *Machine) Connected(devices []player.Addr) {
	m.connected, m.listed, m.haltAt = true, devices, time.Time{}
	m.dropForeignDevices()
	m.stopReturned()
	if m.hasHolds() || m.progress != stopConfirmed {
		m.stopAll()
	}
	m.enforce()
}

// Opened reports a device that opened late, and so may have missed its stop.
func (m *Machine) Opened(a player.Addr) {
	d := m.device(a)
	d.due = cmp.Or(d.due, d.halted)
}

// Disconnected reports the end of the connection. Unconfirmed messages may be lost.
func (m *Machine) Disconnected() {
	m.connected = false
	m.arms.doubtStops()
	m.paused = nil
	for _, d := range m.devices {
		d.doubt(Reconnect)
		if (m.parking || m.unparked) && m.isGuide(d.addr) && !m.driven() { // it may be left disabled
			d.due, d.guided = cmp.Or(d.due, Reconnect), true
		}
	}
	m.answerHeld(ErrUnsettled)
	m.answerStops(ErrAway, func(*Command) bool { return true })
	m.reject(ErrAway, func(c *Command) bool { return c.Streamed })
}

// doubt notes that the last message may not have arrived.
func (d *device) doubt(why Reason) {
	d.neutral, d.covered, d.halted, d.certain = false, false, "", false
	if d.exposed {
		d.due = cmp.Or(d.due, why)
	}
}

// Submit queues a command. Each command gets exactly one Reply.
func (m *Machine) Submit(now time.Time, c *Command) {
	if c.From.Release {
		m.Release(c.From.ID, Disconnect)
		m.awaitStops(c)
		return
	}
	m.expireTake(now)
	if m.heldBack(c) {
		m.reply(c, m.heldError())
		return
	}
	if c.Kind == Stop { // even if it cannot be sent
		wasPaused := m.paused != nil
		m.replacePause(c)
		if wasPaused && m.paused == nil {
			m.diary.ended = Ending{At: now, Reason: Requested}
		}
	}
	if c.Kind == Velocity && c.Duration == 0 && (c.Until.IsZero() || c.Untimed) && m.CommandTimeout > 0 {
		c.latest = now.Add(m.CommandTimeout)
		c.endAt(c.Until)
	}
	c.repeated = c.Kind == Velocity && m.Repeat > 0
	if c.leased() {
		c.Until = now.Add(c.From.Lease)
	}
	if c.Kind == Goal && !c.From.Amend {
		m.forgetEnds(c.From.ID)
	}
	c.Expires = earlier(c.Expires, c.Until)
	if c.Duration > 0 {
		c.Expires = earlier(c.Expires, c.Issued.Add(c.Duration))
	}
	if len(m.queue) >= backlog && c.Streamed && (c.Kind == Velocity || c.Kind == Stop) {
		m.reject(ErrReplaced, func(o *Command) bool { return o.Kind == Velocity && o.From == c.From && o.Device == c.Device })
	}
	m.queue = append(m.queue, c)
}

// Cancel rejects a command if it is still queued.
func (m *Machine) Cancel(c *Command) { m.reject(ErrExpired, func(o *Command) bool { return o == c }) }

// Release ends the motions tied to a sender and its paused goal, on the given devices or else
// on all. In that case it also ends the sender's take.
func (m *Machine) Release(id string, why Reason, devices ...player.Addr) {
	sent := func(c *Command) bool {
		return c.From.ID == id && (len(devices) == 0 || slices.Contains(devices, c.Device))
	}
	owns := func(c *Command) bool { return c != nil && c.From.Tied && sent(c) }
	if m.paused != nil && sent(m.paused.goal) {
		m.paused = nil
	}
	if m.takenBy(id) && len(devices) == 0 {
		m.enforceHolds()
	}
	for _, d := range m.devices {
		if owns(d.motion) {
			d.due = cmp.Or(d.due, why)
		}
	}
	for _, c := range m.queue {
		c.released = c.released || owns(c)
	}
}

// End stops the motions that need a broker, and rejects further commands.
func (m *Machine) End() {
	m.ending, m.clearAt, m.settleAt = true, time.Time{}, time.Time{}
	m.answerHeld(ErrUnsettled)
	m.stopSupervised()
}

// BeginHandover stops the motions that need a broker, and rejects new ones until EndHandover.
// Otherwise a sender that streams would restart the robot. Handovers may overlap.
func (m *Machine) BeginHandover() {
	m.handovers++
	m.stopSupervised()
}

// EndHandover accepts motions again, for a broker that still has the robot.
func (m *Machine) EndHandover() { m.handovers-- }

// stopSupervised stops the motions that need a broker: the bounded ones, and all those of a
// robot with limit rules, because nothing would enforce the limits afterwards.
func (m *Machine) stopSupervised() {
	for _, d := range m.devices {
		if d.motion.bounded() {
			d.due = cmp.Or(d.due, Shutdown)
		}
	}
	if m.HasLimitRules != nil && m.HasLimitRules() {
		m.StopUnbounded()
	}
	if m.hasLatches() {
		m.StopArms()
	}
}

// StopUnbounded stops the motions that have no end of their own.
func (m *Machine) StopUnbounded() {
	m.paused = nil
	for _, d := range m.devices {
		mayMove := d.motion != nil || d.opaque || d.due != ""
		if mayMove && !d.motion.bounded() {
			d.due = cmp.Or(d.due, Shutdown)
			d.exposed = true // so the stop is repeated until it is confirmed
			d.covered = false
		}
	}
}

// AwaitsConfirmation reports whether a stop is incomplete: it is still to be sent, the connected
// server may not have read it, or it has left a planner disabled that can be parked.
func (m *Machine) AwaitsConfirmation() bool {
	isParking := m.parking || m.mayPark()
	return m.connected && (m.stopping() || isParking || m.arms.isStopping() || slices.ContainsFunc(m.devices, (*device).unconfirmed))
}

// Sent reports the outcome of a Send.
func (m *Machine) Sent(now time.Time, c *Command, err error) {
	m.awaited = slices.DeleteFunc(m.awaited, func(o *Command) bool { return o == c })
	switch {
	case c.guided && err != nil:
		m.Finished(now, c, err)
	case c.guided && c.leased(): // its sender could not renew it meanwhile
		c.Until = now.Add(c.From.Lease)
	case c.limitedBy != nil && err != nil:
		m.device(c.Device).mustStop(Limited)
	case c.Kind != Other && err != nil:
		m.device(c.Device).doubt(Failure)
	case c.Kind == Stop:
		m.awaitStops(c)
		return
	case c.moves() && !c.guided && !c.resumed && m.record != cleared && !m.bounded():
		m.held, m.clearAt = c, time.Time{}
		return
	}
	m.reply(c, err)
}

// Halted reports the outcome of a Halt.
func (m *Machine) Halted(now time.Time, a Action, err error) {
	if err != nil {
		if d := m.device(a.Device); a.Reason == Limited || a.Reason == Unknown || m.progress != stopConfirmed {
			d.mustStop(a.Reason)
		} else {
			d.doubt(a.Reason)
		}
		m.answerStops(err, func(*Command) bool { return true })
		m.haltAt = now.Add(retry)
	}
}

// Confirmed reports whether the server has read everything sent before the Confirm.
func (m *Machine) Confirmed(now time.Time, err error) {
	m.confirming = false
	m.arms.noteConfirmation(now, err)
	m.confirmTimings() // also after an error, so that the velocity still ends
	if m.progress == stopCovered {
		m.progress = stopConfirmed
		if err != nil {
			m.progress = stopDue
		}
	}
	if err != nil {
		m.settleAt = now.Add(settleRetry)
		if m.stopRequested {
			m.settleAt = now.Add(retry) // its sender is waiting
		}
		return
	}
	for _, d := range m.devices {
		d.exposed = d.exposed && !d.covered
	}
	m.stopRequested = m.stopRequested && m.Owes()
}

// Recorded reports the outcome of a Record.
func (m *Machine) Recorded(now time.Time, owed bool, err error) {
	m.recording = false
	switch {
	case err == nil && owed:
		m.record = set
	case err == nil:
		m.record = cleared
		m.answerHeld(nil)
	case owed:
		m.paused = nil
		m.reject(fmt.Errorf("its stop could not be recorded: %w", err), (*Command).hasOwnBound)
		for _, c := range m.queue {
			c.isUnrecorded = true
		}
	default:
		m.settleAt = now.Add(settleRetry)
	}
}

// Owes reports whether the next owner must stop the robot.
func (m *Machine) Owes() bool {
	return m.inherited || slices.ContainsFunc(m.devices, func(d *device) bool { return d.exposed })
}

func (m *Machine) bounded() bool {
	return slices.ContainsFunc(m.devices, func(d *device) bool { return d.motion.bounded() })
}

// Driving returns a current motion, a velocity if there is one, or nil.
func (m *Machine) Driving() (c *Command) {
	for _, d := range m.devices {
		if d.motion != nil && (c == nil || c.Kind != Velocity) {
			c = d.motion
		}
	}
	return c
}

func (m *Machine) reply(c *Command, err error) {
	switch {
	case c.resumed:
		return
	case c.endedBy != nil:
		err = c.endedBy
	case c.pausedBy != nil: // the pause may have interrupted its Send
		err = nil
	}
	m.replies = append(m.replies, Action{Op: Reply, Command: c, Err: err})
}

func (m *Machine) answerHeld(err error) {
	if m.held != nil {
		m.reply(m.held, err)
		m.held = nil
	}
}

// reject removes matching commands from the queue. A tied sender does not learn that its
// stop failed, so its motion gets an automatic stop instead.
func (m *Machine) reject(err error, matches func(*Command) bool) {
	m.queue = slices.DeleteFunc(m.queue, func(c *Command) bool {
		if !matches(c) {
			return false
		}
		for _, d := range m.devices {
			if c.Kind == Stop && c.From.Tied && (d.addr == c.Device || m.fights(d, c)) && d.motion != nil && d.motion.From == c.From {
				d.due = cmp.Or(d.due, Failure)
			}
		}
		m.reply(c, err)
		return true
	})
}

// earlier returns the earlier of two times, where zero means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
