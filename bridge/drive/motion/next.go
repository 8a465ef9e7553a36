package motion

import (
	"errors"
	"slices"
	"time"

	"callboard/player"
)

// Next returns the next action. Actions that write only ever come from Fenced.
func (m *Machine) Next(now time.Time) Action {
	a := m.choose(now)
	if a.Op == Send || a.Op == Halt || a.Op == HaltArms || a.Op == PinJoint || a.Op == Reduce || a.Op == Retime || a.Op == Resend || a.Op == Record || a.Op == Recall || a.Op == Park {
		return Action{Op: Fence}
	}
	return m.begin(now, a)
}

// Fenced reports the outcome of a Fence, and returns the action to perform at once.
// The action is chosen afresh because commands can expire during the check.
func (m *Machine) Fenced(now time.Time, err error) Action {
	if err == nil {
		return m.begin(now, m.choose(now))
	}
	m.last = player.Addr{} // another broker may have slowed the robot, so a reduction becomes a stop
	if errors.Is(err, ErrServerSilent) {
		return m.stopOnly(now, err)
	}
	m.paused = nil
	if errors.Is(err, ErrInDoubt) {
		return m.stopOnly(now, err)
	}
	m.reject(err, func(*Command) bool { return true })
	m.haltAt, m.recallAt, m.settleAt = now.Add(retry), now.Add(retry), now.Add(settleRetry)
	return m.Next(now)
}

// choose returns the most urgent action without starting it.
func (m *Machine) choose(now time.Time) Action {
	m.expire(now)
	var a Action
	if m.connected {
		a = m.work(now)
	}
	if len(m.stops) > 0 && !m.stopping() {
		m.answerStops(nil, func(c *Command) bool { return !c.awaitsRest || !m.stopRequested })
	}
	switch {
	case len(m.replies) > 0:
		return m.replies[0]
	case m.keepDue(now):
		return Action{Op: Keep, Holds: m.holds}
	case a.Op != Wait:
		return a
	case m.ending && !m.keeping && !m.recording && !m.confirming && !m.recalling && !m.parking && !(m.connected && (m.Owes() || m.arms.isStopping() || m.progress != stopConfirmed)):
		return Action{Op: Exit}
	}
	return Action{At: m.wake(now)}
}

// expire turns the passing of time into rejections and due stops.
func (m *Machine) expire(now time.Time) {
	m.expireTake(now)
	m.reject(ErrEnded, func(*Command) bool { return m.ending })
	if m.handovers > 0 {
		isLimited := m.HasLimitRules != nil && m.HasLimitRules() // only then was an opaque motion stopped
		m.reject(ErrEnded, func(c *Command) bool { return c.moves() || c.Opaque && isLimited || c.MovesArm && m.hasLatches() })
	}
	m.reject(ErrExpired, func(c *Command) bool { return !now.Before(c.Expires) })
	m.reject(ErrProgramEnded, func(c *Command) bool { return m.leaseFault(now, c) == Disconnect })
	m.reject(ErrReplaced, func(c *Command) bool { return c.From.Amend && !m.goalOf(now, c.From.ID).leased() })
	m.answerStops(ErrNotAtRest, func(c *Command) bool { return c.awaitsRest && !now.Before(c.Expires) })
	m.answerStops(ErrExpired, func(c *Command) bool { return !now.Before(c.Expires) })
	if m.held != nil && !now.Before(m.held.Expires) {
		m.answerHeld(ErrUnsettled)
	}
	if m.inherited && m.connected {
		m.inherited = false
		for _, a := range m.listed {
			d := m.device(a)
			d.due, d.exposed, d.guided = Takeover, true, m.isGuide(a)
		}
	}
	for _, d := range m.devices {
		m.expireMotion(now, d)
	}
	m.stopUnreadMotions()
	m.active = true
	m.enforce()
	m.expirePause(now)
	m.repeatStop(now)
	m.scheduleRepeat(now)
	m.rejectOutranked()
}

