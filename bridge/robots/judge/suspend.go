package judge

import (
	"math"

	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// SkipAfter makes the judge skip the matches, failures and samples of readings that are stamped
// after a time in s.
func (r *Robot) SkipAfter(stamp float64) { r.lastStamp = stamp }

// Suspend lets the time pass up to a reading time in s, and stops it there. Coverage and the states
// of rules then stay as they are, but late readings can still break a rule and are measured.
// It returns the seconds that have passed.
func (r *Robot) Suspend(at float64) (passed float64) {
	m := r.monitor
	if seconds := at - m.now.shown; seconds > simultaneous && (m.running || m.wasAway) {
		m.leadIn.follow(m.now.elapsed, m.now.after(seconds))
		if m.running {
			step := m.step
			m.pass(seconds, seconds)
			m.step = step
		}
		m.now = m.now.after(seconds)
		passed = seconds
	}
	m.isSuspended = true
	return passed
}

// Resume ends Suspend. The time in between does not count.
func (r *Robot) Resume() {
	m := r.monitor
	m.isSuspended = false
	m.running = false
	m.wasAway = false
	m.deadline = math.Inf(-1)
}

// RoseAt reports whether a reading's stamp is that of the latest one which made a rule true.
func (r *Robot) RoseAt(rule int, a *view.Arrival) bool {
	f := &r.findings[rule]
	return f.held != nil && f.rose == a.Time
}

// HasBaseExpired reports whether the base's reading is too old, some seconds after the latest message.
func (r *Robot) HasBaseExpired(seconds float64) bool {
	record := r.session.Inputs()
	base := record.Find(r.monitor.base.source.Name)
	return base != nil && record.Expiry(base, input.Need{}).Left <= seconds
}
