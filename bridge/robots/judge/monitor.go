package judge

import (
	"math"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// MonitorConfig configures a Monitor.
type MonitorConfig struct {
	// Changed takes each new state of a rule, by index, and the time in s at which it began.
	// It may call State, Bound and Odometry, but no other method.
	Changed func(rule int, s State, at float64)
	// Clock returns the present time in s of a live robot. Default: the readings are recorded.
	Clock func() float64
}

// Monitor follows the state of each rule on one robot. Limits, clips and coverage all go by it.
// Every rule is blind until its inputs arrive. It belongs to the goroutine of its session.
type Monitor struct {
	config   MonitorConfig
	criteria *Criteria
	name     string
	session  *subscribe.Session
	watches  []watch  // by probe: the rules, the other conditions, then the bounds
	ordered  []*watch // the bounds first, because the states of rules depend on them
	base     baseReading
	supplied view.Sight
	round    uint64            // counts the events that may have changed an input's expiry
	pending  []subscribe.Match // of the reading being tested, or of a device that is gone
	gone     condition.Lack    // of that device

	up         bool
	connection int // counts the calls of Up

	isSuspended bool // see Robot.Suspend
	leadIn      leadIn

	hasInterrupted bool                // the countdown of some watch may be interrupted
	earlyLatches   []earlyLatch        // until TakeEarlyLatches
	absentee       *condition.Absentee // nil until a frame needs it

	expiredGuesses map[string]string // see ExpiredGuesses

	timeline
	ticks    input.Record // of a robot whose ticks keep up with its readings
	tick     input.Input
	marks    []mark  // of a robot whose ticks do not
	deadline float64 // elapsed s; no state changes by itself until then
}

// NewMonitor returns the monitor of a robot that is away.
func (c *Criteria) NewMonitor(name string, config MonitorConfig) *Monitor {
	m := &Monitor{config: config, name: name}
	m.now.shown = math.NaN()
	m.leadIn.first = math.Inf(-1)
	m.ticks.Live = true
	m.tick.Published = true
	m.Adopt(c)
	return m
}

func (m *Monitor) isLive() bool { return m.config.Clock != nil }

// Adopt switches to criteria that Revise has made. Unchanged rules keep their state; the others
// are blind, which is not reported. The session must test nothing between Criteria.Apply and Adopt.
func (m *Monitor) Adopt(c *Criteria) {
	m.applyMatches()
	old := m.watches
	m.criteria = c
	probes := slices.Clone(c.probes)
	for _, b := range c.bounds {
		probes = append(probes, b.Probe)
	}
	m.watches = make([]watch, len(probes))
	for i, p := range probes {
		w := &m.watches[i]
		if kept := slices.IndexFunc(old, func(w watch) bool { return w.probe == p }); kept >= 0 {
			*w = old[kept]
			w.bounds = nil
		} else if p.WantsRobot(m.name) {
			w.probe = p
			w.excluded = p.Excludes(m.name)
			w.lateTicks = p.OnTicks() && c.lateTicks && !m.isLive()
			w.supply = supply{up: m.up, connection: m.connection}
			w.state = w.derive()
		}
		w.index = i
		w.leadIn = &m.leadIn
		w.gaps = &m.gaps
		if i < len(c.rules) {
			w.rule = &c.rules[i]
		}
		if !w.latches() {
			w.countdown = countdown{}
		}
	}
	m.linkBounds()
	m.findInputs()
	m.deadline = math.Inf(-1)
}

// Follow creates the robot's session with open. The callbacks of config keep working, and may be nil.
func (m *Monitor) Follow(config subscribe.SessionConfig, open func(subscribe.SessionConfig) *subscribe.Session) *subscribe.Session {
	next := config
	config.Live = m.isLive()
	if config.Arrival == nil {
		config.Arrival = m.config.Clock
	}
	config.Need = m.needOf
	config.Emit = func(x *subscribe.Matched) {
		m.queueMatches(x)
		if next.Emit != nil {
			next.Emit(x)
		}
	}
	config.Observe = func(a *view.Arrival) {
		m.observe(a)
		if next.Observe != nil {
			next.Observe(a)
		}
	}
	config.Retested = func(a *view.Arrival) {
		m.advance()
		m.takeRetest(a)
		if next.Retested != nil {
			next.Retested(a)
		}
	}
	config.Sight = func(s view.Sight) {
		m.supplied = s
		m.advance()
		m.findInputs()
		m.refreshAll()
		if next.Sight != nil {
			next.Sight(s)
		}
	}
	config.Unplaced = func(at view.Moment, isOnlyLate bool) {
		m.losePose(at, isOnlyLate)
		if next.Unplaced != nil {
			next.Unplaced(at, isOnlyLate)
		}
	}
	m.session = open(config)
	return m.session
}

// State returns the state of a rule. It reports false if the rule does not select the robot.
func (m *Monitor) State(rule int) (State, bool) {
	return m.watches[rule].state, m.watches[rule].probe != nil
}

// Up reports the start of a session. Call it before subscribe.Session.Up.
func (m *Monitor) Up() {
	m.restartTimeline()
	m.up = true
	m.connection++
	m.pending = nil
	m.ticks.Clear()
	m.tick.Forget()
	m.deadline = math.Inf(-1)
}

// Down reports the end of a session. Call it before subscribe.Session.Down.
func (m *Monitor) Down() {
	m.up = false
	m.restartTimeline()
	m.pending = nil
	m.refreshAll()
}

// Deadline returns the time in s after which Review has work to do.
func (m *Monitor) Deadline() float64 {
	if len(m.pending) > 0 {
		return math.Inf(-1)
	}
	return m.deadline - m.now.elapsed + m.now.shown
}

// Review reports the inputs that are no longer current at an arrival time in s.
func (m *Monitor) Review(now float64) {
	if m.isLive() { // a round trip may have excused an input
		m.deadline = math.Inf(-1)
	}
	Advance(m, now)
}

func (m *Monitor) refreshIfDue() {
	if m.now.elapsed >= m.deadline || len(m.pending) > 0 {
		m.refreshAll()
	}
}

func (m *Monitor) refreshAll() {
	m.applyMatches()
	if m.isSuspended {
		return
	}
	m.deadline = math.Inf(1)
	for _, w := range m.ordered {
		if w.probe != nil {
			m.refresh(w)
			m.reportPresent(w)
		}
	}
}

func (m *Monitor) queueMatches(x *subscribe.Matched) {
	for _, key := range x.Matches {
		if key.Key != ruleKey {
			continue
		}
		m.pending = append(m.pending, key.Subscriptions...)
		m.gone = condition.Lack{Cause: condition.NoPose}
		if x.Interface != view.Proximity {
			m.gone = condition.Lack{Cause: condition.Silent, Of: x.Device.Addr.String()}
		}
		if topic := x.Device.Annotation.Topic; topic != nil {
			m.gone.Of = view.TopicInput(topic.Name)
		}
	}
}

// applyMatches takes the pending states. Unless a test follows, they have ended only because a device is gone.
func (m *Monitor) applyMatches() {
	for _, match := range m.pending {
		w := &m.watches[m.criteria.index[match.ID]]
		w.test = test{done: true, holds: *match.State, lack: m.gone}
		m.deadline = math.Inf(-1)
	}
	m.pending = m.pending[:0]
}

// observe takes a reading or tick that the session has tested.
func (m *Monitor) observe(a *view.Arrival) {
	if a.Kind == view.KindNearest {
		m.observeTick(a)
		return
	}
	m.advance()
	if a.BeginsTrial {
		m.restartCountdowns()
	} else if a.Back {
		m.interruptAll()
	}
	m.markPose(a)
	if a.IsBase() {
		m.recordOdometry(a)
	}
	m.takeTest(a)
}

// takeRetest takes a test between two readings. A recording's changes get the time of that test,
// not of the reading which has shown that it was due.
func (m *Monitor) takeRetest(a *view.Arrival) {
	if !m.isLive() && m.running {
		m.backdating = m.now.shown - a.Time - a.Offset
	}
	m.takeTest(a)
	m.backdating = 0
}

// takeTest brings the watches up to date with a test of a device's latest reading.
func (m *Monitor) takeTest(a *view.Arrival) {
	m.applyMatches()
	if m.isSuspended {
		return
	}
	earliest := math.Inf(1)
	for _, w := range m.ordered {
		if w.probe == nil {
			continue
		}
		changed := w.kinds.Has(a.Kind.Set()) || m.now.elapsed >= m.deadline
		if changed {
			m.refresh(w)
		}
		tested := !w.probe.OnTicks() && m.examine(w, a, m.now)
		if changed || tested || w.bounds != nil {
			m.reportPresent(w)
		}
		earliest = min(earliest, w.due)
	}
	m.deadline = earliest
}

// examine finds out whether a test had the inputs that it needs. It reports false if the
// reading or tick did not test the condition.
func (m *Monitor) examine(w *watch, a *view.Arrival, at instant) bool {
	var lack condition.Lack
	var value float64
	var tested bool
	if w.bound != nil {
		value, lack, tested = m.session.ExamineGauge(w.bound.Gauge, a)
	} else {
		lack, tested = m.session.Examine(w.probe, a, 0)
	}
	if !tested {
		return false
	}
	if message, failed := m.session.Fails(w.probe.Subscription); failed {
		lack = condition.Lack{Cause: condition.Failed, Of: message}
	}
	if w.latches() && lack.Cause == "" {
		lack = subscribe.LateFleetLack(m.session, w.probe.Subscription, a)
	}
	t := &w.test
	t.lack = lack
	t.value = value
	t.done = t.done || w.rule == nil || w.bound != nil
	t.awaitsFor = w.limits() && w.rule.For > 0 && !t.holds && (w.state != State{} || w.followsReset) && m.session.IsTrue(w.probe.Subscription)
	w.followsReset = w.followsReset && t.awaitsFor
	if w.latches() {
		m.followReset(w, a, at)
	}
	if w.latches() && lack.Cause == "" && !w.isKept() && !w.countdown.isSuspended {
		m.noteCountdown(w, at)
	}
	t.holdsWithout = 0
	if outdated := w.supply.outdatedKinds; t.holds && outdated != 0 && m.holdsWithout(w, a, outdated) {
		t.holdsWithout = outdated
	}
	return true
}

// reportPresent reports a change of a watch that is not behind the readings.
func (m *Monitor) reportPresent(w *watch) {
	switch {
	case !m.hasTime(): // it is due as soon as there is one
		m.deadline = math.Inf(-1)
	case !w.lateTicks:
		m.report(w, m.now.after(-m.backdating))
	}
}

// report derives a watch's state, and passes it on if it has changed.
func (m *Monitor) report(w *watch, at instant) {
	state := w.derive()
	if c := &w.countdown; c.latched && !c.isTrue && state == (State{}) {
		c.latched = false
	}
	if state == w.state && (w.reported || m.isLive()) {
		return
	}
	if !m.isLive() {
		w.account(at.elapsed)
		w.previousLack = w.state.Lack
	}
	w.state = state
	w.reported = true
	m.interruptIfBlind(w, state.Lack)
	w.noteProven(state, at.shown)
	m.notify(w, state, at.shown)
}

func (m *Monitor) notify(w *watch, s State, at float64) {
	if w.rule != nil && w.bound == nil && m.config.Changed != nil {
		m.config.Changed(w.index, s, at)
	}
}
