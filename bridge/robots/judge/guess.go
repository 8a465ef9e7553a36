package judge

import (
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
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

// noteExpiredGuess takes an input that has expired, and keeps it if a live broker would have
// trusted it for as long as its program was alive.
func (m *Monitor) noteExpiredGuess(in *neededInput, fault input.Fault) {
	if m.isLive() || fault != input.Silent || in.source == nil || !in.Published {
		return
	}
	expiresLive := in.source.Silent || in.need.Timeout != 0 || in.IsStream() || in.kind == view.KindPosition
	if expiresLive || in.Guess() == "" || m.expiredGuesses[in.Name] != "" {
		return
	}
	if m.expiredGuesses == nil {
		m.expiredGuesses = map[string]string{}
	}
	m.expiredGuesses[in.Name] = in.SettingsKey()
}

// ExpiredGuesses returns the settings key, by name, of each published device that has counted as
// silent only because it is undeclared and not live. m may be nil.
func ExpiredGuesses(m *Monitor) map[string]string {
	if m == nil {
		return nil
	}
	return m.expiredGuesses
}
