package judge

import (
	"math"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/proximity"
)

// countdown decides when a rule latches. Blindness stops the time of its `for`, and a clock reset
// restarts it, although the condition may well have lasted. The rule then latches early, without being true.
type countdown struct {
	latched bool // it does not again until it has been shown false
	lapsed  bool // since it latched, the terms of its proof had values that did not make it true
	// proof is the fleet terms that made it true. A value that other terms lack cannot hide a release.
	proof condition.TermSet
	// isSuspended is set while its tests are from between two trials. It then neither counts nor latches.
	isSuspended bool
	span
}

// span is a time for which the condition has not been shown false.
type span struct {
	isTrue      bool
	interrupted bool
	since       float64 // elapsed s; +Inf if only frames have shown it true

	// A robot that is away has no time of its own, so frames measure the span too.
	hasFrame   bool
	firstFrame int64 // µs
	framed     int64 // µs from then to the latest frame
}

// earlyLatch is a latch that no state shows.
type earlyLatch struct {
	rule int
	at   float64 // s
}

func (w *watch) latches() bool { return w.rule != nil && w.bound == nil && w.rule.Action.Latch }

// noteCountdown follows a test that had its inputs.
func (m *Monitor) noteCountdown(w *watch, at instant) {
	m.checkCountdown(w, at)
	c := &w.countdown
	switch {
	case w.rule.For <= 0, !w.test.holds && !m.session.IsTrue(w.probe.Subscription):
		c.span = span{}
	case !c.isTrue:
		c.span = span{isTrue: true, since: at.elapsed}
	case math.IsInf(c.since, 1):
		c.since = at.elapsed - float64(c.framed)/1e6
	}
}

func (c *countdown) isRunning() bool { return c.isTrue && !c.latched }

// interruptIfBlind follows a new state, or a frame that does not decide the condition.
func (m *Monitor) interruptIfBlind(w *watch, lack condition.Lack) {
	if w.countdown.isRunning() && lack.Cause != "" && lack.Cause != condition.Filling && !w.rule.Action.IgnoresBlind {
		m.interrupt(w)
	}
}

func (m *Monitor) interrupt(w *watch) {
	if w.countdown.isRunning() {
		w.countdown.interrupted = true
		m.hasInterrupted = true
	}
}

// interruptAll follows a reset of the clock.
func (m *Monitor) interruptAll() {
	isReal := m.isLive() && m.session.Inputs().Server == input.RealServer
	for i := range m.watches {
		m.watches[i].followsReset = isReal
		m.interrupt(&m.watches[i])
	}
}

func (m *Monitor) checkCountdown(w *watch, at instant) {
	if c := &w.countdown; c.interrupted && at.elapsed-c.since+simultaneous >= w.rule.For {
		m.latchEarly(w, at.shown)
	}
}

// latch reports false if the rule has latched already.
func (c *countdown) latch() bool {
	if c.isSuspended {
		return false
	}
	rises := !c.latched
	c.latched = true
	c.lapsed = false
	c.interrupted = false
	return rises
}

func (m *Monitor) latchEarly(w *watch, at float64) {
	if w.countdown.latch() {
		m.earlyLatches = append(m.earlyLatches, earlyLatch{w.index, at})
	}
}

// takeFrameTime measures the span up to a frame's time in µs. Frames of a new timeline may go back.
func (c *span) takeFrameTime(time int64) {
	if !c.hasFrame || time < c.firstFrame {
		c.hasFrame = true
		c.firstFrame = time - c.framed
	}
	c.framed = max(c.framed, time-c.firstFrame)
}

