package core

import (
	"callboard/bridge/robots/judge"
	"callboard/subscribe"
)

// Explain explains a rule's condition with the windows of the rules. It reports false if no rule
// selects the robot. It must not overlap a reading.
func Explain(r *Robot, x *subscribe.Explainer, isOverdue func() bool) (subscribe.Explanation, bool) {
	if r.session == nil {
		return subscribe.Explanation{}, false
	}
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	return r.session.Explain(x, isOverdue), true
}

// Guesses returns the guesses that the robot's limits and latches rest on.
func Guesses(r *Robot) []subscribe.Guess {
	if r == nil || r.session == nil || r.monitor == nil {
		return nil
	}
	r.config.Exclusion.Lock()
	defer r.config.Exclusion.Unlock()
	return judge.Guesses(r.monitor)
}
