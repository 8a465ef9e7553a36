package experiment

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/internal/phrase"
	"callboard/internal/problem"
)

// maxFileProblems is how many problems of a recording get a warning of their own.
const maxFileProblems = 5

// recordedVerdict is the result of a query of a Recording, which all trials share.
type recordedVerdict struct {
	once     sync.Once
	verdict  judge.Verdict
	limits   []*limiting.Robot // when the rules of the scenario would have acted
	abort    *Abort            // nil unless the recorded run ended without a verdict
	duration time.Duration     // that was judged; Config.Until may have shortened it
	warnings []string
	err      error

	problems int
}

// compile returns the query of the rules and measures. Without any, it has a measure that
// no result shows, so that a search still finds what the recording lacks.
func (r *Recording) compile(c *Config) (*query.Query, error) {
	rules, err := c.Scenario.Rules(c.Rules)
	if err != nil {
		return nil, err
	}
	m := c.Scenario.Matching()
	asked := query.Config{
		Rules: rules, Measures: c.Measures, MinCoverage: c.MinCoverage, Coverage: true, Bare: true, Annotate: c.Scenario.Annotate,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity, WorldStart: r.worldStart,
	}
	if len(rules)+len(c.Measures) == 0 {
		asked.Measures = []Measure{{Expression: "true"}}
	}
	if r.isCutBy(c.Duration) {
		asked.RelativeTo = new(c.Duration.Seconds())
	}
	if c.WarmUp > 0 {
		asked.MeasureFrom = func(world string) float64 { return r.worldStart(world) + c.WarmUp.Seconds() }
	}
	return query.New(asked)
}

// search judges the recording, unless an earlier trial has.
func (v *recordedVerdict) search(ctx context.Context, c *Config) error {
	v.once.Do(func() { v.err = v.judgeUntilEnd(ctx, c) })
	return v.err
}

// judgeUntilEnd judges the recording a second time if Config.Until ends it early.
func (v *recordedVerdict) judgeUntilEnd(ctx context.Context, c *Config) error {
	if err := v.judge(ctx, c); err != nil {
		return err
	}
	end, isReached := recordedEnd(c, v.verdict.Robots)
	if !isReached || end >= c.Duration {
		return nil
	}
	v.limits = nil
	v.warnings = nil
	v.problems = 0
	return v.judge(ctx, c.lasting(end))
}

// lasting returns a copy with another Duration.
func (c *Config) lasting(duration time.Duration) *Config {
	changed := *c
	changed.Duration = duration
	return &changed
}

func (v *recordedVerdict) judge(ctx context.Context, c *Config) error {
	v.duration = c.Duration
	q, err := c.Recording.compile(c)
	if err != nil {
		return err
	}
	sources := c.Recording.trial.Sources
	for _, p := range search.Incomplete(sources) {
		v.noteProblem(p)
	}
	asked := search.Config{Sources: sources, Query: q, Problem: v.noteProblem, OnlyQuery: true}
	if rules := c.Scenario.Config.Rules; len(rules) > 0 {
		asked.Sink = func(robot string) query.Sink {
			r := limiting.NewRobot(robot, rules)
			v.limits = append(v.limits, r)
			return query.Sink{Decided: r.Take, End: r.End}
		}
	}
	s, err := search.New(asked)
	if err != nil {
		return err
	}
	result, err := s.Run(ctx)
	if err != nil {
		return err
	}
	if result.IsDamaged && len(result.Verdict.Rules) > 0 {
		if err := result.ApplyDamage(sources, false, c.MinCoverage); err != nil {
			return err
		}
	}
	search.RefuseLosses(&result.Verdict, result.Losses)
	c.Recording.trial.Correct(&result.Verdict, q)
	if v.abort = AbortOf(c.Recording.source.File, "the recorded run"); v.abort != nil {
		v.abort.Apply(&result.Verdict)
	}
	v.keep(c, result)
	return nil
}

func (v *recordedVerdict) noteProblem(p *problem.Problem) {
	v.problems++
	if v.problems <= maxFileProblems {
		v.warnings = append(v.warnings, warningTexts(problem.List{*p})...)
	}
}

// keep takes the result of the search. The time to a goal counts from the start of the robot's world.
func (v *recordedVerdict) keep(c *Config, result *search.Result) {
	v.verdict = result.Verdict
	v.verdict.Measures = v.verdict.Measures[:len(c.Measures)]
	for i := range v.verdict.Robots {
		robot := &v.verdict.Robots[i]
		robot.Measures = robot.Measures[:min(len(robot.Measures), len(c.Measures))]
		for goal, at := range robot.FirstHeld {
			robot.FirstHeld[goal] = math.Round((at-c.Recording.worldStart(robot.World))*1e6) / 1e6
		}
	}
	if more := v.problems - maxFileProblems; more > 0 {
		v.warnings = append(v.warnings, fmt.Sprintf("%s has %s more; callboard check lists them", c.Recording.Name(), phrase.Plural(more, "problem")))
	}
	v.warnings = append(v.warnings, recording.DescribeLosses(result.Losses)...)
	v.warnings = append(v.warnings, result.Caveats...)
}

// verdict judges a trial that has ended at a time in s.
func (t *trial) verdict(e *Experiment, r *Result, end float64) judge.Verdict {
	if recorded := e.recordedVerdict; recorded != nil {
		t.judge.rules = t.config.Scenario.Config.Rules
		t.judge.limits = recorded.limits
		r.Warnings = append(r.Warnings, recorded.warnings...)
		return recorded.verdict
	}
	return t.judge.verdict(end)
}
