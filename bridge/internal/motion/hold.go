package motion

import (
	"cmp"
	"slices"
	"time"

	"callboard/bridge/internal/sender"
	"callboard/player"
)

// Hold says who keeps a robot stopped. It is immutable.
type Hold struct {
	By    string  // the name of a sender
	Rule  string  // or that of a rule
	Since float64 // s, on the caller's clock
}

// Holder names the sender or rule in a message.
func (h *Hold) Holder() string {
	if h.Rule != "" {
		return `rule "` + h.Rule + `"`
	}
	return cmp.Or(h.By, "an anonymous client")
}

// stopProgress is how far the stop of a hold has come on the current connection.
type stopProgress uint8

const (
	stopConfirmed stopProgress = iota // or none was needed
	stopOwed                          // the robot's devices are not known yet
	stopDue
	stopCovered // the confirmation in flight follows it
)

// holding is the state of the robot's hold.
type holding struct {
	hold       *Hold
	taker      *sender.Sender // who may drive all the same
	takenUntil time.Time      // zero: the take has no lease

	progress stopProgress
	refusal  error     // of a guide that did not give up its goal
	repeatAt time.Time // see RepeatStop

	unkept  bool // the hold has changed since the latest Keep began
	keeping bool
	keepErr error     // its outcome
	keepAt  time.Time // earliest next attempt
}

// HoldState describes a hold, and the evidence for it.
type HoldState struct {
	Hold     *Hold // nil: the robot is not held
	Taken    bool
	Stopped  bool  // the connected server has read the stop
	Refusal  error // a guide may still be driving
	Storing  bool  // the first attempt to store this state has not ended
	StoreErr error
}

// HoldState returns the current state.
func (m *Machine) HoldState() HoldState {
	return HoldState{
		Hold:     m.hold,
		Taken:    m.taker != nil,
		Stopped:  m.connected && m.progress == stopConfirmed,
		Refusal:  m.refusal,
		Storing:  m.unkept || m.keeping && m.keepErr == nil,
		StoreErr: m.keepErr,
	}
}

// Hold stops the robot and refuses all motions until Unhold. It ends a take.
func (m *Machine) Hold(h *Hold) {
	m.unkept = m.unkept || m.hold != h
	m.hold = h
	m.taker = nil
	m.takenUntil = time.Time{}
	refusal := &LimitError{Hold: h}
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

// Take is a Hold that lets one sender drive, until Release or the end of the sender's lease.
func (m *Machine) Take(now time.Time, h *Hold, taker sender.Sender) {
	m.Hold(h)
	m.taker = &taker
	m.renewTake(now, taker)
}

// Unhold ends the hold. A stop that has not reached the robot yet stays due.
func (m *Machine) Unhold() {
	m.unkept = m.unkept || m.hold != nil
	m.hold = nil
	m.taker = nil
	m.takenUntil = time.Time{}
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
		m.Hold(m.hold)
	}
}

// heldBack reports whether the hold refuses a command. During a take, that includes the zero
// velocities with which a controller would fight the taker.
func (m *Machine) heldBack(c *Command) bool {
	if m.hold == nil || m.takenBy(c.From.ID) {
		return false
	}
	zeroVelocity := c.Kind == Stop && c.Scope == Known
	mayMove := c.moves() || c.Opaque || c.MovesArm
	return mayMove || zeroVelocity && m.taker != nil
}

// stopAll makes a stop due for every device, whoever has commanded it.
func (m *Machine) stopAll() {
	m.progress = stopOwed
	m.refusal = nil
	if m.connected {
		m.progress = stopDue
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
	mustRest := (m.hold != nil || m.paused != nil) && !m.driven()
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
