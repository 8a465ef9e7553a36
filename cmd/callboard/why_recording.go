package main

import (
	"context"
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

// explainRecording reads a recording up to a time, and answers a question about that moment.
func (p *program) explainRecording(ctx context.Context, c *cli.Context, question why.Question, at replay.Point) (why.Answer, error) {
	bags, err := p.readBagSettings(c)
	if err != nil {
		return why.Answer{}, err
	}
	q := &querier{p: p, bags: bags, to: at, inputs: scenario.Inputs{ConfigFiles: configFiles(c), OtherRobots: true}}
	defer q.close()
	m := &search.Moment{Question: question}
	robot, err := q.readUntil(ctx, c.String("file"), m)
	if err != nil {
		return why.Answer{}, err
	}
	return m.Explain(robot)
}

// readUntil searches a file up to q.to, with the rules of its scenario and the question's condition.
func (q *querier) readUntil(ctx context.Context, file string, m *search.Moment) (*query.Robot, error) {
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
	if m.Rules, err = q.scenario.Rules(nil); err != nil {
		return nil, err
	}
	if err := q.compileQuestion(ctx, m); err != nil {
		return nil, err
	}
	report := func(p *problem.Problem) { q.faults.add(q.p, p) }
	s, err := search.New(search.Config{Sources: q.current.Sources, Query: q.query, Problem: report, Sink: m.Sink})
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
	robot := s.Robot(m.Question.Robot)
	if robot == nil {
		return nil, usagef("%s has no robot %q up to that time; callboard check lists its robots", file, m.Question.Robot)
	}
	const longestPause = 1 // s between a recording's last message and a moment in it
	if late := *momentOf(q.to, q.worlds.start(ctx, "")) - result.Last; late > longestPause {
		return nil, usagef("--at is %.1f s beyond %s: its last message before that time is at @%.3f", late, file, result.Last)
	}
	return robot, nil
}

func (q *querier) compileQuestion(ctx context.Context, m *search.Moment) (err error) {
	question := m.Question
	isRule := slices.ContainsFunc(m.Rules, func(r query.Rule) bool { return r.Name == question.Condition })
	asked := protocol.Subscription{ID: queryID, Condition: question.Condition, Robots: []string{question.Robot}, Devices: question.Devices}
	if question.Condition == "" || isRule {
		asked.Condition = "position.speed < 0" // so that the base is read
	}
	q.asked = []protocol.Subscription{asked}
	settings := q.scenario.Matching()
	c := query.Config{
		Subscriptions: q.asked, Rules: m.Rules, Annotate: q.scenario.Annotate, Also: []view.Kind{view.KindPosition}, Bare: true, Coverage: true,
		Zones: settings.Zones, ConditionLength: settings.ConditionLength, HistoryMemory: settings.HistoryMemory, Proximity: settings.Proximity,
		WorldStart: func(world string) float64 { return q.worlds.start(ctx, world) },
	}
	c.To, c.RelativeTo = splitPoint(q.to)
	if q.query, err = query.New(c); err != nil {
		return q.wrong(err)
	}
	return q.checkTopics(ctx)
}
