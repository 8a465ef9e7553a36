package judge

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// bound is one of a rule's Bounds, compiled.
type bound struct {
	*subscribe.Gauge
	rule       int
	expression string
}

// BoundSubscription returns the argument of subscribe.Matcher.NewGauge for one of Bounds.
func (r Rule) BoundSubscription(expression string) protocol.Subscription {
	identity := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", r.Name, expression, r.Robots, r.Devices))
	return protocol.Subscription{ID: fmt.Sprintf("%.16x", identity), Condition: expression, Robots: r.Robots, Devices: r.Devices}
}

// addBounds compiles the bounds of a rule. Those that old has too keep their history.
func (c *Criteria) addBounds(m *subscribe.Matcher, index int, old *Criteria) error {
	rule := c.rules[index]
	for _, expression := range rule.Bounds {
		spec := rule.BoundSubscription(expression)
		if c.findBound(spec.ID) != nil {
			continue
		}
		gauge, problem := m.NewRuleGauge(spec, rule.freshness().Encode())
		if problem != nil {
			return &Problem{"rule", rule.Name, expression, problem}
		}
		if kept := old.findBound(spec.ID); kept != nil && slices.Equal(kept.Arguments(), gauge.Arguments()) {
			gauge = kept.Gauge
		}
		gauge.MarkLimit(true)
		c.bounds = append(c.bounds, bound{Gauge: gauge, rule: index, expression: expression})
	}
	return nil
}

func (c *Criteria) findBound(id string) *bound {
	if i := slices.IndexFunc(c.bounds, func(b bound) bool { return b.Spec.ID == id }); i >= 0 {
		return &c.bounds[i]
	}
	return nil
}

func (c *Criteria) boundSubscriptions() (all []*subscribe.Subscription) {
	for _, b := range c.bounds {
		all = append(all, b.Subscription)
	}
	return all
}

// linkBounds joins the last watches, those of the bounds, to their rules.
func (m *Monitor) linkBounds() {
	c := m.criteria
	m.ordered = nil
	for i := range c.bounds {
		w := &m.watches[len(c.probes)+i]
		w.bound = &c.bounds[i]
		owner := &m.watches[w.bound.rule]
		w.rule = owner.rule
		owner.bounds = append(owner.bounds, w)
		m.ordered = append(m.ordered, w)
	}
	for i := range c.probes {
		m.ordered = append(m.ordered, &m.watches[i])
	}
}

// boundLack returns the first input that one of a rule's bounds lacks, or the zero Lack.
func (w *watch) boundLack() condition.Lack {
	for _, b := range w.bounds {
		if b.state.Blind() {
			return b.state.Lack
		}
	}
	return condition.Lack{}
}

// Bound returns the present value of one of a rule's Bounds: 0 if it is negative, unknown or blind.
func (m *Monitor) Bound(rule int, expression string) float64 {
	if m.watches[rule].isKept() {
		return 0
	}
	for _, w := range m.watches[rule].bounds {
		if w.bound.expression == expression && !w.state.Blind() && w.test.value > 0 {
			return w.test.value
		}
	}
	return 0
}
