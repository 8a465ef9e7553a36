package query

import (
	"errors"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/internal/core"
	"callboard/subscribe/view"
)

// ExplainRule explains a rule of a live robot. It reports false if no rule selects the robot.
// It must not overlap a reading. See subscribe.Session.Explain.
func ExplainRule(c *Core, x *subscribe.Explainer, isOverdue func() bool) (subscribe.Explanation, bool) {
	return core.Explain(c, x, isOverdue)
}

// IsUp reports whether the robot was connected at the end of the search.
func (r *Robot) IsUp() bool { return r.up }

// BaseReading is subscribe.Session.BaseReading at the end of the search.
func (r *Robot) BaseReading() (view.Position, bool) {
	if r.session == nil {
		return view.Position{}, false
	}
	return r.session.BaseReading()
}

// ExplainCondition explains one of Config.Subscriptions, by index, at the end of the search.
func (r *Robot) ExplainCondition(index int) (subscribe.Explanation, error) {
	return r.explain(r.query.subs[index], false)
}

// ExplainRule explains one of Config.Rules, by index, at the end of the search.
func (r *Robot) ExplainRule(index int) (subscribe.Explanation, error) {
	isSighted := slices.ContainsFunc(r.core.Statuses(), func(s RuleStatus) bool { return s.Rule == index && !s.State.Blind() })
	return r.explain(r.query.criteria.Subscriptions()[index], isSighted)
}

func (r *Robot) explain(sub *subscribe.Subscription, hasCurrentInputs bool) (subscribe.Explanation, error) {
	if r.session == nil {
		return subscribe.Explanation{}, errors.New("the search has not read this robot")
	}
	x, problem := r.query.matcher.NewExplainer(sub)
	if problem != nil {
		return subscribe.Explanation{}, problem
	}
	if hasCurrentInputs {
		x = x.WithCurrentInputs()
	}
	return r.session.Explain(x, func() bool { return false }), nil
}
