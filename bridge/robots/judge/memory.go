package judge

import (
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
)

// IsCounting reports whether a latching rule is true, and waits for its `for`.
func IsCounting(m *Monitor, rule int) bool { return m.watches[rule].countdown.isRunning() }

// RestoreCountdown latches a blind rule that was counting at an earlier broker, as EndCountdowns would have.
func RestoreCountdown(m *Monitor, rule int) {
	if w := &m.watches[rule]; w.latches() && w.state.Blind() {
		m.latchEarly(w, m.config.Clock())
	}
}

// RestoreLimit makes a blind rule hold, as it did at an earlier broker, and reports whether it is such a rule.
func RestoreLimit(m *Monitor, rule int) bool {
	w := &m.watches[rule]
	if !w.state.Blind() || w.state.Holds {
		return false
	}
	w.state.Holds = true
	return true
}

// AwaitTests makes the conditions of some subscriptions blind until they are tested again.
func AwaitTests(m *Monitor, outdated []*subscribe.Subscription) {
	for _, w := range m.ordered {
		if w.probe != nil && slices.Contains(outdated, w.probe.Subscription) {
			w.test.lack = condition.Lack{Cause: condition.NoReading, Of: "the robot"}
			m.reportPresent(w)
		}
	}
}
