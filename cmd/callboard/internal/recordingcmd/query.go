package recordingcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/bridge/search"
	"callboard/cmd/callboard/internal/cmdclient"
	"callboard/cmd/callboard/internal/cmdconfig"
	"callboard/cmd/callboard/internal/cmdresults"
	"callboard/cmd/callboard/internal/cmdutil"
	"callboard/cmd/callboard/internal/runs"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/player/problem"
	"callboard/player/replay"
	"callboard/player/run"
	"callboard/subscribe/protocol"
	"callboard/subscribe/query"
	"callboard/subscribe/view"

	"github.com/urfave/cli/v2"
)

// queryID is the id of the condition that has no other.
const queryID = "query"

// Query returns the query command.
func Query(env *cmdutil.Env) cmdutil.Command {
	minInterval, hold, from, to, coverage := cmdutil.Seconds(), cmdutil.Seconds(), cmdutil.Point(), cmdutil.Point(), cmdresults.Fraction()
	warmUp := cmdutil.Seconds()
	return cmdutil.Command{
		Name: "query", Summary: "search recordings with a condition", Args: "FILE… CONDITION",
		About: `Evaluates a condition over recordings (Player, CARMEN, ROS bag or MCAP) and prints
the notifications that watch would have printed live with the same options. Results
are in recording order, regardless of the number of CPUs. Problems in a file are
reported on stderr, and the search continues.

Multiple files are merged by timestamp. If two cover the same time of one robot, each
is searched by itself, and results name the file; --per-file does that for any files.
NAME=FILE renames the robot in a file, or adds the prefix NAME- if the file has several
robots. Data before --from is still read.

Without --select, --csv prints the latest values of each interface in the condition.
--summary reports how often and how long the condition was true. --episodes lists each
interval in which it was, with the range of each --select. --plot draws a timeline
of matches, the selected values and the robots' paths.

--never, --eventually and the [[rule]] tables of --config take the place of CONDITION.
The command then prints the outcome of each rule and when each limit would have acted,
and exits with status 1 unless all pass. With a CONDITION, rules are not evaluated.

--measure and --per-robot also take the place of CONDITION, and print what run does:
one row for each run, or for each run and robot.

Run callboard help conditions for the condition language.`,
		Examples: []string{
			"callboard query run.log 'laser.min < 0.5'",
			"callboard query run.log 'laser.min < 0.5' --trigger rising --for 0.3 --summary",
			"callboard query monday.log tuesday.mcap 'position.stall' --robot 'r*' --json",
			"callboard query run.log 'sonar.min < 1' --select x=position.x --select y=position.y --csv",
			"callboard query run.log 'laser.min < 0.5' --condition 'fast=position.speed > 0.3' --plot run.png",
			"callboard query run.log 'laser.min < 0.5' --select laser.min --episodes",
			"callboard query run.log --never 'position.speed > 2'",
			"callboard query run.log --measure speed=position.speed --per-robot",
			"callboard query trial-*.bag --measure speed=position.speed --per-file --warm-up 5",
			"callboard query run.mcap --config rules.toml --clips",
		},
		Flags: slices.Concat([]cli.Flag{
			cmdutil.Repeated("condition", "additional condition, `TEXT` or NAME=TEXT (repeatable)"),
			cmdutil.Repeated("never", "fail if `CONDITION` holds for any robot (repeatable)"),
			cmdutil.Repeated("eventually", "fail unless `CONDITION` has held for each robot by the end (repeatable)"),
			cmdresults.MinCoverageFlag(coverage),
			cmdutil.Repeated("measure", "report min, mean, max and last of `NAME=EXPR` (repeatable)"),
			&cli.BoolFlag{Name: "per-robot", Usage: "print each robot's distance, collisions, measures and --eventually times"},
			cmdresults.WarmUpFlag(warmUp),
			&cli.BoolFlag{Name: "per-file", Usage: "treat each recording as a run of its own, instead of merging them"},
			&cli.BoolFlag{Name: "allow-damaged", Usage: "let rules pass on a recording that lacks over 1 %, or an unknown amount"},
		}, cmdclient.OptionFlags(minInterval, hold), []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "accepted for compatibility with watch (all or latest); has no effect"},
			&cli.GenericFlag{Name: "from", Value: from, Usage: "start at this `TIME` into the recording, or at timestamp @T"},
			&cli.GenericFlag{Name: "to", Value: to, Usage: "stop at this `TIME` into the recording, or at timestamp @T"},
			&cli.BoolFlag{Name: "json", Usage: "print the notify objects of the protocol; with --summary, --episodes\nor rules, one JSON object per line"},
			&cli.BoolFlag{Name: "csv", Usage: "print CSV with a header row"},
			&cli.BoolFlag{Name: "summary", Usage: "print how often and how long each condition was true, by robot"},
			&cli.BoolFlag{Name: "no-total", Usage: "leave the row for all robots, *, out of --summary"},
			&cli.BoolFlag{Name: "episodes", Usage: "print each interval in which a condition was true, by robot"},
			&cli.BoolFlag{Name: "clips", Usage: "write the clips of the rules in --config that have record"},
			&cli.StringFlag{Name: "plot", Usage: "write a plot to `FILE.png` or FILE.svg"},
			&cli.StringFlag{Name: "world", Usage: "world or ROS map `FILE`, or bundled world, to draw the paths in, and for the start\nposes of robots whose recording has only odometry (default the recorded world, or the scans)"},
			cmdutil.Repeated("config", "configuration `FILE` with rules, zones, limits, [proximity] and robot settings (repeatable)"),
			cmdconfig.MsgPathFlag(),
		}),
		Run: func(ctx context.Context, c *cli.Context) error {
			args := c.Args().Slice()
			judges := c.IsSet("never") || c.IsSet("eventually") || len(cmdconfig.ConfigFiles(c)) > 0 && endsWithFile(args)
			measures := c.IsSet("measure") || c.Bool("per-robot")
			if err := filesAndCondition(args); err != nil && !judges && !measures {
				return err
			}
			q := &querier{
				env: env, json: c.Bool("json"), csv: c.Bool("csv"), summary: c.Bool("summary"), episodes: c.Bool("episodes"), plot: c.String("plot"),
				inputs: scenario.Inputs{ConfigFiles: cmdconfig.ConfigFiles(c), World: c.String("world"), OtherRobots: true},
				from:   from.Value, to: to.Value, minCoverage: coverage.Value, robots: cmdutil.TextsOf(c, "robot"), devices: cmdutil.TextsOf(c, "device"),
			}
			for _, flag := range []string{"summary", "plot", "trigger", "min-interval"} {
				if q.episodes && c.IsSet(flag) {
					return cmdutil.Usagef("--%s cannot be combined with --episodes", flag)
				}
			}
			if cmdutil.Quick && q.plot != "" {
				return fmt.Errorf("--plot is %w", cmdutil.ErrLeftOut)
			}
			if coverage.Given && !judges {
				return cmdutil.Usagef("--min-coverage needs a rule, such as --never CONDITION")
			}
			q.noTotal = c.Bool("no-total")
			if q.noTotal && !q.summary {
				return cmdutil.Usagef("--no-total needs --summary")
			}
			if measures {
				if err := q.askMeasures(c); err != nil {
					return err
				}
			}
			if warmUp.Given && !c.IsSet("measure") {
				return cmdresults.ErrWarmUpWithoutMeasure()
			}
			q.warmUp = warmUp.Value
			q.perFile = c.Bool("per-file")
			if q.perFile && q.plot != "" {
				return cmdutil.Usagef("--per-file cannot be combined with --plot, which draws one run")
			}
			q.allowDamaged = c.Bool("allow-damaged")
			if q.allowDamaged && !judges {
				return cmdutil.Usagef("--allow-damaged needs a rule, such as --never CONDITION")
			}
			if c.Bool("clips") {
				if !judges || len(cmdconfig.ConfigFiles(c)) == 0 {
					return cmdutil.Usagef("--clips needs the rules of --config, and no CONDITION")
				}
				if measures {
					return cmdutil.Usagef("--clips cannot be combined with --measure or --per-robot")
				}
				q.clips = &queryClips{}
			}
			if q.json && q.csv {
				return cmdutil.Usagef("--json and --csv cannot be combined")
			}
			var err error
			q.judges = judges || measures
			if q.judges {
				err = q.askRules(c, hold.Value)
			} else {
				err = q.ask(c, args[len(args)-1], minInterval, hold)
				args = args[:len(args)-1]
			}
			if err != nil {
				return err
			}
			if q.bags, err = cmdconfig.ReadBagSettings(env, c); err != nil {
				return err
			}
			defer q.close()
			return q.run(ctx, args)
		},
	}
}

