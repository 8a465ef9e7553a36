package recordingcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/commands/cmdclient"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/subscribe/protocol"

	"github.com/urfave/cli/v2"
)

// queryID is the id of the condition that has no other.
const queryID = "query"

// Query returns the query command.
func Query(env *cmdutil.Env) cmdutil.Command {
	minInterval, hold, from, to, coverage := cmdutil.Seconds(), cmdutil.Seconds(), timepoint.Flag(), timepoint.Flag(), cmdresults.Fraction()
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
robots. Each trial, from a reset or a restart of Stage, has its own verdicts and rows.
--from and --to only limit what is reported.

Without --select, --csv prints the latest values of each interface in the condition.
With --select, CONDITION is optional: each reading of the selected interfaces matches.
--summary reports how often and how long the condition was true. --episodes lists each
interval in which it was, with the range of each --select. --plot draws a timeline
of matches, the selected values and the robots' paths; with --per-file, each trial
from its own start.

--never, --eventually and the [[rule]] tables of --config take the place of CONDITION.
The command then prints the outcome of each rule and when each limit would have acted,
and exits with status 1 unless all pass. With a CONDITION, rules are not evaluated.

--measure and --per-robot also take the place of CONDITION, and print what run does:
one row for each run, or for each run and robot. --per-world divides a run's row and
verdicts by world. With --summary, the rows or verdicts of all trials become a pass rate
and means, with confidence intervals, which --plot draws. A run that ended in an error
or a timeout is an error here too.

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
			"callboard query run.mcap --never position.stall --per-world",
			"callboard query run.log --select position.x --csv",
			"callboard query run.log --select laser.ranges --csv --wide",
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
			&cli.BoolFlag{Name: "per-world", Usage: "give each world, such as an instance of Stage, its own row and verdict"},
			&cli.BoolFlag{Name: "allow-damaged", Usage: "let rules pass on a recording that lacks a robot or messages, or is partly unreadable"},
		}, cmdclient.OptionFlags(minInterval, hold), []cli.Flag{
			&cli.StringFlag{Name: "keep", Usage: "accepted for compatibility with watch (all or latest); has no effect"},
			&cli.GenericFlag{Name: "from", Value: from, Usage: "start at `TIME`: " + timepoint.Usage},
			&cli.GenericFlag{Name: "to", Value: to, Usage: "stop at `TIME`, which is read as for --from"},
			&cli.BoolFlag{Name: "json", Usage: "print the notify objects of the protocol; with --summary, --episodes\nor rules, one JSON object per line"},
			&cli.BoolFlag{Name: "csv", Usage: "print CSV with a header row"},
			cmdclient.WideFlag(),
			&cli.BoolFlag{Name: "summary", Usage: "print how often and how long each condition was true, by robot"},
			&cli.BoolFlag{Name: "no-total", Usage: "leave the row for all robots, *, out of --summary"},
			&cli.BoolFlag{Name: "episodes", Usage: "print each interval in which a condition was true, by robot"},
			&cli.BoolFlag{Name: "clips", Usage: "write the clips of the rules in --config that have record"},
			&cli.StringFlag{Name: "plot", Usage: "write a plot to `FILE.png` or FILE.svg"},
			&cli.StringFlag{Name: "world", Usage: "world, .cfg or ROS map `FILE`, or bundled world, to draw the paths in, and for the start\nposes of robots whose recording has only odometry (default the recorded world, or the scans)"},
			cmdutil.Repeated("config", "configuration `FILE` with rules, zones, limits, [proximity] and robot settings (repeatable)"),
			cmdconfig.MsgPathFlag(),
		}),
		Run: func(ctx context.Context, c *cli.Context) error {
			args := c.Args().Slice()
			hasRuleFlags := c.IsSet("never") || c.IsSet("eventually")
			hasMeasureFlags := c.IsSet("measure") || c.Bool("per-robot")
			onlySelects := c.IsSet("select") && !hasRuleFlags && !hasMeasureFlags && lastIsFile(args)
			judges := hasRuleFlags || len(cmdconfig.ConfigFiles(c)) > 0 && endsWithFile(args) && !onlySelects
			measures := hasMeasureFlags || judges && c.Bool("summary")
			if err := filesAndCondition(args); err != nil && !judges && !measures && !onlySelects {
				return err
			}
			q := &querier{
				env: env, json: c.Bool("json"), csv: c.Bool("csv"), summary: c.Bool("summary"), episodes: c.Bool("episodes"), plot: c.String("plot"),
				inputs:    scenario.Inputs{ConfigFiles: cmdconfig.ConfigFiles(c), World: c.String("world"), OtherRobots: true},
				askedFrom: timepoint.Bound{Flag: "from", Value: from.Value}, askedTo: timepoint.Bound{Flag: "to", Value: to.Value},
				minCoverage: cmdresults.MinCoverage(coverage), robots: cmdutil.TextsOf(c, "robot"), devices: cmdutil.TextsOf(c, "device"),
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
				q.summary = false // the measures have their own summary and plot
				q.plot = ""
			}
			if warmUp.Given && !c.IsSet("measure") {
				return cmdresults.ErrWarmUpWithoutMeasure()
			}
			q.warmUp = warmUp.Value
			q.perFile = c.Bool("per-file")
			q.perWorld = c.Bool("per-world")
			if q.perWorld && !judges && !measures {
				return cmdutil.Usagef("--per-world needs a rule or a measure, such as --never CONDITION or --measure NAME=EXPR")
			}
			q.allowDamaged = c.Bool("allow-damaged")
			if q.allowDamaged && !judges {
				return cmdutil.Usagef("--allow-damaged needs a rule, such as --never CONDITION")
			}
			if c.Bool("clips") {
				if !judges || len(cmdconfig.ConfigFiles(c)) == 0 {
					return cmdutil.Usagef("--clips needs the rules of --config, and no CONDITION")
				}
				if measures || q.perWorld {
					return cmdutil.Usagef("--clips cannot be combined with --measure, --per-robot or --per-world")
				}
				q.clips = &queryClips{}
			}
			if q.json && q.csv {
				return cmdutil.Usagef("--json and --csv cannot be combined")
			}
			q.wide = c.Bool("wide")
			if q.wide && (judges || measures || q.summary || q.episodes) {
				return cmdutil.Usagef("--wide cannot be combined with rules, measures, --summary or --episodes, which print no lists")
			}
			if err := cmdclient.CheckWide(c); err != nil {
				return err
			}
			var err error
			q.judges = judges || measures
			switch {
			case q.judges:
				err = q.askRules(c, hold.Value)
			case onlySelects:
				err = q.askSelection(c, minInterval, hold)
			default:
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
			err = q.run(ctx, args)
			return cmp.Or(err, q.out.printWide(ctx))
		},
	}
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
	q.names = cmdclient.SelectedNames(c)
	if q.csv && !q.summary && !q.episodes {
		return cmdclient.NotificationTable{Columns: q.names}.CheckColumns()
	}
	return nil
}
