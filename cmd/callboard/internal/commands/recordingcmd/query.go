package recordingcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/limiting"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/problem"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// querier is a query that is carried out.
type querier struct {
	env                          *cmdutil.Env
	json, csv, summary, episodes bool
	plot                         string
	inputs                       scenario.Inputs // without the recordings
	bags                         cmdconfig.BagSettings
	askedFrom, askedTo           timepoint.Bound
	robots, devices              []string // patterns

	judges      bool // rules or measures take the place of conditions
	flagRules   []judge.Rule
	misfit      error // why the flags do not fit the rules of --config, if it has any
	minCoverage *float64
	asked       []protocol.Subscription
	names       []string // that are selected, in order
	files       []scenario.Recording
	several     bool // results name their file
	apart       bool // the files are separate runs
	hasTrials   bool // results name their trial

	allowDamaged bool
	noTotal      bool
	wide         bool
	perFile      bool
	perWorld     bool
	parameters   storedParameters
	onlySelects  bool // there is no CONDITION, but --select
	warmUp       time.Duration
	measures     *queryMeasures // nil without --measure and --per-robot

	// These belong to the run that is being searched.
	number   int
	current  runs.Run
	from, to replay.Point
	worlds   *worldTimes
	scenario *scenario.Scenario
	query    *query.Query

	out         *queryOutput
	clips       *queryClips // nil without --clips
	faults      faults
	summaryRows []summaryRow
	episodeRows []episodeRow
	plotted     []plottedRun
	broken      bool // a rule did not pass

	hasRuleHeader bool // the CSV of rules has begun
}

// label returns the name of the run's file, if there are several runs.
func (q *querier) label() string {
	if q.apart && q.several {
		return q.current.Name()
	}
	return ""
}

// fileOf returns the name of the file with a robot's reading, if there are several files.
func (q *querier) fileOf(robot string, time float64) string {
	if q.several {
		return q.current.FileOf(robot, time)
	}
	return ""
}

// momentOf returns the moment, in s, that a flag names of a run that begins at
// first; nil if it was not given.
func momentOf(p replay.Point, first float64) *float64 {
	if !p.Set {
		return nil
	}
	if !p.Absolute {
		p.Seconds += first
	}
	return &p.Seconds
}

