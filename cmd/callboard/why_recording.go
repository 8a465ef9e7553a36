package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/search"
	"callboard/bridge/why"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/player/problem"
	"callboard/player/replay"
	"callboard/subscribe/protocol"
	"callboard/subscribe/query"
	"callboard/subscribe/view"

	"github.com/urfave/cli/v2"
)

// moment is one robot of a recording that has been read up to some time.
type moment struct {
	robot *query.Robot
	rules []query.Rule
	facts why.Facts
	time  float64 // s, of the robot's last message
}

// explainRecording reads a recording up to a time, and answers a question about that moment.
func (p *program) explainRecording(ctx context.Context, c *cli.Context, question why.Question, at replay.Point) (why.Answer, error) {
	bags, err := p.readBagSettings(c)
	if err != nil {
		return why.Answer{}, err
	}
	q := &querier{p: p, bags: bags, to: at, inputs: scenario.Inputs{ConfigFiles: configFiles(c), OtherRobots: true}}
	defer q.close()
	m, err := q.readUntil(ctx, c.String("file"), question)
	if err != nil {
		return why.Answer{}, err
	}
	for _, status := range m.robot.Core().Statuses() {
		rule := m.rules[status.Rule]
		m.facts.Rules = append(m.facts.Rules, why.Rule{Name: rule.Name, For: rule.For, Holds: status.State.Holds, Lack: status.State.Lack.String(), Seconds: m.time - status.Since})
	}
	if base, ok := m.robot.BaseReading(); ok {
		m.facts.Base = &base
	}
	if !m.robot.IsUp() {
		m.facts.Absence = "it was not connected at that time"
	}
	return m.explain(question)
}

// readUntil searches a file up to q.to, with the rules of its scenario and the question's condition.
func (q *querier) readUntil(ctx context.Context, file string, question why.Question) (*moment, error) {
	all, err := q.open(ctx, []string{file})
	if err != nil {
		return nil, err
	}
	q.current = all[0]
	first, err := q.begin(ctx)
	if err != nil {
		return nil, err
	}
	q.worlds = &worldTimes{sources: q.current.Sources, first: first}
	m := &moment{facts: why.Facts{Robot: question.Robot}}
	if m.rules, err = q.scenario.Rules(nil); err != nil {
		return nil, err
	}
	if err := q.compileQuestion(ctx, question, m); err != nil {
		return nil, err
	}
	report := func(p *problem.Problem) { q.faults.add(q.p, p) }
	s, err := search.New(search.Config{Sources: q.current.Sources, Query: q.query, Problem: report, Sink: m.sink})
	if err != nil {
		return nil, err
	}
	done := q.p.progress("reading", true, func(took time.Duration) string {
		read, all := s.Consumed()
		return bytesText(read, all, took)
	})
	result, err := s.Run(ctx)
	done()
	q.faults.end(q.p)
	if err != nil {
		return nil, err
	}
	if m.robot = s.Robot(question.Robot); m.robot == nil {
		return nil, usagef("%s has no robot %q up to that time; callboard check lists its robots", file, question.Robot)
	}
	const longestPause = 1 // s between a recording's last message and a moment in it
	if late := *momentOf(q.to, q.worlds.start(ctx, "")) - result.Last; late > longestPause {
		return nil, usagef("--at is %.1f s beyond %s: its last message before that time is at @%.3f", late, file, result.Last)
	}
	return m, nil
}

func (q *querier) compileQuestion(ctx context.Context, question why.Question, m *moment) (err error) {
	asked := protocol.Subscription{ID: queryID, Condition: question.Condition, Robots: []string{question.Robot}, Devices: question.Devices}
	if question.Condition == "" || m.indexOf(question.Condition) >= 0 {
		asked.Condition = "position.speed < 0" // so that the base is read
	}
	q.asked = []protocol.Subscription{asked}
	settings := q.scenario.Matching()
	c := query.Config{
		Subscriptions: q.asked, Rules: m.rules, Annotate: q.scenario.Annotate, Also: []view.Kind{view.KindPosition}, Bare: true, Coverage: true,
		Zones: settings.Zones, ConditionLength: settings.ConditionLength, HistoryMemory: settings.HistoryMemory, Proximity: settings.Proximity,
		WorldStart: func(world string) float64 { return q.worlds.start(ctx, world) },
	}
	c.To, c.RelativeTo = splitPoint(q.to)
	if q.query, err = query.New(c); err != nil {
		return q.wrong(err)
	}
	return q.checkTopics(ctx)
}

func (m *moment) indexOf(rule string) int {
	return slices.IndexFunc(m.rules, func(r query.Rule) bool { return r.Name == rule })
}

// sink follows the limits and latches of the robot in question.
func (m *moment) sink(robot string) query.Sink {
	if robot != m.facts.Robot {
		return query.Sink{}
	}
	decided := func(ready *query.Ready) {
		if ready.LimitsChanged {
			m.facts.Limits = ready.Limits
		}
		for _, event := range ready.Events {
			if event.Kind == query.Latched && !slices.Contains(m.facts.Latches, m.rules[event.Rule].Name) {
				m.facts.Latches = append(m.facts.Latches, m.rules[event.Rule].Name)
			}
		}
	}
	return query.Sink{Decided: decided, End: func(at float64) { m.time = at }}
}

func (m *moment) explain(question why.Question) (why.Answer, error) {
	if question.Condition == "" || m.facts.Absence != "" {
		return m.explainMotion()
	}
	index := m.indexOf(question.Condition)
	if index < 0 {
		terms, err := m.robot.ExplainCondition(0)
		return why.ExplainCondition(question.Robot, terms), err
	}
	for _, state := range m.facts.Rules {
		if state.Name == question.Condition {
			terms, err := m.robot.ExplainRule(index)
			return why.ExplainRule(question.Robot, state, terms), err
		}
	}
	return why.Answer{}, fmt.Errorf("rule %q does not select %s", question.Condition, question.Robot)
}

func (m *moment) explainMotion() (why.Answer, error) {
	answer := why.ExplainMotion(m.facts)
	for _, name := range answer.Rules() {
		terms, err := m.robot.ExplainRule(m.indexOf(name))
		if err != nil {
			return why.Answer{}, err
		}
		answer.Terms = append(answer.Terms, why.TermsOf(name, terms)...)
	}
	return answer, nil
}
