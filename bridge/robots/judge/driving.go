package judge

import (
	"math"

	"callboard/subscribe"
)

// These are for the robot core. As methods, they would be part of the API of package query.

// RulesOf returns the rules of criteria. The caller must not change them.
func RulesOf(c *Criteria) []Rule { return c.rules }

// Publish is Criteria.Apply, and returns the change.
func Publish(c *Criteria, m *subscribe.Matcher) *subscribe.Change {
	change := m.Prepare([]subscribe.Set{
		{Key: ruleKey, Subscriptions: c.subs},
		{Key: measureKey, Subscriptions: c.measureSubscriptions()},
		{Key: boundKey, Subscriptions: c.boundSubscriptions()},
	})
	change.Publish()
	return change
}

// Advance lets the time pass up to an arrival time in s, and reports the inputs that were due by then.
func Advance(m *Monitor, now float64) {
	if m.up && m.session != nil {
		m.session.Inputs().Advance(now)
	}
	m.advance()
	m.refreshIfDue()
}

// Expire reports the inputs of a live robot that were due before an arrival time in s. It does not
// use the session, which may be busy.
func Expire(m *Monitor, now float64) {
	elapsed := m.now.elapsed + now - m.now.shown
	for _, w := range m.ordered {
		if w.probe == nil {
			continue
		}
		if w.due < elapsed {
			m.expire(w)
			m.deadline = math.Inf(-1) // the record has the last word
		}
		m.report(w, instant{elapsed, now}) // one of its bounds may have expired
	}
}