// work prefers stops to commands, and commands to bookkeeping.
func (m *Machine) work(now time.Time) Action {
	m.deferStops(now)
	for _, d := range m.devices {
		if d.due != "" && !d.needsRecall() {
			return m.halt(now, d, d.due)
		}
	}
	if a, due := m.reduction(now); due {
		return a
	}
	if d := m.deviceWithTiming(timingDue); d != nil && !now.Before(m.haltAt) {
		return Action{Op: Retime, Device: d.addr, Command: d.motion, Timing: &Timing{Duration: d.motion.Duration, IsExtension: true}}
	}
	if why := m.recallDue(); why != "" && !m.recalling && !now.Before(m.recallAt) {
		return Action{Op: Recall, Reason: why}
	}
	if m.arms.has(partStopDue) && !now.Before(m.haltAt) && !now.Before(m.arms.retryAt) {
		return Action{Op: HaltArms, Parts: m.arms.inState(partStopDue)}
	}
	if a, due := m.arms.duePin(now); due && !now.Before(m.haltAt) {
		return a
	}
	if m.awaitsRoundTrip() && !m.confirming && !now.Before(m.settleAt) {
		return Action{Op: Confirm}
	}
	if c := m.resumable(); c != nil {
		return m.prepare(now, c)
	}
	if c := m.runnable(now); c != nil && c.Kind == Stop && (c.From.GoalsOnly || c.Device == player.Addr{}) {
		m.stopWithoutMessage(c)
		return m.work(now)
	} else if c != nil {
		return m.prepare(now, c)
	}
	if a, due := m.resend(now); due {
		return a
	}
	switch {
	case !m.confirming && m.deviceWithTiming(timingSent) != nil:
		return Action{Op: Confirm}
	case now.Before(m.settleAt):
	case !m.confirming && !m.recalling && slices.ContainsFunc(m.devices, (*device).unconfirmed):
		return Action{Op: Confirm}
	case !m.confirming && m.arms.has(partStopSent):
		return Action{Op: Confirm}
	case !m.recording && m.isDeferralUnrecorded:
		return Action{Op: Record, Owed: true}
	case m.mayPark():
		return Action{Op: Park}
	case !m.recording && !m.parking && m.record != cleared && !m.Owes() && (m.ending || !now.Before(m.clearAt)):
		return Action{Op: Record}
	}
	return Action{}
}

func (d *device) unconfirmed() bool { return d.exposed && !d.guided && !d.motion.bounded() }

func (m *Machine) halt(now time.Time, d *device, why Reason) Action {
	if now.Before(m.haltAt) {
		return Action{}
	}
	return Action{Op: Halt, Device: d.addr, Reason: why}
}

// runnable returns the oldest command that waits neither for another of its sender nor
// for an operation in flight.
func (m *Machine) runnable(now time.Time) *Command {
	blocked := map[string]bool{}
	for _, c := range m.awaited {
		blocked[c.From.ID] = true
	}
	for _, c := range m.queue {
		ready := true
		if c.Route != nil {
			var err error
			if ready, err = c.Route(); err != nil {
				m.reject(err, func(o *Command) bool { return o == c })
				return nil
			}
		}
		if m.AwaitsOrders && m.mustAwaitOrders(c) {
			blocked[c.From.ID] = blocked[c.From.ID] || c.Opaque || c.MovesArm // a stop replaces only a known motion
			continue
		}
		if m.awaitsReset(c) || m.leaseFault(now, c) != "" {
			blocked[c.From.ID] = blocked[c.From.ID] || c.Opaque || c.MovesArm
			continue
		}
		if ready && !blocked[c.From.ID] && m.refuse(now, c) {
			return nil
		}
		if c.guided = c.Kind == Goal && m.isGuide(c.Device); c.bounded() && m.recording || m.waitsForRecall(c) {
			ready = false
		}
		if ready && !blocked[c.From.ID] {
			return c
		}
		blocked[c.From.ID] = true
	}
	return nil
}

// prepare returns the Send of c, or an action that must precede it.
func (m *Machine) prepare(now time.Time, c *Command) Action {
	mayLackRecord := c.isUnrecorded && !c.hasOwnBound()
	if c.bounded() && m.record != set && !mayLackRecord {
		return Action{Op: Record, Owed: true}
	}
	if c.Kind != Other {
		m.lastCommand = c
	}
	if c.moves() {
		if a, needed := m.clearWay(now, c); needed {
			return a
		}
	}
	return Action{Op: Send, Command: c}
}