// querier is a query that is carried out.
type querier struct {
	env                          *cmdutil.Env
	json, csv, summary, episodes bool
	plot                         string
	inputs                       scenario.Inputs // without the recordings
	bags                         cmdconfig.BagSettings
	from, to                     replay.Point
	robots, devices              []string // patterns

	judges      bool // rules or measures take the place of conditions
	flagRules   []query.Rule
	misfit      error // why the flags do not fit the rules of --config, if it has any
	minCoverage float64
	asked       []protocol.Subscription
	names       []string // that are selected, in order
	files       []scenario.Recording
	several     bool // results name their file
	apart       bool // the files are separate runs

	allowDamaged bool
	noTotal      bool
	perFile      bool
	warmUp       time.Duration
	measures     *queryMeasures // nil without --measure and --per-robot

	// These belong to the run that is being searched.
	number   int
	current  runs.Run
	worlds   *worldTimes
	scenario *scenario.Scenario
	query    *query.Query

	out         *queryOutput
	clips       *queryClips // nil without --clips
	faults      faults
	summaryRows []summaryRow
	episodeRows []episodeRow
	broken      bool // a rule did not pass
}

// label returns the name of the run's file, if there are several runs.
func (q *querier) label() string {
	if q.apart {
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

// ask makes the subscriptions of the flags.
func (q *querier) ask(c *cli.Context, condition string, minInterval, hold *cmdutil.FlagValue[time.Duration]) error {
	for i, text := range append([]string{condition}, cmdutil.TextsOf(c, "condition")...) {
		id := queryID
		if i > 0 {
			id = fmt.Sprintf("%s-%d", queryID, i+1)
			if name, named := cmdclient.Selection(text); named != "" && name != strings.TrimSpace(text) {
				id, text = name, named
			}
		}
		sub, err := cmdclient.Subscription(c, text, minInterval.Value, hold.Value)
		if err != nil {
			return err
		}
		sub.ID = id
		if slices.ContainsFunc(q.asked, func(o protocol.Subscription) bool { return o.ID == id }) {
			return cmdutil.Usagef("two conditions are named %q, expected different names", id)
		}
		q.asked = append(q.asked, sub)
	}
	for _, text := range cmdutil.TextsOf(c, "select") {
		name, _ := cmdclient.Selection(text)
		q.names = append(q.names, name)
	}
	return nil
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
	q.apart = len(all) > 1 || q.perFile
	if q.apart && q.plot != "" {
		return cmdutil.Usagef("--plot draws one run, and these files cover the same time of a robot; rename the robots with NAME=FILE")
	} else if q.apart && !q.perFile {
		fmt.Fprintf(q.env.Stderr, "callboard query: the files cover the same time of a robot, so they are searched as %d separate runs\n", len(all))
	}
	if pooled := len(all[0].Recordings()); pooled > 1 && q.measures != nil {
		q.env.Say(q.env.Stderr, "callboard query: the %d recordings are pooled as one run; add --per-file to measure each by itself", pooled)
	}
	for q.number, q.current = range all {
		if err := q.search(ctx); err != nil && q.apart {
			return fmt.Errorf("%s: %w", q.label(), err)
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
	return cmp.Or(err, q.topicMisfit())
}

// search searches the current run.
func (q *querier) search(ctx context.Context) error {
	first, err := q.begin(ctx)
	if err != nil {
		return err
	}
	q.worlds = &worldTimes{sources: q.current.Sources, first: first}
	if err := q.compile(ctx); err != nil {
		return err
	}
	drawn, err := q.drawing()
	if err != nil {
		return err
	}
	var found episodes
	states := &ruleStates{rules: q.scenario.Config.Rules}
	damaged := false
	report := func(p *problem.Problem) {
		damaged = damaged || run.IsDamage(p)
		q.faults.add(q.env, p)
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
		c.Sink = q.measures.motions.follow(c.Sink)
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
	if err := q.worlds.check(q.from, result.Last); err != nil {
		return err
	}
	if hint := timestampHint("to", q.to, worldSpan{first, result.Last}); hint != "" && first+q.to.Seconds > result.Last+1 {
		q.env.Say(q.env.Stderr, "callboard query: warning: --to is past the end of the recording%s", hint)
	}
	if err := q.checkWarmUp(result.Last); err != nil {
		return err
	}
	if damaged && q.judges {
		endProgress := q.env.Progress("measuring", true, func(time.Duration) string { return "the damage" })
		err := result.ApplyDamage(q.current.Sources, q.allowDamaged, q.minCoverage)
		endProgress()
		if err != nil {
			return err
		}
	}
	q.tell(result)
	if err := q.answerable(ctx, result); err != nil {
		return err
	}
	q.out.written += result.Notifications
	q.addSummary(result)
	q.addEpisodes(found.all)
	if drawn != nil {
		return drawn.Save(q.plot, result.First, result.Last)
	} else if q.measures != nil {
		return q.addMeasured(ctx, result, states)
	} else if q.judges {
		return q.verdicts(ctx, result, states)
	}
	return nil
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
		Spans: q.summary || q.episodes || q.plot != "",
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
	if q.number == 0 {
		q.out = &queryOutput{env: q.env, kind: kind, several: len(q.asked) > 1, columns: q.names}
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

// selectAll selects what a table has when nothing is chosen: all single values
// of what the conditions name. Of a condition that names nothing, the reading.
func (q *querier) selectAll(c *query.Config, out *queryOutput) error {
	out.columns = nil
	for _, k := range q.query.Kinds() {
		out.columns = append(out.columns, scalars(k)...)
	}
	out.columns = append(out.columns, q.query.TopicFields()...)
	if len(out.columns) == 0 {
		c.Bare, out.readings = false, true
	}
	selected := map[string]string{}
	for _, name := range out.columns {
		selected[name] = name
	}
	c.Subscriptions = slices.Clone(q.asked)
	for i := range c.Subscriptions {
		if len(selected) > 0 {
			c.Subscriptions[i].Select = selected
		}
	}
	var err error
	if q.query, err = query.New(*c); err != nil {
		return q.wrong(err)
	}
	return nil
}

// wrong shows where a condition is wrong.
func (q *querier) wrong(err error) error {
	if bad, ok := errors.AsType[*query.RuleProblem](err); ok {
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
