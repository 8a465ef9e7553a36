package motion

import (
	"cmp"
	"slices"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/drive/sender"
	"callboard/player"
)

// stopProgress is how far the stop of a hold has come on the current connection.
type stopProgress uint8

const (
	stopConfirmed stopProgress = iota // or none was needed
	stopOwed                          // the robot's devices are not known yet
	stopDue
	stopCovered // the confirmation in flight follows it
)

// holding is the state of the robot's holds.
type holding struct {
	holds      holds.List
	taker      *sender.Sender // who may drive all the same
	takenWith  holds.Hold
	takenUntil time.Time // zero: the take has no lease

	progress stopProgress
	refusal  error     // of a guide that did not give up its goal, or an arm without a stop
	repeatAt time.Time // see RepeatStop

	unkept  bool // the hold has changed since the latest Keep began
	keeping bool
	keepErr error     // its outcome
	keepAt  time.Time // earliest next attempt
}

// HoldState describes a hold, and the evidence for it.
type HoldState struct {
	Holds    holds.List // empty: the robot is not held
	Taken    bool
	Stopped  bool  // the connected server has read the stop
	Refusal  error // a guide may still be driving, or an arm moving
	Storing  bool  // the first attempt to store this state has not ended
	StoreErr error

	Unreached []player.Addr // missing devices, which get the stop when they return
}

// HoldState returns the current state.
func (m *Machine) HoldState() HoldState {
	return HoldState{
		Holds:    m.holds,
		Taken:    m.taker != nil,
		Stopped:  m.connected && m.progress == stopConfirmed,
		Refusal:  m.refusal,
		Storing:  m.unkept || m.keeping && m.keepErr == nil,
		StoreErr: m.keepErr,

		Unreached: m.Deferred(),
	}
}

// Hold stops the robot and refuses all motions until the hold is released. It ends a take.
func (m *Machine) Hold(h holds.Hold) {
	m.replaceHolds(m.holds.With(h))
	m.enforceHolds()
}

// Take is a Hold that lets one sender drive, until Release or the end of the sender's lease.
func (m *Machine) Take(now time.Time, h holds.Hold, taker sender.Sender) {
	m.Hold(h)
	m.taker = &taker
	m.takenWith = h
	m.renewTake(now, taker)
}

// HoldAgain acts as a Hold of a robot that has some already, without adding one.
func (m *Machine) HoldAgain() { m.enforceHolds() }

// SetHolds replaces the holds. A new one acts as Hold does. A stop that has not reached the robot yet stays due.
func (m *Machine) SetHolds(list holds.List) {
	hasNew := len(list.Without(m.holds)) > 0
	endsTake := m.taker != nil && !list.Has(m.takenWith)
	m.replaceHolds(list)
	switch {
	case len(list) == 0:
		m.endTake()
	case hasNew || endsTake:
		m.enforceHolds()
	}
}

func (m *Machine) replaceHolds(list holds.List) {
	m.unkept = m.unkept || !slices.Equal(m.holds, list)
	m.holds = list
}

func (m *Machine) hasHolds() bool { return len(m.holds) > 0 }

func (m *Machine) heldError() *LimitError {
	refusal := &LimitError{Holds: m.holds}
	if m.HoldClock != nil {
		refusal.at = m.HoldClock()
	}
	return refusal
}

func (m *Machine) endTake() {
	m.taker = nil
	m.takenUntil = time.Time{}
}

// enforceHolds ends a take, and all motions.
func (m *Machine) enforceHolds() {
	m.endTake()
	refusal := m.heldError()
	m.reject(refusal, m.heldBack)
	m.endPause(refusal)
	m.answerHeld(refusal)
	for _, d := range m.devices {
		if d.motion != nil && d.motion.Kind == Goal && d.due == "" {
			m.noteEnd(d.motion, refusal)
		}
	}
	m.stopAll()
}

func (m *Machine) takenBy(id string) bool { return m.taker != nil && m.taker.ID == id }

// renewTake extends a sender's take, and reports whether it has one.
func (m *Machine) renewTake(now time.Time, from sender.Sender) bool {
	m.expireTake(now)
	if !m.takenBy(from.ID) {
		return false
	}
	if m.taker.Lease > 0 {
		m.takenUntil = now.Add(m.taker.Lease)
	}
	return true
}

func (m *Machine) expireTake(now time.Time) {
	lapsed := !m.takenUntil.IsZero() && !now.Before(m.takenUntil)
	if m.taker != nil && (lapsed || m.ending) {
		m.enforceHolds()
	}
}

// heldBack reports whether the hold refuses a command. During a take, that includes the zero
// velocities with which a controller would fight the taker.
func (m *Machine) heldBack(c *Command) bool {
	if !m.hasHolds() || m.takenBy(c.From.ID) {
		return false
	}
	zeroVelocity := c.Kind == Stop && c.Scope == Known
	return c.mayMove() || zeroVelocity && m.taker != nil
}

// mustAwaitOrders reports whether a queued command may move the robot, or follows one that may and is no stop.
func (m *Machine) mustAwaitOrders(c *Command) bool {
	upToIt := m.queue[:slices.Index(m.queue, c)+1]
	return c.Kind != Stop && slices.ContainsFunc(upToIt, func(o *Command) bool { return o.From.ID == c.From.ID && o.mayMove() })
}

func (c *Command) mayMove() bool { return c.moves() || c.Opaque || c.MovesArm }

// stopAll makes a stop due for every device, whoever has commanded it.
func (m *Machine) stopAll() {
	m.progress = stopOwed
	m.refusal = nil
	m.StopArms()
	if m.connected {
		m.progress = stopDue
		m.stopMissing(Held)
		for _, a := range m.listed {
			m.device(a)
		}
	}
	for _, d := range m.devices {
		listed := m.connected && slices.Contains(m.listed, d.addr)
		joint := d.addr.Interf == player.InterfacePosition1D // see widen
		if d.motion == nil && !d.opaque && (!listed || joint) {
			continue
		}
		d.due = cmp.Or(d.due, Held)
		d.guided = d.guided || m.isGuide(d.addr)
	}
}

// repeatStop keeps a base stopped that would start by itself after a time without commands.
func (m *Machine) repeatStop(now time.Time) {
	mustRest := (m.hasHolds() || m.paused != nil) && !m.driven()
	switch {
	case m.RepeatStop == 0 || !mustRest || !m.connected || m.base == (player.Addr{}):
		m.repeatAt = time.Time{}
	case m.repeatAt.IsZero():
		m.repeatAt = now.Add(m.RepeatStop)
	case !now.Before(m.repeatAt):
		m.repeatAt = now.Add(m.RepeatStop)
		base := m.device(m.base)
		base.due = cmp.Or(base.due, Requested)
	}
}

// awaitsRoundTrip reports whether only a Confirm is missing for the stop of a hold.
func (m *Machine) awaitsRoundTrip() bool { return m.progress == stopDue && !m.stopping() }

// keepDue reports whether the hold, or its end, is to be stored now.
func (m *Machine) keepDue(now time.Time) bool {
	again := m.keepErr != nil && !m.ending && !now.Before(m.keepAt)
	return !m.keeping && (m.unkept || again)
}

func (m *Machine) beginKeep() {
	if m.unkept {
		m.keepErr = nil
	}
	m.unkept = false
	m.keeping = true
}

// Kept reports the outcome of a Keep. A failed one is repeated.
func (m *Machine) Kept(now time.Time, err error) {
	m.keeping = false
	m.keepErr = err
	if err != nil {
		m.keepAt = now.Add(settleRetry)
	}
}
