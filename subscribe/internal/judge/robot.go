package judge

import (
	"math"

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
	sights   []sight            // by probe; without one if that does not select the robot
	meters   []meter            // by measure
	env      condition.Env

	timeline
	supplied  view.Sight
	missed    []condition.Cause // of messages, since the time last advanced
	away      bool              // since Down
	returning bool              // it was away, and has sent nothing since
}

// finding is the evidence about one rule on one robot.
type finding struct {
	holds  bool
	held   *float64           // s, the earliest time at which the condition held
	seen   bool               // it held at a moment that was not blind
	failed *subscribe.Failure // the first evaluation that failed
}

// NewRobot returns a robot that has had no reading.
func (c *Criteria) NewRobot(name string) *Robot {
	r := &Robot{criteria: c, name: name, findings: make([]finding, len(c.rules)), sights: make([]sight, len(c.probes)), meters: make([]meter, len(c.measures))}
	for i, p := range c.probes {
		if p.WantsRobot(name) {
			r.sights[i] = sight{probe: p, lack: condition.Lack{Cause: condition.Away}, examined: math.NaN()}
		}
	}
	return r
}

// Follow creates the robot's session with open, and judges the readings that it gets. The
// callbacks of config do not see the judge's failures, and must ignore its matches.
func (r *Robot) Follow(config subscribe.SessionConfig, open func(subscribe.SessionConfig) *subscribe.Session) *subscribe.Session {
	next, measures := config, r.criteria.Measures(r.name)
	r.env.Robot, r.env.World = config.Robot, config.World
	config.Sight = r.supply
	config.Observe = func(a *view.Arrival) {
		if r.examine(a); measures {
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
			if !r.failed(f) && next.Failed != nil {
				next.Failed(f)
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
			if f.holds = *match.State; f.holds && (f.held == nil || m.Time < *f.held) {
				f.held = new(m.Time)
			}
		}
	}
}

// tested follows the test of the condition with a probe's number.
func (r *Robot) tested(probe int, sighted bool) {
	if probe < len(r.findings) && sighted && r.findings[probe].holds {
		r.findings[probe].seen = true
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
