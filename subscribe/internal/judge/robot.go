package judge

import (
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// Robot is what the judge has seen of one robot. It belongs to the goroutine of its session.
type Robot struct {
	criteria *Criteria
	name     string
	session  *subscribe.Session // nil until Follow
	findings []finding          // by rule
	meters   []meter            // by measure
	env      condition.Env
}

// finding is the evidence about one rule on one robot.
type finding struct {
	tested bool
	held   *float64           // s, the earliest time at which the condition held
	failed *subscribe.Failure // the first evaluation that failed
}

// NewRobot returns a robot that has had no reading.
func (c *Criteria) NewRobot(name string) *Robot {
	return &Robot{criteria: c, name: name, findings: make([]finding, len(c.rules)), meters: make([]meter, len(c.measures))}
}

// Follow creates the robot's session with open, and judges the readings that it gets. The
// callbacks of config do not see the judge's failures, and must ignore its matches.
func (r *Robot) Follow(config subscribe.SessionConfig, open func(subscribe.SessionConfig) *subscribe.Session) *subscribe.Session {
	next := config
	r.env.Robot, r.env.World = config.Robot, config.World
	if len(r.findings) > 0 || len(r.meters) > 0 {
		config.FailsEach = true
		config.Emit = func(m *subscribe.Matched) {
			r.matched(m)
			next.Emit(m)
		}
		config.Failed = func(f subscribe.Failure) {
			if !r.failed(f) && next.Failed != nil {
				next.Failed(f)
			}
		}
	}
	if r.criteria.Measures(r.name) {
		config.Observe = func(a *view.Arrival) {
			if r.measure(a); next.Observe != nil {
				next.Observe(a)
			}
		}
	}
	r.session = open(config)
	return r.session
}

func (r *Robot) matched(m *subscribe.Matched) {
	for _, key := range m.Matches {
		if key.Key != ruleKey {
			continue
		}
		for _, match := range key.Subscriptions {
			f := &r.findings[r.criteria.index[match.ID]]
			if f.tested = true; f.held == nil || m.Time < *f.held {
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
	case measureKey:
		r.meters[r.criteria.fed[f.ID]].fail(f.Message)
	}
	return f.Key == ruleKey || f.Key == measureKey
}

// Review notes which rules the robot's readings can test. Call it before its session
// ends or restarts, and before Verdict.
func (r *Robot) Review() {
	for i, sub := range r.criteria.subs {
		r.findings[i].tested = r.findings[i].tested || r.session != nil && r.session.Counts(sub)
	}
}