// TakeFrame follows a frame that has values of fleet functions. Those can decide a latching rule
// although the robot is absent from the frame, or the rule is blind. at is the time in s of a latch.
// It reports whether TakeEarlyLatches has one.
func TakeFrame(m *Monitor, world string, f *proximity.Frame, absent bool, at float64) bool {
	for i := range m.watches {
		w := &m.watches[i]
		if w.probe == nil || !w.latches() || !w.probe.OnTicks() {
			continue
		}
		if f.IsResetting && subscribe.SeesPlacements(w.probe.Subscription) {
			continue
		}
		w.countdown.isSuspended = w.countdown.isSuspended && !absent  // no test of its own would end that
		mayBeBlind := w.state.Blind() || absent && len(w.backlog) > 0 // late ticks never report an absence
		if mayBeBlind {
			m.decideAbsent(w, world, f, absent, at)
			continue
		}
		if w.countdown.isTrue || w.countdown.latched { // the robot may leave during this press
			holds, _ := m.decideByFleet(w, world, f)
			w.countdown.noteProof(m.absentee, holds)
		}
		if w.countdown.isTrue && !absent {
			w.countdown.takeFrameTime(f.Time)
		}
	}
	return len(m.earlyLatches) > 0
}

func (m *Monitor) decideByFleet(w *watch, world string, f *proximity.Frame) (holds, known bool) {
	if m.absentee == nil {
		m.absentee = &condition.Absentee{Robot: m.name, World: world}
	}
	return w.probe.DecideAbsent(m.absentee, f)
}

// noteProof keeps the earlier proof only while that lacks a value.
func (c *countdown) noteProof(a *condition.Absentee, holds bool) {
	if holds || !a.LackedValue(c.proof) {
		c.proof = a.Proof()
	}
}

func (m *Monitor) decideAbsent(w *watch, world string, f *proximity.Frame, absent bool, at float64) {
	holds, known := m.decideByFleet(w, world, f)
	c := &w.countdown
	if c.lapsed && known && holds { // a new press, although the robot's own terms cannot show the rule false
		*c = countdown{}
	}
	c.lapsed = c.lapsed || c.latched && !known && !m.absentee.LackedValue(c.proof)
	c.noteProof(m.absentee, holds)
	switch {
	case known && holds && !c.isTrue:
		c.span = span{isTrue: true, since: math.Inf(1)}
	case !known && w.rule.Action.IgnoresBlind && !c.interrupted: // its `for` starts again
		c.hasFrame = false
		c.framed = 0
		return
	case !known && absent:
		m.interruptIfBlind(w, condition.Lack{Cause: condition.Away})
	case !known:
		m.interruptIfBlind(w, w.state.Lack)
	}
	if c.isTrue {
		c.takeFrameTime(f.Time)
		// Previews come only with new values, so the previous result has stood until this one.
		mayHaveLasted := known && (holds || f.Preview) || c.interrupted
		if mayHaveLasted && float64(c.framed)/1e6+simultaneous >= w.rule.For {
			m.latchEarly(w, at)
		}
	}
	if known && !holds {
		*c = countdown{}
	}
}

// EndCountdowns latches all rules that wait for their `for`, because nothing will show whether it passes.
func EndCountdowns(m *Monitor) {
	for i := range m.watches {
		if w := &m.watches[i]; w.countdown.isRunning() {
			m.latchEarly(w, m.now.shown)
		}
	}
}

// TakeEarlyLatches calls latch for each rule that latches without being true, with the time in s.
func TakeEarlyLatches(m *Monitor, latch func(rule int, at float64)) {
	if m == nil || !m.hasInterrupted && m.earlyLatches == nil {
		return
	}
	m.hasInterrupted = false
	for i := range m.watches {
		w := &m.watches[i]
		if !w.lateTicks { // see reachTick
			m.checkCountdown(w, m.now)
		}
		m.hasInterrupted = m.hasInterrupted || w.countdown.interrupted
	}
	for _, early := range m.earlyLatches {
		latch(early.rule, early.at)
	}
	m.earlyLatches = nil
}

// Latches takes a state that the robot obeys, and reports whether the rule latches by it. It may be
// called from MonitorConfig.Changed.
func Latches(m *Monitor, rule int, s State) bool {
	w := &m.watches[rule]
	return w.latches() && s.Proven() && w.countdown.latch()
}

// HasLatched reports whether a rule has latched, and has not been shown false since.
func HasLatched(m *Monitor, rule int) bool { return m.watches[rule].countdown.latched }

// LatchesOnTicks reports whether TakeFrame has any rule to decide.
func LatchesOnTicks(m *Monitor) bool {
	for i := range m.watches {
		if w := &m.watches[i]; w.probe != nil && w.latches() && w.probe.OnTicks() {
			return true
		}
	}
	return false
}
