package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/search"
	"callboard/cmd/callboard/internal/check"
	"callboard/cmd/callboard/internal/rules"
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

func (p *program) query() command {
	minInterval, hold, from, to := seconds(), seconds(), point(), point()
	return command{
		name: "query", summary: "search recordings with a condition", args: "FILE… CONDITION",
		about: `Evaluates a condition over recordings (Player, CARMEN, ROS bag or MCAP) and prints
the notifications that watch would have printed live with the same options. Results
are in recording order, regardless of the number of CPUs. Problems in a file are
reported on stderr, and the search continues.

Multiple files are merged by timestamp. NAME=FILE renames the robot in a file, or
adds the prefix NAME- if the file has several robots. Data before --from is still read.

Without --select, --csv prints the latest values of each interface in the condition.
--summary reports how often and how long the condition was true. --plot draws a
timeline of matches, the selected values and the robots' paths.

--never and --eventually take the place of CONDITION. The command then prints the
outcome of each rule, and exits with status 1 unless all pass.

Run callboard help conditions for the condition language.`,
		examples: []string{
			"callboard query run.log 'laser.min < 0.5'",
			"callboard query run.log 'laser.min < 0.5' --trigger rising --for 0.3 --summary",
			"callboard query monday.log tuesday.mcap 'position.stall' --robot 'r*' --json",
			"callboard query run.log 'sonar.min < 1' --select x=position.x --select y=position.y --csv",
			"callboard query run.log 'laser.min < 0.5' --condition 'fast=position.speed > 0.3' --plot run.png",
			"callboard query run.log --never 'position.speed > 2'",
		},
		flags: slices.Concat([]cli.Flag{
			repeated("condition", "additional condition, `TEXT` or NAME=TEXT (repeatable)"),
			repeated("never", "fail if `CONDITION` holds for any robot (repeatable)"),
			repeated("eventually", "fail unless `CONDITION` has held for each robot by the end (repeatable)"),
		}, optionFlags(minInterval, hold), []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "accepted for compatibility with watch (all or latest); has no effect"},
			&cli.GenericFlag{Name: "from", Value: from, Usage: "start at this `TIME` into the recording, or at timestamp @T"},
			&cli.GenericFlag{Name: "to", Value: to, Usage: "stop at this `TIME` into the recording, or at timestamp @T"},
			&cli.BoolFlag{Name: "json", Usage: "print the notify objects of the protocol; with --summary one JSON object per line"},
			&cli.BoolFlag{Name: "csv", Usage: "print CSV with a header row"},
			&cli.BoolFlag{Name: "summary", Usage: "print how often and how long each condition was true, by robot"},
			&cli.StringFlag{Name: "plot", Usage: "write a plot to `FILE.png` or FILE.svg"},
			&cli.StringFlag{Name: "world", Usage: "world or ROS map `FILE`, or bundled world, to draw the paths in, and for the start\nposes of robots whose recording has only odometry (default the recorded world, or the scans)"},
			&cli.StringFlag{Name: "config", Usage: "configuration `FILE` with zones, limits, [proximity] and robot settings"},
		}),
		run: func(ctx context.Context, c *cli.Context) error {
			args := c.Args().Slice()
			required := rules.New(textsOf(c, "never"), textsOf(c, "eventually"))
			if err := filesAndCondition(args); err != nil && required == nil {
				return err
			}
			q := &querier{p: p, rules: required, json: c.Bool("json"), csv: c.Bool("csv"), summary: c.Bool("summary"), plot: c.String("plot"), world: c.String("world"), from: from.v, to: to.v}
			if quick && q.plot != "" {
				return fmt.Errorf("--plot is %w", errLeftOut)
			}
			if q.json && q.csv {
				return usagef("--json and --csv cannot be combined")
			}
			var err error
			if required != nil {
				err = q.askRules(c, hold.v)
			} else {
				err = q.ask(c, args[len(args)-1], minInterval, hold)
				args = args[:len(args)-1]
			}
			if err != nil {
				return err
			}
			if err := q.settings(c.String("config")); err != nil {
				return err
			}
			defer q.close()
			return q.run(ctx, args)
		},
	}
}

