package judge

import (
	"cmp"
	"slices"

	"callboard/player"
	"callboard/subscribe"
	"callboard/subscribe/view"
)

// MeasuredTopics returns the names of the ROS topics in the measures.
func (c *Criteria) MeasuredTopics() (all []string) {
	for _, m := range c.measures {
		all = append(all, m.program.Topics()...)
	}
	return all
}

// CheckTopics returns a *Problem for the first topic, field or type that none of the topics has.
func (c *Criteria) CheckTopics(m *subscribe.Matcher, topics []*player.Topic) error {
	for i, rule := range c.rules {
		if problem := m.CheckTopics(c.subs[i], topics); problem != nil {
			return &Problem{cmp.Or(string(rule.Expect), "rule"), rule.Name, rule.When, problem}
		}
	}
	for _, b := range c.bounds {
		if problem := m.CheckGaugeTopics(b.Gauge, topics); problem != nil {
			return &Problem{"rule", c.rules[b.rule].Name, b.expression, problem}
		}
	}
	for _, measure := range c.measures {
		if problem := m.CheckMeasuredTopics(measure.program, topics); problem != nil {
			return &Problem{"measure", measure.Name, measure.Expression, problem}
		}
	}
	return nil
}

// holdsWithout reports whether a watch's condition has a result without its outdated inputs.
func (m *Monitor) holdsWithout(w *watch, a *view.Arrival, outdated view.Kinds) bool {
	isSilent := func(topic string) bool {
		return slices.ContainsFunc(w.inputs, func(in neededInput) bool {
			if in.Name == a.Name && in.MayMissEvents() { // a press that arrives in a backlog still latches
				return false
			}
			return in.kind == view.KindTopic && in.source.HasTopic(topic) && !m.expiry(&in).Current()
		})
	}
	if in := m.session.Inputs().Find(a.Name); in != nil && !in.Topic && in.MayMissEvents() {
		outdated &^= a.Kind.Set()
	}
	lack, _ := m.session.ExamineWithout(w.probe, a, outdated, isSilent)
	return lack.Cause == ""
}
