package query

import (
	"errors"

	"callboard/bridge/robots/core"
	"callboard/bridge/robots/judge"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// ExplainRule explains a rule of a live robot. It reports false if no rule selects the robot.
// It must not overlap a reading. See subscribe.Session.Explain.
func ExplainRule(c *core.Robot, x *subscribe.Explainer, isOverdue func() bool) (subscribe.Explanation, bool) {
	return core.Explain(c, x, isOverdue)
}

// RuleGuesses returns the guesses that a robot's limits and latches rest on.
func RuleGuesses(c *core.Robot) []subscribe.Guess { return core.Guesses(c) }

// Guesses is RuleGuesses at the end of the search.
func (r *Robot) Guesses() []subscribe.Guess {
	if r.isCaptured() {
		return r.moment.guesses
	}
	return RuleGuesses(r.Core())
}

// isCaptured reports whether the session has read beyond the moment that is explained.
func (r *Robot) isCaptured() bool { return r.moment != nil && r.cutoff.isPassed }

// IsUp reports whether the robot was connected at the end of the search.
func (r *Robot) IsUp() bool {
	if r.isCaptured() {
		return r.moment.wasUp
	}
	return r.up
}

// RepeatsEnd reports whether the robot's clock ran back after the moment of Config.Explains.
func (r *Robot) RepeatsEnd() bool { return r.moment.repeats() }

// BaseReading is subscribe.Session.BaseReading at the end of the search. It reports false
// if the recording has never filled in the velocity.
func (r *Robot) BaseReading() (view.Position, bool) {
	if r.session == nil {
		return view.Position{}, false
	}
	base, ok := r.session.BaseReading()
	if r.isCaptured() {
		base = r.moment.base
		ok = r.moment.hasBase
	}
	isUnfilled := r.velocities.isUnfilled(linear, nil) || base.Speed == 0 && r.velocities.isUnfilled(angular, nil)
	return base, ok && !isUnfilled
}

// ExplainCondition explains one of Config.Subscriptions, by index, at the end of the search.
func (r *Robot) ExplainCondition(index int) (subscribe.Explanation, error) { return r.explain(index) }

// ExplainRule explains one of Config.Rules, by index, at the end of the search.
func (r *Robot) ExplainRule(index int) (subscribe.Explanation, error) {
	return r.explain(len(r.query.subs) + index)
}

// RisesAtEnd reports whether a reading that is stamped with the moment of Config.Explains made a
// rule true. The rule's state does not show that if the reading arrived later.
func (r *Robot) RisesAtEnd(rule int) bool {
	return r.moment != nil && r.moment.subjects[len(r.query.subs)+rule].isMatch
}

// explain takes an index in Query.all. Ticks are complete only at the end of the run.
func (r *Robot) explain(index int) (subscribe.Explanation, error) {
	if r.moment != nil && !r.query.all[index].OnTicks() {
		if s := r.moment.subjects[index]; s.isMatch || r.isCaptured() {
			return s.explanation, s.err
		}
	}
	return r.explainNow(index)
}

// stateOf returns the judge's state for an index in Query.all. That of a subscription needs Config.Coverage.
func (r *Robot) stateOf(index int) judge.State {
	watch := index - len(r.query.subs)
	if watch < 0 {
		watch = len(r.query.config.Rules) + index
	}
	state, _ := r.Monitor().State(watch)
	return state
}

func (r *Robot) explainNow(index int) (subscribe.Explanation, error) {
	if r.session == nil {
		return subscribe.Explanation{}, errors.New("the search has not read this robot")
	}
	if r.explainers == nil {
		r.explainers = make([]*subscribe.Explainer, len(r.query.all))
	}
	if r.explainers[index] == nil {
		compiled, problem := r.query.matcher.NewExplainer(r.query.all[index])
		if problem != nil {
			return subscribe.Explanation{}, problem
		}
		r.explainers[index] = compiled
	}
	x := r.explainers[index]
	isRule := index >= len(r.query.subs)
	if isRule && !r.stateOf(index).Blind() {
		x = x.WithCurrentInputs()
	}
	return r.session.Explain(x, func() bool { return false }), nil
}
