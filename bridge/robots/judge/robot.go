package judge

import (
	"math"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/input"
	"callboard/subscribe/input/freshness"
	"callboard/subscribe/view"
)

// Robot is what the judge has seen of one robot. It belongs to the goroutine of its session.
type Robot struct {
	criteria *Criteria
	name     string
	session  *subscribe.Session // nil until Follow
	findings []finding          // by rule
	monitor  *Monitor
	meters   []meter // by measure
	env      condition.Env
	scanners *view.Scanners // for env; nil until the robot has several
	presence presence

	measureFrom float64 // s, the end of the warm-up
	lastStamp   float64 // s; see SkipAfter

	unwatched  instant // the time of a robot that has no session
	lastExpiry float64 // s from its end until its slowest device would have been silent
}

// finding is the evidence about one rule on one robot.
type finding struct {
	held   *float64           // s, the earliest time at which the condition held
	rose   float64            // s, the latest time at which it began to
	failed *subscribe.Failure // the first evaluation that failed
}

// NewRobot returns a robot that has had no reading. changed is its MonitorConfig.Changed.
func (c *Criteria) NewRobot(name string, changed func(rule int, s State, at float64)) *Robot {
	return &Robot{
		criteria:  c,
		name:      name,
		monitor:   c.NewMonitor(name, MonitorConfig{Changed: changed}),
		findings:  make([]finding, len(c.rules)),
		meters:    make([]meter, len(c.measures)),
		unwatched: instant{shown: math.NaN()},

		measureFrom: math.Inf(-1),
		lastStamp:   math.Inf(1),
	}
}

// Monitor returns the robot's monitor.
func (r *Robot) Monitor() *Monitor { return r.monitor }

// Up reports the start of a session. Call it before subscribe.Session.Up. The time since
// the last session counts as away if that ended with Down.
func (r *Robot) Up() { r.monitor.Up() }

// Down reports the end of a session. Call it before subscribe.Session.Down.
func (r *Robot) Down() {
	r.noteLastExpiry()
	r.monitor.Down()
}

// CatchUp follows a message that the session has taken, even if it tested nothing.
func (r *Robot) CatchUp() {
	r.monitor.advance()
	r.monitor.refreshIfDue()
}

// Wait lets the time pass without a reading, up to an arrival time in s.
func (r *Robot) Wait(arrival float64) { r.monitor.Review(arrival) }

// Advance takes the time of a message of a robot that has no session, because the
// longest time of any robot is the length of the run.
func (r *Robot) Advance(time float64) {
	if math.IsNaN(time) || math.IsInf(time, 0) {
		return
	}
	if time > r.unwatched.shown {
		r.unwatched.elapsed += time - r.unwatched.shown
	}
	r.unwatched.shown = time
}

// End reports the states that wait for ticks, and returns the robot's last time in s, or NaN.
func (r *Robot) End() float64 {
	m := r.monitor
	r.noteLastExpiry()
	for i := range m.watches {
		m.applyBacklog(&m.watches[i], math.Inf(1))
		m.checkCountdown(&m.watches[i], m.now)
	}
	m.endLeadIn()
	return m.now.shown
}

func (r *Robot) noteLastExpiry() {
	if !r.monitor.up {
		return
	}
	record := r.session.Inputs()
	r.lastExpiry = 0
	for _, in := range record.Inputs() {
		r.lastExpiry = max(r.lastExpiry, record.Expiry(in, input.Need{First: freshness.FirstTimeout}).Left)
	}
}

// duration returns the seconds from the robot's first message to its last, without those before the range.
func (r *Robot) duration() float64 {
	return max(r.monitor.now.elapsed-r.monitor.leadIn.length(), r.unwatched.elapsed)
}

// Follow creates the robot's session with open, and judges the readings that it gets. The
// callbacks of config do not see the judge's failures, and must ignore its matches.
func (r *Robot) Follow(config subscribe.SessionConfig, open func(subscribe.SessionConfig) *subscribe.Session) *subscribe.Session {
	next, measures := config, r.criteria.Measures(r.name)
	r.env.Robot, r.env.World = config.Robot, config.World
	config.Observe = func(a *view.Arrival) {
		if measures && r.monitor.leadIn.covers(a.Time) {
			r.keepEarlySamples(a)
		} else if measures && !(a.Time > r.lastStamp) {
			r.countEarlySamples(a)
			r.measure(a)
		}
		if next.Observe != nil {
			next.Observe(a)
		}
	}
	if len(r.findings) > 0 || len(r.meters) > 0 {
		config.FailsEach = true
		config.Emit = func(m *subscribe.Matched) {
			r.matched(m)
			next.Emit(m)
		}
		config.Failed = func(f subscribe.Failure) {
			if f.Time > r.lastStamp {
				return
			}
			if !r.failed(f) && next.Failed != nil {
				next.Failed(f)
			}
		}
	}
	r.session = r.monitor.Follow(config, open)
	return r.session
}

func (r *Robot) matched(m *subscribe.Matched) {
	for _, key := range m.Matches {
		if key.Key != ruleKey || m.Time > r.lastStamp || r.monitor.leadIn.covers(m.Time) {
			continue
		}
		for _, match := range key.Subscriptions {
			f := &r.findings[r.criteria.index[match.ID]]
			if *match.State {
				f.rose = m.Time
			}
			if *match.State && (f.held == nil || m.Time < *f.held) {
				f.held = new(m.Time)
			}
		}
	}
}

// failed notes a failure, and reports whether it is of a rule or measure.
func (r *Robot) failed(f subscribe.Failure) bool {
	switch f.Key {
	case ruleKey:
		if own := &r.findings[r.criteria.index[f.ID]]; own.failed == nil {
			own.failed = &f
		}
	case boundKey: // it makes the bound blind, which counts only while its rule holds
		return true
	case measureKey:
		if i := r.criteria.measureIndex(f.ID); r.criteria.measures[i].keepsState() { // others fail when they are sampled
			r.meters[i].fail(f.Message)
		}
	}
	return f.Key == ruleKey || f.Key == measureKey
}
