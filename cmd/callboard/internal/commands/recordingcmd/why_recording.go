package recordingcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"

	"callboard/bridge/recording/query"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/bridge/robots/why"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"

	"github.com/urfave/cli/v2"
)

// recordedAnswer is an answer about a moment of a recording.
type recordedAnswer struct {
	why.Answer
	Time float64 `json:"time"` // s, the moment's timestamp

	caption string // names the moment for people
}

// explainRecording reads a recording up to a time, and prints the answer to a question about that moment.
func explainRecording(ctx context.Context, env *cmdutil.Env, c *cli.Context, question why.Question, at timepoint.Value) error {
	bags, err := cmdconfig.ReadBagSettings(env, c)
	if err != nil {
		return err
	}
	q := &querier{env: env, bags: bags, askedTo: timepoint.Bound{Flag: "at", Value: at}, inputs: scenario.Inputs{ConfigFiles: cmdconfig.ConfigFiles(c), OtherRobots: true}}
	defer q.close()
	answer, err := q.answerAtEnd(ctx, c.String("file"), &search.Moment{Question: question})
	if err != nil {
		return cmdclient.ExplainCondition(protocol.Subscription{Condition: question.Condition}, err)
	}
	if c.Bool("json") {
		return json.NewEncoder(env.Stdout).Encode(answer)
	}
	if err := printWhy(env.Stdout, answer.Answer); err != nil {
		return err
	}
	_, err = fmt.Fprintln(env.Stdout, answer.caption)
	return err
}

// captionOf names the timestamp, in s, that --at stands for.
func captionOf(at replay.Point, timestamp float64) string {
	if at.Absolute {
		return fmt.Sprintf("At timestamp @%.3f.", timestamp)
	}
	return fmt.Sprintf("At timestamp @%.3f, %.3f s into the recording.", timestamp, at.Seconds)
}

// checkMoment fails if the timestamp that --at stands for, in s, is outside a file.
func checkMoment(file string, timestamp float64, recorded timepoint.Span) error {
	const longestPause = 1 // s between a recording's messages and a moment in it
	if late := timestamp - recorded.Last; late > longestPause {
		return cmdutil.Usagef("--at is %.1f s beyond %s: its last message before that time is at @%.3f", late, file, recorded.Last)
	}
	if early := recorded.First - timestamp; early > longestPause {
		return cmdutil.Usagef("--at is %.1f s before %s: its first message is at @%.3f; for an offset from there, use + instead of @", early, file, recorded.First)
	}
	return nil
}

// answerAtEnd searches a file up to q.to, with the rules of its scenario and the question's condition.
func (q *querier) answerAtEnd(ctx context.Context, file string, m *search.Moment) (*recordedAnswer, error) {
	all, err := q.open(ctx, []string{file})
	if err != nil {
		return nil, err
	}
	points, note, err := resolveTimes(ctx, q.env, all[0], q.askedTo)
	if err != nil {
		return nil, err
	}
	if note != "" {
		q.env.Say(q.env.Stderr, "callboard why: %s", note)
	}
	run := rangedRun{Run: all[0], to: points[0]}
	q.enter(run)
	if err := q.begin(ctx); err != nil {
		return nil, err
	}
	if err := q.resolveScenario(ctx, run); err != nil {
		return nil, err
	}
	if m.Rules, err = q.scenario.Rules(nil); err != nil {
		return nil, err
	}
	if err := q.compileQuestion(ctx, m); err != nil {
		return nil, err
	}
	only := q.neededStamps()
	if only != nil {
		only.First = only.Last // the worlds of a regular recording share their clock
	}
	s, results, err := q.search(ctx, true, search.Config{Sources: q.current.Sources, Query: q.query, Sink: m.Sink, Only: only})
	if err != nil {
		return nil, err
	}
	result := results[0]
	robot := s.Robot(m.Question.Robot)
	if robot == nil {
		return nil, cmdutil.Usagef("%s has no robot %q up to that time; callboard check lists its robots", file, m.Question.Robot)
	}
	judged := result.Verdict.Robots
	world := judged[slices.IndexFunc(judged, func(r judge.RobotVerdict) bool { return r.Name == m.Question.Robot })].World
	_, timestamp := q.query.Range(world)
	recorded := timepoint.Span{First: result.First, Last: result.Last}
	if err := checkMoment(file, timestamp, recorded); err != nil {
		return nil, err
	}
	for _, warning := range q.query.VelocityWarnings([]*query.Robot{robot}) {
		q.env.Say(q.env.Stderr, "callboard why: warning: %s", warning)
	}
	if robot.RepeatsEnd() {
		q.env.Say(q.env.Stderr, "callboard why: warning: the clock runs back later; this is the first time that it shows @%.3f", timestamp)
	}
	answer, err := m.Explain(robot)
	return &recordedAnswer{Answer: answer, Time: math.Round(timestamp*1e6) / 1e6, caption: captionOf(q.to, timestamp)}, err
}

func (q *querier) compileQuestion(ctx context.Context, m *search.Moment) (err error) {
	question := m.Question
	isRule := slices.ContainsFunc(m.Rules, func(r judge.Rule) bool { return r.Name == question.Condition })
	asked := protocol.Subscription{ID: queryID, Condition: question.Condition, Robots: []string{question.Robot}, Devices: question.Devices}
	if isRule {
		asked.Condition = "position.time < 0" // so that the robot is read
	} else if question.Condition == "" {
		asked.Condition = "position.speed < 0 && position.vyaw < 0" // so that the velocity is read and checked
	}
	q.asked = []protocol.Subscription{asked}
	settings := q.scenario.Matching()
	c := query.Config{
		Subscriptions: q.asked, Rules: m.Rules, Annotate: q.scenario.Annotate, Also: []view.Kind{view.KindPosition}, Bare: true, Explains: true,
		Zones: settings.Zones, ConditionLength: settings.ConditionLength, HistoryMemory: settings.HistoryMemory, Proximity: settings.Proximity,
		WorldStart: func(world string) float64 { return q.worlds.start(ctx, world) },
	}
	c.To, c.RelativeTo = splitPoint(q.to)
	if q.query, err = query.New(c); err != nil {
		return q.wrong(err)
	}
	return q.checkTopics(ctx)
}
