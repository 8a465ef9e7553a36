package recordingcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/cmd/callboard/internal/recordings/chart"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/problem"
)

// searchedRun is the state of a query in one run.
type searchedRun struct {
	number   int // from 0
	current  runs.Run
	from, to replay.Point
	worlds   *worldTimes
	scenario *scenario.Scenario
	query    *query.Query

	// These take what its search finds.
	drawn   *chart.Chart // nil without --plot
	found   *episodes
	states  *ruleStates
	motions reportedMotions
	cut     *runClips // nil without --clips
}

func (q *querier) run(ctx context.Context, files []string) error {
	if os.Getenv("GOGC") == "" { // the live heap is small, and each file brings buffers of megabytes
		defer debug.SetGCPercent(debug.SetGCPercent(400))
	}
	all, err := q.open(ctx, files)
	if err != nil {
		return err
	}
	q.several = len(q.files) > 1 || q.perFile
	ranged, err := q.resolveRanges(ctx, all)
	if err != nil {
		return err
	}
	q.noteGrouping(all)
	q.apart = len(slices.DeleteFunc(slices.Clone(ranged), rangedRun.isAtRest)) > 1 || q.perFile || q.hasTrials
	first := 0
	for _, series := range runs.InSeries(ranged, func(r rangedRun) runs.Run { return r.Run }) {
		if err := q.searchSeries(ctx, series, first); err != nil && q.apart && !errors.Is(err, q.misfit) {
			return fmt.Errorf("%s: %w", q.title(), err)
		} else if err != nil {
			return err
		}
		first += len(series)
	}
	if q.measures != nil {
		if err := q.printMeasured(); err != nil {
			return err
		}
	}
	switch {
	case q.broken || q.clips != nil && q.clips.lost:
		return cmdutil.ErrQuiet
	case q.summary:
		err = q.printSummary()
	case q.episodes:
		err = q.printEpisodes()
	}
	return cmp.Or(err, q.savePlot(), q.topicMisfit())
}

// searchSeries searches the runs that share files, in one pass, and reports them. It takes the number of the first.
func (q *querier) searchSeries(ctx context.Context, series []rangedRun, number int) error {
	var prepared []searchedRun
	var configs []search.Config
	for i, r := range series {
		q.enter(r)
		q.number = number + i
		if err := q.begin(ctx); err != nil {
			return err
		}
		if i == 0 {
			if err := q.resolveScenario(ctx, series...); err != nil {
				return err
			}
		}
		c, err := q.prepare(ctx, prepared)
		if err != nil {
			return err
		}
		prepared = append(prepared, q.searchedRun)
		configs = append(configs, c)
	}
	_, results, err := q.search(ctx, !q.out.lines(), configs...)
	err = errors.Join(err, q.out.end())
	for i, result := range results {
		q.searchedRun = prepared[i]
		if err := q.report(ctx, result); err != nil {
			return err
		}
	}
	if err != nil {
		for _, unreported := range prepared[len(results):] {
			q.reportLostClips(unreported.cut)
		}
		q.searchedRun = prepared[min(len(results), len(prepared)-1)]
	}
	return err
}

// search reads the files of some runs, and prints their faults. showsProgress says that nothing else is printed meanwhile.
func (q *querier) search(ctx context.Context, showsProgress bool, configs ...search.Config) (*search.Search, []*search.Result, error) {
	var sources []search.Source
	for _, c := range configs {
		sources = append(sources, c.Sources...)
	}
	var all faults
	defer all.end(q.env)
	configs[0].Problem = func(p *problem.Problem) { all.add(q.env, p) }
	for _, p := range search.Incomplete(sources) {
		all.add(q.env, p)
	}
	s, err := search.New(configs...)
	if err != nil {
		return nil, nil, err
	}
	defer q.env.Progress("reading", showsProgress, func(took time.Duration) string {
		read, all := s.Consumed()
		return cmdutil.BytesText(read, all, took)
	})()
	results, err := s.RunAll(ctx)
	return s, results, err
}