// begin updates the state for an action that the caller is about to perform.
func (m *Machine) begin(now time.Time, a Action) Action {
	switch a.Op {
	case Reply:
		m.replies = slices.Delete(m.replies, 0, 1)
	case Send:
		m.start(now, a.Command)
		a.Reduction = m.admit(a.Command)
		a.Timing = m.startCountdown(now, a.Command)
	case Reduce:
		m.device(a.Device).reducing = false
		if simulation, _ := m.simulation(); simulation.TakesTiming && a.Command.Duration > 0 {
			a.Timing = &Timing{}
		}
	case Retime:
		a.Command.countdown.timing = timingSent
	case Resend:
		m.resendAt = now.Add(m.Repeat)
	case Halt:
		if a.Reason == BeforeGoal {
			m.notePreemption(m.device(a.Device))
		}
		m.replace(now, a.Device, nil).halted = a.Reason
	case HaltArms:
		m.arms.change(partStopDue, partStopSent)
	case PinJoint:
		m.arms.endBraking(a.Parts[0])
	case Recall:
		return m.beginRecall(now, a)
	case Park:
		m.unparked, m.parking = false, true
	case Confirm:
		m.confirming = true
		m.coverTimings()
		m.arms.change(partStopSent, partStopCovered)
		if m.awaitsRoundTrip() {
			m.progress = stopCovered
		}
		for _, d := range m.devices {
			d.covered = d.unconfirmed()
		}
	case Keep:
		m.beginKeep()
	case Record:
		m.recording, m.record = true, unknown
		if a.Owed {
			a.Devices = slices.Clone(m.deferred)
			m.isDeferralUnrecorded = false
		}
	}
	return a
}

// dequeue takes a command that is about to act, and returns those that were queued before it.
func (m *Machine) dequeue(c *Command) (overtaken []*Command) {
	m.replacePause(c)
	if c.resumed {
		return nil
	}
	i := slices.Index(m.queue, c)
	overtaken = slices.Clone(m.queue[:i])
	m.queue = slices.Delete(m.queue, i, i+1)
	return overtaken
}

func (m *Machine) start(now time.Time, c *Command) {
	overtaken := m.dequeue(c)
	c.started = true
	c.startedAt = now
	if c.Awaited || c.guided {
		m.awaited = append(m.awaited, c)
	}
	if c.Arm != nil {
		m.arms.start(c.Arm)
	}
	if c.Kind == Other {
		return
	}
	if limitable(c.Device) {
		m.diary.noteStart(now, c)
	}
	m.answerHeld(nil)
	m.reject(ErrReplaced, func(o *Command) bool {
		rivals := o.Device == c.Device || c.Scope == Robot || m.drives(o.Device) && m.drives(c.Device)
		return (o.moves() || o.MovesArm) && rivals && slices.Contains(overtaken, o)
	})
	d := m.device(c.Device)
	if !c.From.Amend {
		m.notePreemption(d)
	}
	switch {
	case c.Kind == Stop:
		if m.widen(c); !d.guided {
			m.replace(now, c.Device, nil)
		}
		m.requestRest(now, c)
	case c.guided:
		m.unparked, m.parking = m.unparked || m.parking, false
		m.replace(now, c.Device, c).guided = true
	default:
		m.replace(now, c.Device, c)
	}
}

// replace makes c the motion of a device; nil is a stop.
func (m *Machine) replace(now time.Time, a player.Addr, c *Command) *device {
	d := m.device(a)
	if d.exposed {
		m.clearAt = now.Add(idle)
	}
	m.noteVelocityEnd(d)
	before := *d
	*d = device{addr: a, motion: c, neutral: c == nil || c.Kind == Goal, exposed: d.exposed || c.bounded(), guided: d.guided, certain: true}
	m.noteReplacement(now, d, before)
	m.noteEnding(now, before)
	if limitable(a) {
		m.last = a
	}
	return d
}

// wake returns when the machine may next have work without an event; zero: never.
func (m *Machine) wake(now time.Time) (at time.Time) {
	consider := func(times ...time.Time) {
		for _, t := range times {
			if t.After(now) {
				at = earlier(at, t)
			}
		}
	}
	consider(m.haltAt, m.settleAt, m.clearAt, m.recallAt, m.keepAt, m.takenUntil, m.repeatAt, m.resendAt, m.arms.retryAt)
	if m.paused != nil {
		consider(m.paused.until, m.paused.goal.Until)
	}
	if m.paused != nil && len(m.paused.limits) == 0 { // no event reports the end of a silence
		consider(now.Add(retry))
	}
	for _, c := range m.stops {
		consider(c.Expires)
	}
	for _, c := range m.queue {
		consider(c.Expires, now.Add(retry)) // its route may become ready
	}
	for _, d := range m.devices {
		if d.motion != nil {
			end, _ := m.durationEnd(d.motion)
			consider(d.motion.Until, end)
		}
		if d.motion.NeedsProgram() {
			consider(m.leaseEnd(d.motion))
		}
	}
	if m.held != nil {
		consider(m.held.Expires)
	}
	return at
}
