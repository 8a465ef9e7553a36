package core

import (
	"callboard/bridge/robots/judge"
	"callboard/subscribe"
)

// Rulebook is the compiled rules of live robots. It is immutable. The zero value has none.
type Rulebook struct {
	criteria judge.Criteria
	change   *subscribe.Change
}

// Revise compiles other rules, and installs them in a matcher that has nothing else. Each robot
// keeps its rules until Robot.SetRules.
func (b *Rulebook) Revise(m *subscribe.Matcher, rules []judge.Rule) (*Rulebook, error) {
	criteria, err := b.criteria.Revise(m, rules)
	if err != nil {
		return nil, err
	}
	return &Rulebook{criteria: *criteria, change: judge.Publish(criteria, m)}, nil
}

// Subscriptions returns one subscription for each rule, and then those of their computed bounds.
func (b *Rulebook) Subscriptions() []*subscribe.Subscription { return b.criteria.Subscriptions() }
