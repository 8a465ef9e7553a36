package search

import (
	"cmp"
	"fmt"
	"slices"

	"callboard/bridge/recording/query"
	"callboard/bridge/robots/core"
	"callboard/bridge/robots/explain"
	"callboard/bridge/robots/judge"
	"callboard/bridge/robots/why"
	"callboard/subscribe/condition"
	"callboard/subscribe/view"
)

// Moment answers a question about the end of a search. The query has the Rules, and the
// question's condition, if any, as its first subscription. It should have Explains.
type Moment struct {
	Question why.Question
	Rules    []judge.Rule

	limits  []core.Limit
	latches []string
	time    float64  // s, of the robot's last message
	start   *float64 // s, of its first reading
}

// Sink is for Config.Sink. It follows the limits and latches of the robot in question.
func (m *Moment) Sink(robot string) query.Sink {
	if robot != m.Question.Robot {
		return query.Sink{}
	}
	decided := func(ready *core.Ready) {
		if ready.LimitsChanged {
			m.limits = ready.Limits
		}
		for _, event := range ready.Events {
			if event.Kind == core.Latched && !slices.Contains(m.latches, m.Rules[event.Rule].Name) {
				m.latches = append(m.latches, m.Rules[event.Rule].Name)
			}
		}
	}
	observe := func(a *view.Arrival, _ func(int) bool) {
		if m.start == nil {
			m.start = new(a.Time)
		}
	}
	return query.Sink{Decided: decided, Observe: observe, End: func(at float64) { m.time = at }}
}

// Explain answers the question, given its robot after the search has run.
func (m *Moment) Explain(robot *query.Robot) (why.Answer, error) {
	answer, err := m.answer(robot)
	answer.Guesses = explain.Guesses(m.Question, robot.Guesses())
	return answer, err
}

func (m *Moment) answer(robot *query.Robot) (why.Answer, error) {
	q := m.Question
	facts := m.facts(robot)
	if q.Condition == "" || facts.Absence != "" {
		return m.explainMotion(robot, facts)
	}
	index := m.indexOf(q.Condition)
	if index < 0 {
		terms, err := robot.ExplainCondition(0)
		return explain.Condition(q.Robot, terms), err
	}
	for _, state := range facts.Rules {
		if state.Name == q.Condition {
			terms, err := robot.ExplainRule(index)
			return explain.RuleState(q.Robot, state, terms), err
		}
	}
	return why.Answer{}, fmt.Errorf("rule %q does not select %s", q.Condition, q.Robot)
}

func (m *Moment) facts(robot *query.Robot) explain.Facts {
	facts := explain.Facts{Robot: m.Question.Robot, Limits: m.limits, Latches: m.latches}
	for _, status := range robot.Core().Statuses() {
		rule := m.Rules[status.Rule]
		if status.Since == 0 { // it has been blind from the start
			status.Since = *cmp.Or(m.start, &m.time)
		}
		state := explain.Rule{
			Name: rule.Name, For: rule.For, Holds: status.State.Holds, Lack: status.State.Lack.String(), Seconds: max(0, m.time-status.Since),
			Latches: rule.Action.Latch, LacksDevice: status.State.Lack.Cause == condition.NoDevice,
		}
		if rule.Name == m.Question.Condition && !state.Holds && robot.RisesAtEnd(status.Rule) {
			state = explain.Rule{Name: rule.Name, For: rule.For, Holds: true}
		}
		facts.Rules = append(facts.Rules, state)
	}
	if base, ok := robot.BaseReading(); ok {
		facts.Base = &base
	}
	if !robot.IsUp() {
		facts.Absence = "it was not connected at that time"
	}
	return facts
}

func (m *Moment) explainMotion(robot *query.Robot, facts explain.Facts) (why.Answer, error) {
	answer := explain.Motion(facts)
	for _, name := range explain.RulesOf(answer) {
		terms, err := robot.ExplainRule(m.indexOf(name))
		if err != nil {
			return why.Answer{}, err
		}
		answer.Terms = append(answer.Terms, explain.TermsOf(facts.RuleNamed(name), terms)...)
	}
	return answer, nil
}

func (m *Moment) indexOf(rule string) int {
	return slices.IndexFunc(m.Rules, func(r judge.Rule) bool { return r.Name == rule })
}