// prepare returns the search of the current run. It takes the earlier runs of its series.
func (q *querier) prepare(ctx context.Context, earlier []searchedRun) (c search.Config, err error) {
	if robot := q.current.MovedRobot(); robot != "" && q.perWorld {
		return c, cmdutil.Usagef("robot %q is in different worlds in these files; add --per-file, or rename it with NAME=FILE", robot)
	}
	if err := q.compile(ctx); err != nil {
		return c, err
	}
	c = search.Config{Sources: q.current.Sources, Query: q.query, PerWorld: q.perWorld}
	c.OnlyQuery = q.plot == "" && q.measures == nil
	q.cut = nil
	if q.current.Kind == recording.AtRest {
		return c, nil
	}
	q.out.connect(&c, q.label())
	q.addOrigins(&c)
	if q.drawn, err = q.drawing(earlier); err != nil {
		return c, err
	}
	q.found = &episodes{}
	q.states = &ruleStates{rules: q.scenario.Config.Rules, limits: map[string]*limiting.Robot{}}
	if q.drawn != nil {
		c.Sink = q.drawn.Sink
	} else if q.episodes {
		c.Sink = q.found.sink
	} else if q.judges && len(q.states.rules) > 0 {
		c.Sink = q.states.sink
	}
	if err := q.beginClips(&c); err != nil {
		return c, err
	}
	if q.measures != nil {
		q.motions = reportedMotions{}
		c.Sink = q.motions.follow(q.current, c.Sink)
	}
	if q.measures == nil && q.plot == "" { // the odometer and the plot follow a robot from its start
		c.Only = q.neededStamps()
	}
	return c, nil
}

// neededStamps returns the search.Config.Only of the current run. The rules of a file have latches and limits, and so a history.
func (q *querier) neededStamps() *recording.Span {
	if !q.from.Set && !q.to.Set || len(q.scenario.Config.Rules) > 0 || q.query.NeedsHistory() {
		return nil
	}
	x := q.current.Sources[0].File.KnownIndex()
	if x == nil {
		return nil
	}
	needed := &recording.Span{First: math.Inf(1), Last: math.Inf(-1)}
	for world := range x.Segments[0].Spans {
		from, to := q.query.Range(world)
		needed.First = min(needed.First, from)
		needed.Last = max(needed.Last, to)
	}
	return needed
}

// report prints or keeps the result of the current run.
func (q *querier) report(ctx context.Context, result *search.Result) (err error) {
	if q.current.Kind == recording.AtRest {
		q.warnOfRest(result.Verdict.Rules)
		return nil
	}
	q.reportClips()
	if err := q.worlds.check(ctx, q.from, result.Last); err != nil && q.currentAbort() == nil { // an aborted run has its own error row
		return err
	}
	if err := q.checkWarmUp(result.Last); err != nil {
		return err
	}
	q.states.cutToRange(result.Verdict.Robots, q.query)
	parts := q.judgedParts(result)
	if result.IsDamaged && q.judges {
		if err := q.applyDamage(result, parts); err != nil {
			return err
		}
	}
	if !q.allowDamaged {
		refuseLosses(result, parts)
	}
	for _, part := range parts {
		q.current.Correct(&part.Verdict, q.query)
	}
	q.tell(result)
	if err := q.answerable(ctx, result); err != nil {
		return err
	}
	q.out.written += result.Notifications
	q.addSummary(result)
	q.addEpisodes(q.found.all)
	if q.drawn != nil {
		q.addPlot(q.drawn, result)
	}
	switch {
	case !q.judges:
		return nil
	case q.measures != nil:
		err = q.addMeasured(ctx, result, parts, q.states)
	default:
		err = q.printVerdicts(ctx, parts, q.states)
	}
	return cmp.Or(err, q.warnOfUnusedRules(result))
}

// applyDamage corrects the verdicts of a run and its parts for what its files lack.
func (q *querier) applyDamage(whole *search.Result, parts []judgedPart) error {
	defer q.env.Progress("measuring", true, func(time.Duration) string { return "the damage" })()
	err := whole.ApplyDamage(q.current.Sources, q.allowDamaged, q.minCoverage)
	for _, part := range parts {
		if err == nil && part.Result != whole {
			err = part.ApplyDamage(q.current.Sources, q.allowDamaged, q.minCoverage)
		}
	}
	return err
}