// filesAndCondition returns what is missing in the arguments of a query.
func filesAndCondition(args []string) error {
	if len(args) == 0 {
		return usagef("FILE… CONDITION missing")
	}
	last := args[len(args)-1]
	if _, err := os.Stat(last); err == nil {
		return usagef("CONDITION missing after %s, as in callboard query %s 'laser.min < 0.5'", last, last)
	}
	if len(args) == 1 {
		return usagef("FILE missing before the condition %q", last)
	}
	return nil
}

// querier is a query that is carried out.
type querier struct {
	p                  *program
	json, csv, summary bool
	plot, world        string
	from, to           replay.Point

	rules      []rules.Rule
	settingsOf *config.Config
	robots     *recordedRobots
	asked      []protocol.Subscription
	names      []string // that are selected, in order
	sources    []search.Source
	query      *query.Query
	faults     faults
}

// ask makes the subscriptions of the flags.
func (q *querier) ask(c *cli.Context, condition string, minInterval, hold *flagValue[time.Duration]) error {
	for i, text := range append([]string{condition}, textsOf(c, "condition")...) {
		id := queryID
		if i > 0 {
			id = fmt.Sprintf("%s-%d", queryID, i+1)
			if name, named := selection(text); named != "" && name != strings.TrimSpace(text) {
				id, text = name, named
			}
		}
		sub, err := subscription(c, text, minInterval.v, hold.v)
		if err != nil {
			return err
		}
		sub.ID = id
		if slices.ContainsFunc(q.asked, func(o protocol.Subscription) bool { return o.ID == id }) {
			return usagef("two conditions are named %q, expected different names", id)
		}
		q.asked = append(q.asked, sub)
	}
	for _, text := range textsOf(c, "select") {
		name, _ := selection(text)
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

// settings takes zones, limits and robots of a configuration.
func (q *querier) settings(file string) (err error) {
	settings, problems := config.Load(file, nil)
	if err := problems.Err(); err != nil && file != "" {
		return &problemsError{lines: problems.Lines(false)}
	}
	q.settingsOf = settings
	q.robots, err = newRecordedRobots(settings, q.world)
	return err
}

func (q *querier) run(ctx context.Context, files []string) error {
	if err := q.open(ctx, files); err != nil {
		return err
	}
	first, err := q.begin(ctx)
	if err != nil {
		return err
	}
	out, err := q.compile(first)
	if err != nil {
		return err
	}
	drawn, err := q.drawing()
	if err != nil {
		return err
	}
	c := search.Config{Sources: q.sources, Query: q.query, Problem: func(p *problem.Problem) { q.faults.add(q.p, p) }, Format: out.format, Write: out.write}
	if drawn != nil {
		c.Sink = drawn.Sink
	}
	s, err := search.New(c)
	if err != nil {
		return err
	}
	done := q.p.progress("reading", !out.lines(), func(took time.Duration) string {
		read, all := s.Consumed()
		return bytesText(read, all, took)
	})
	result, err := s.Run(ctx)
	done()
	err = errors.Join(err, out.end())
	q.faults.end(q.p)
	if err != nil {
		return err
	}
	if from := momentOf(q.from, first); from != nil && *from > result.Last {
		return fmt.Errorf("--from is past the end of the recording, which lasts %.3f s", result.Last-first)
	}
	q.tell(result)
	if err := q.answerable(ctx, result); err != nil {
		return err
	}
	if q.rules != nil {
		return q.verdicts(result, momentOf(q.to, first))
	}
	if q.summary {
		if err := q.summarise(result); err != nil {
			return err
		}
	}
	if drawn != nil {
		return drawn.Save(q.plot, result.First, result.Last)
	}
	return nil
}

// open opens the files.
func (q *querier) open(ctx context.Context, files []string) error {
	for _, arg := range files {
		name, path := namedFile(arg)
		f, err := run.Open(path)
		if err != nil {
			return fileError(path, err)
		}
		f.Until(ctx)
		if name == "" && q.has(path) {
			f.Close()
			return usagef("%s is given twice: its readings would count twice; use NAME=FILE to load it as another robot", path)
		}
		source := search.Source{File: f}
		q.sources = append(q.sources, source)
		q.robots.add(f)
		if name == "" {
			continue
		}
		survey, err := q.p.survey(ctx, f)
		if err != nil {
			return err
		}
		several := len(survey.Robots) > 1
		q.sources[len(q.sources)-1].Name = func(robot string) string {
			if several {
				return name + "-" + robot
			}
			return name
		}
		q.robots.rename(survey.Robots, q.sources[len(q.sources)-1].Name)
	}
	return nil
}

// has reports whether a file is open already under the robots' own names.
func (q *querier) has(path string) bool {
	info, err := os.Stat(path)
	return err == nil && slices.ContainsFunc(q.sources, func(s search.Source) bool {
		other, err := os.Stat(s.File.Name())
		return err == nil && s.Name == nil && os.SameFile(info, other)
	})
}

func (q *querier) close() {
	for _, s := range q.sources {
		s.File.Close()
	}
}

// begin finds the time of the first message.
func (q *querier) begin(ctx context.Context) (first float64, err error) {
	for i, s := range q.sources {
		t, found, err := search.First(ctx, s.File)
		switch {
		case err != nil:
			return 0, err
		case !found:
			survey, err := q.p.survey(ctx, s.File)
			if err != nil {
				return 0, err
			}
			return 0, check.NoMessages(s.File, survey)
		case i == 0 || t < first:
			first = t
		}
	}
	return first, nil
}

// compile compiles the conditions, and says how to print what is found.
func (q *querier) compile(first float64) (*queryOutput, error) {
	c := query.Config{
		Subscriptions: q.asked, Zones: q.settingsOf.Zones, ConditionLength: q.settingsOf.Limits.ConditionLength,
		HistoryMemory: q.settingsOf.Limits.History(),
		From:          momentOf(q.from, first), To: momentOf(q.to, first), Spans: q.summary || q.plot != "", Annotate: q.robots.annotate,
		Proximity: q.settingsOf.Proximity.Stage(),
	}
	if q.plot != "" {
		c.Also = []view.Kind{view.KindPosition, view.KindLaser}
	}
	out := &queryOutput{p: q.p, several: len(q.asked) > 1}
	switch {
	case q.rules != nil:
		c.Bare = true
	case q.csv && !q.summary:
		out.kind = printCSV
		c.Bare = true
	case q.json && !q.summary:
		out.kind = printJSON
	case q.summary || q.plot != "":
		c.Bare = true
	default:
		out.kind = printLines
	}
	var err error
	if q.query, err = query.New(c); err != nil {
		return nil, q.wrong(err)
	}
	for i := range len(c.Subscriptions) - len(q.rules) { // the rules' probes would repeat the warnings
		for _, warning := range q.query.Warnings(i) {
			fmt.Fprintf(q.p.stderr, "warning: %s\n", warning)
		}
	}
	if out.kind == printCSV {
		if len(q.names) == 0 {
			if err := q.selectAll(&c, out); err != nil {
				return nil, err
			}
		}
		out.columns = q.names
	}
	return out, out.begin()
}

// selectAll selects what a table has when nothing is chosen: all single values
// of what the conditions name. Of a condition that names nothing, the reading.
func (q *querier) selectAll(c *query.Config, out *queryOutput) error {
	for _, k := range q.query.Kinds() {
		q.names = append(q.names, scalars(k)...)
	}
	if len(q.names) == 0 {
		c.Bare, out.readings = false, true
	}
	selected := map[string]string{}
	for _, name := range q.names {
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
	var problem *query.Problem
	if !errors.As(err, &problem) {
		return err
	}
	s := q.asked[problem.Index]
	err = explainCondition(s, clientError(problem))
	if len(q.asked) > 1 {
		return usagef("%s: %v", s.ID, err)
	}
	return err
}