func (q *querier) run(ctx context.Context, files []string) error {
	all, err := q.open(ctx, files)
	if err != nil {
		return err
	}
	q.several = len(q.files) > 1 || q.perFile
	if q.perWorld || q.measures != nil {
		q.readParameters()
	}
	ranged, err := q.resolveRanges(ctx, all)
	if err != nil {
		return err
	}
	q.noteGrouping(all)
	q.apart = len(ranged) > 1 || q.perFile || q.hasTrials
	for i, r := range ranged {
		q.number = i
		q.enter(r)
		if err := q.search(ctx); err != nil && q.apart {
			return fmt.Errorf("%s: %w", q.title(), err)
		} else if err != nil {
			return err
		}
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

// search searches the current run.
func (q *querier) search(ctx context.Context) error {
	if robot := q.current.MovedRobot(); robot != "" && q.perWorld {
		return cmdutil.Usagef("robot %q is in different worlds in these files; add --per-file, or rename it with NAME=FILE", robot)
	}
	first, err := q.begin(ctx)
	if err != nil {
		return err
	}
	q.worlds = newWorldTimes(q.current, first)
	if err := q.compile(ctx); err != nil {
		return err
	}
	drawn, err := q.drawing()
	if err != nil {
		return err
	}
	var found episodes
	states := &ruleStates{rules: q.scenario.Config.Rules, limits: map[string]*limiting.Robot{}}
	damaged := false
	report := func(p *problem.Problem) {
		damaged = damaged || recording.IsDamage(p)
		if !q.current.RepeatsFiles {
			q.faults.add(q.env, p)
		}
	}
	for _, p := range search.Incomplete(q.current.Sources) {
		report(p)
		damaged = true
	}
	c := search.Config{Sources: q.current.Sources, Query: q.query, Problem: report, Format: q.out.format, Write: q.out.write}
	c.OnlyQuery = drawn == nil && q.measures == nil
	if drawn != nil {
		c.Sink = drawn.Sink
	} else if q.episodes {
		c.Sink = found.sink
	} else if q.judges && len(states.rules) > 0 {
		c.Sink = states.sink
	}
	if err := q.beginClips(&c); err != nil {
		return err
	}
	if q.measures != nil {
		q.measures.motions = reportedMotions{}
		c.Sink = q.measures.motions.follow(q.current, c.Sink)
	}
	s, err := search.New(c)
	if err != nil {
		return err
	}
	done := q.env.Progress("reading", !q.out.lines(), func(took time.Duration) string {
		read, all := s.Consumed()
		return cmdutil.BytesText(read, all, took)
	})
	result, err := s.Run(ctx)
	done()
	q.endClips()
	err = errors.Join(err, q.out.end())
	q.faults.end(q.env)
	if q.faults = (faults{}); err != nil {
		return err
	}
	if err := q.worlds.check(ctx, q.from, result.Last); err != nil {
		return err
	}
	if err := q.checkWarmUp(result.Last); err != nil {
		return err
	}
	states.cutToRange(result.Verdict.Robots, q.query)
	parts := q.judgedParts(s, result)
	if damaged && q.judges {
		if err := q.applyDamage(result, parts); err != nil {
			return err
		}
	}
	if !q.allowDamaged {
		refuseLosses(result, parts)
	}
	q.tell(result)
	if err := q.answerable(ctx, result); err != nil {
		return err
	}
	q.out.written += result.Notifications
	q.addSummary(result)
	q.addEpisodes(found.all)
	if drawn != nil {
		q.addPlot(drawn, result)
	}
	switch {
	case !q.judges:
		return nil
	case q.measures != nil:
		err = q.addMeasured(ctx, result, parts, states)
	default:
		err = q.printVerdicts(ctx, parts, states)
	}
	return cmp.Or(err, q.warnOfLeadIns(ctx, result.Verdict.Rules), q.warnOfUnusedRules(result))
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

// compile compiles the conditions, and says how to print what is found.
func (q *querier) compile(ctx context.Context) (err error) {
	rules, err := q.rules()
	if err != nil {
		return err
	}
	m := q.scenario.Matching()
	c := query.Config{
		Subscriptions: q.asked, Rules: rules, MinCoverage: q.minCoverage, Coverage: true, Annotate: q.scenario.Annotate,
		Zones: m.Zones, ConditionLength: m.ConditionLength, HistoryMemory: m.HistoryMemory, Proximity: m.Proximity,
		Spans: q.summary || q.episodes || q.plot != "", ExcusesMissing: q.allowDamaged && q.minCoverage == nil,
	}
	c.From, c.RelativeFrom = splitPoint(q.from)
	c.To, c.RelativeTo = splitPoint(q.to)
	c.WorldStart = func(world string) float64 { return q.worlds.start(ctx, world) }
	if q.plot != "" {
		c.Also = []view.Kind{view.KindPosition, view.KindLaser}
	}
	if q.measures != nil {
		c.Measures = q.measures.compiled(q.robots)
		c.MeasureFrom = q.measureFrom(ctx)
	}
	kind := printNothing
	switch {
	case q.judges || q.summary || q.episodes:
	case q.csv:
		kind = printCSV
	case q.json:
		kind = printJSON
	case q.plot == "":
		kind = printLines
	}
	c.Bare = kind == printNothing || kind == printCSV
	if q.query, err = query.New(c); err != nil {
		return q.wrong(err)
	}
	if err := q.checkTopics(ctx); err != nil {
		return err
	}
	if q.onlySelects { // only now, so that errors show the user's own text
		c.Subscriptions = q.selectedReadings()
		if q.query, err = query.New(c); err != nil {
			return q.wrong(err)
		}
	}
	if q.number == 0 {
		q.out = &queryOutput{env: q.env, kind: kind, several: len(q.asked) > 1, columns: q.names, isWide: q.wide}
		warnings := q.query.RuleWarnings()
		for i := range q.asked {
			warnings = append(warnings, q.query.Warnings(i)...)
		}
		for _, warning := range warnings {
			fmt.Fprintf(q.env.Stderr, "warning: %s\n", warning)
		}
	}
	if kind == printCSV && len(q.names) == 0 {
		if err := q.selectAll(&c, q.out); err != nil {
			return err
		}
	}
	if q.out.file = q.label(); q.number > 0 {
		return nil
	}
	return q.out.begin()
}

// wrong shows where a condition is wrong.
func (q *querier) wrong(err error) error {
	if bad, ok := errors.AsType[*judge.Problem](err); ok {
		return cmdresults.WrongRule(bad)
	}
	var problem *query.Problem
	if !errors.As(err, &problem) {
		return err
	}
	s := q.asked[problem.Index]
	err = cmdclient.ExplainCondition(s, cmdclient.ClientError(problem))
	if len(q.asked) > 1 {
		return cmdutil.Usagef("%s: %v", s.ID, err)
	}
	return err
}
