package judge

import (
	"slices"

	"callboard/subscribe"
)

// Guesses returns the guesses that the robot's limits and latches rest on.
func Guesses(m *Monitor) (all []subscribe.Guess) {
	for i := range m.watches {
		w := &m.watches[i]
		if !w.limits() || w.probe == nil || w.excluded || m.session == nil {
			continue
		}
		add := func(robot, setting string) {
			guess := subscribe.Guess{Rule: w.rule.Name, Robot: robot, Setting: setting}
			if setting != "" && !slices.Contains(all, guess) {
				all = append(all, guess)
			}
		}
		for _, in := range w.inputs {
			if in.source != nil && !w.anyOne {
				add(m.name, m.session.Inputs().RuleGuess(in.Input, in.need))
			}
		}
		subscribe.FleetGuesses(m.session, w.probe.Subscription, add)
	}
	return all
}
