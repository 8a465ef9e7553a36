package simcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdresults"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/experiments/fault"
	"callboard/internal/safetext"

	"github.com/urfave/cli/v2"
)

// Run returns the run command.
func Run(env *cmdutil.Env) cmdutil.Command {
	duration, timeout, jobs, port := cmdutil.Seconds(), cmdutil.Seconds(), cmdutil.Count(), cmdutil.Count()
	coverage := cmdresults.Fraction()
	warmUp := cmdutil.Seconds()
	seeds := &cmdutil.FlagValue[[]uint64]{Parse: experiment.ParseSeeds}
	teams := &cmdutil.FlagValue[[]int]{Parse: experiment.ParseTeams}
	return cmdutil.Command{
		Name: "run", Summary: "run a repeatable experiment on many seeds", Args: "WORLD|RECORDING",
		About: `Simulates a world file, a Player configuration (.cfg) or a bundled world once for
each seed, as fast as possible, and checks rules on each run. The seed drives noise,
--wander and --scatter. The same seed and a deterministic controller give the same
digest of all readings.

A controller is a client that advances the world with its library's lockstep loop.
It finds CALLBOARD_URL and CALLBOARD_SEED in its environment.

--player-controller starts an unmodified Player program instead. It finds its port in
CALLBOARD_PLAYER_PORT, and all ports in CALLBOARD_PLAYER_PORTS. The world advances
when every program waits for data, and the programs are ended with the run.

The world waits for a controller that sleeps or computes. With --realtime it follows the
clock instead, as a real robot does; such a run is not exactly repeatable. The controller
may then be an event loop, which may exit early with status 0.

--stage runs a .cfg on real Stage instead, with its plug-ins and drivers: one player
process for each run, on free ports, at real speed, and on a virtual display if Xvfb is
installed. Stage takes its seed from the clock, so no run repeats exactly. --wander
and --fault need the built-in simulator.

A recording (Player, CARMEN, ROS bag or MCAP) can take the place of the world. The
controller then gets each of its steps, commands move nothing, and the run ends with the
recording. Rules and measures give the results of query, and restrict no command.

The [[rule]] tables of --config apply too: expect decides the outcome, and a limit
restricts the controller's commands and --wander.

--fault makes a device fail from one simulated second to another, or to the end. It then
sends nothing (drop), repeats its last reading (freeze), delivers at half its rate (lag)
or sends NaN (invalid). Collisions are counted by the simulator, whatever the sensors say.

--team and --vary make a sweep: every combination of their values runs on every seed.
--vary sets a variable of the controller, and replaces ${NAME} in the world and .cfg.
${CALLBOARD_SEED} there is the seed.
--summary then prints means and 95 % confidence intervals for each combination.
The time to an --eventually is that of a run's last robot. Its mean is over the runs that
arrived; the others are counted apart.

--until is an --eventually that also ends the run, so rules and measures cover only the way
there. --resume completes a sweep that was recorded with --record: it repeats the runs that
are missing or ended in an error, replaces their files, and prints the whole table.

Exits with status 0 only if all runs pass. Each failure is printed with the command
that repeats it.`,
		Examples: []string{
			"callboard run cave --wander --scatter --seeds 1-20 --measure clearance=laser.min",
			"callboard run cave --wander --never position.stall --record-failures failed",
			"callboard run cave --wander --scatter --seeds 1-10 --team 2,8,16 --summary --plot teams.png",
			"callboard run cave --wander --fault freeze:laser@5-20",
			"callboard worlds export warehouse && callboard run warehouse --wander --duration 5 --config warehouse-rules.toml",
			`callboard run warehouse --controller 'python3 dock.py' --eventually 'inside("dock")'`,
			"callboard run cave --wander --robot r0 --until 'pose.x > 0' --seeds 1-10 --record runs --resume --summary",
			`callboard run cave --player-controller './avoid -p $CALLBOARD_PLAYER_PORT' --each-robot`,
			`callboard run run.mcap --controller 'python3 dock.py' --never position.stall`,
		},
		Flags: []cli.Flag{
			&cli.GenericFlag{Name: "seeds", Value: seeds, Usage: "`LIST` of seeds and ranges, such as 1-20,42 (default 1)"},
			&cli.GenericFlag{Name: "team", Value: teams, Usage: "run with each number of robots in `LIST`: the world's first robots,\nthen scattered copies of the first"},
			cmdutil.Repeated("vary", "run with each value of `NAME=LIST`, for the controller\nand the files (repeatable)"),
			&cli.GenericFlag{Name: "duration", Value: duration, Usage: "simulated `TIME` of each run (default the world's quit_time, or 60;\nall of a recording)"},
			&cli.GenericFlag{Name: "jobs", Value: jobs, Usage: "do `N` runs at a time (default the number of CPUs; with --stage,\nup to 4 times that)"},
			&cli.StringFlag{Name: "controller", Usage: "shell `COMMAND` that starts the controller for each run"},
			&cli.StringFlag{Name: "player-controller", Usage: "shell `COMMAND` that starts a Player program for each run"},
			&cli.BoolFlag{Name: "each-robot", Usage: "start one copy of the Player program for each robot"},
			playerVersionFlag(),
			&cli.GenericFlag{Name: "player-port", Value: port, Usage: "serve the first robot on `PORT`, with one job (default free ports)"},
			&cli.GenericFlag{Name: "timeout", Value: timeout, Usage: "real `TIME` that the controller may take for one step (default 30)"},
			&cli.BoolFlag{Name: "realtime", Usage: "pace the world by the clock, without waiting for the controller"},
			&cli.BoolFlag{Name: "stage", Usage: "start real Player and Stage for each run; implies --realtime"},
			&cli.BoolFlag{Name: "wander", Usage: "let robots without commands drive about"},
			&cli.BoolFlag{Name: "scatter", Usage: "start robots at random, collision-free poses"},
			cmdutil.Repeated("fault", "inject a sensor `FAULT`, KIND:[ROBOT/]DEVICE@FROM[-TO] (repeatable)"),
			cmdutil.Repeated("never", "fail if `CONDITION` holds for any robot (repeatable)"),
			cmdutil.Repeated("eventually", "fail unless `CONDITION` has held for each robot (repeatable)"),
			cmdutil.Repeated("until", "like --eventually, and end the run once `CONDITION` has held (repeatable)"),
			cmdresults.MinCoverageFlag(coverage),
			cmdutil.Repeated("measure", "report min, mean, max and last of `NAME=EXPR` (repeatable)"),
			cmdresults.WarmUpFlag(warmUp),
			cmdutil.Repeated("robot", "limit rules and measures to robots that match `PATTERN` (repeatable)"),
			cmdutil.Repeated("config", "configuration `FILE` with rules, zones, limits, [proximity] and robot settings (repeatable)"),
			&cli.StringFlag{Name: "world", Usage: "world or .cfg `FILE`, or bundled world, with the start poses for a recording\nthat has only odometry"},
			cmdconfig.MsgPathFlag(),
			&cli.StringFlag{Name: "record", Usage: "keep a recording of every run in `DIR`"},
			&cli.StringFlag{Name: "record-failures", Usage: "keep a recording of each run that does not pass in `DIR`"},
			&cli.BoolFlag{Name: "resume", Usage: "with --record, do only the runs that are missing or ended in an error"},
			&cli.BoolFlag{Name: "summary", Usage: "print one row for each combination, with confidence intervals"},
			&cli.BoolFlag{Name: "per-robot", Usage: "print one row for each run and robot"},
			&cli.StringFlag{Name: "plot", Usage: "draw the summary in `FILE.png` or FILE.svg"},
			&cli.StringFlag{Name: "plot-x", Usage: "put `NAME`, team or a variable of --vary, on the plot's x axis\n(default the first with several values)"},
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object per row"},
			&cli.BoolFlag{Name: "csv", Usage: "print CSV with a header row"},
			&cli.StringFlag{Name: "junit", Usage: "also write a JUnit XML report to `FILE`"},
		},
		Run: func(ctx context.Context, c *cli.Context) error {
			args, err := cmdutil.Arguments(c, 1, 1, "WORLD")
			switch {
			case err != nil:
				return err
			case c.Bool("json") && c.Bool("csv"):
				return cmdutil.Usagef("--json and --csv cannot be combined")
			case c.IsSet("record") && c.IsSet("record-failures"):
				return cmdutil.Usagef("--record and --record-failures cannot be combined; --record keeps failures too")
			case c.IsSet("record") && c.String("record") == "":
				return cmdutil.Usagef("--record is empty; expected a directory")
			case duration.Given && duration.Value <= 0:
				return cmdutil.Usagef("--duration must be greater than 0")
			case timeout.Given && timeout.Value <= 0:
				return cmdutil.Usagef("--timeout must be greater than 0")
			}
			isRecorded := isRecording(args[0])
			if err := sourceFlags(c, args[0], isRecorded); err != nil {
				return err
			}
			if c.Bool("resume") && !c.IsSet("record") {
				return cmdutil.Usagef("--resume needs --record DIR, the folder with the runs so far")
			}
			plan := experiment.Config{
				Seeds: seeds.Or([]uint64{1}), Jobs: jobs.Or(runtime.GOMAXPROCS(0)), Wander: c.Bool("wander"), Scatter: c.Bool("scatter"),
				Controller: c.String("controller"), Timeout: timeout.Value, MinCoverage: cmdresults.MinCoverage(coverage), Realtime: c.Bool("realtime"),
				Robots: cmdutil.TextsOf(c, "robot"), RecordFailures: c.String("record") + c.String("record-failures"), RecordPasses: c.IsSet("record"),
			}
			plan.Resume = c.Bool("resume")
			until := cmdutil.TextsOf(c, "until")
			plan.Until = len(until)
			plan.Rules = judge.Rule{Robots: plan.Robots}.Rules(cmdutil.TextsOf(c, "never"), slices.Concat(cmdutil.TextsOf(c, "eventually"), until))
			if plan.Measures, err = cmdresults.MeasureFlags(c); err != nil {
				return err
			}
			if warmUp.Given && len(plan.Measures) == 0 {
				return cmdresults.ErrWarmUpWithoutMeasure()
			}
			plan.WarmUp = warmUp.Value
			if err := sweepFlags(env, c, teams.Value, &plan); err != nil {
				return err
			}
			for _, text := range cmdutil.TextsOf(c, "fault") {
				f, err := fault.Parse(text)
				if err != nil {
					return cmdutil.Usagef("--fault %q: %v", text, err)
				}
				plan.Faults = append(plan.Faults, f)
			}
			if err := programFlags(c, port.Value, &plan); err != nil {
				return err
			}
			if isRecorded {
				return runRecording(ctx, env, c, args[0], duration.Value, plan)
			}
			if err := stageFlags(c, args[0], &plan); err != nil {
				return err
			}
			if err := runWorld(env, args[0], cmdconfig.ConfigFiles(c), &plan); err != nil {
				return err
			}
			if plan.Stage != nil && !jobs.Given && port.Value == 0 {
				plan.Jobs = stageJobs(plan.Variants)
			}
			if err := checkQuitTimes(&plan); err != nil && !duration.Given {
				return err
			}
			if plan.Duration = lasting(duration, plan.Scenario.World); plan.Duration <= 0 {
				plan.Duration = time.Minute
			}
			return runExperiment(ctx, env, c, plan)
		},
	}
}

func runExperiment(ctx context.Context, env *cmdutil.Env, c *cli.Context, plan experiment.Config) error {
	if plan.WarmUp >= plan.Duration {
		return cmdutil.Usagef("--warm-up %g s leaves nothing to measure; expected less than the run's %g s, or a longer --duration", plan.WarmUp.Seconds(), plan.Duration.Seconds())
	}
	isSingleRun := len(plan.Seeds) == 1
	unit := "seeds"
	for _, axis := range plan.Axes() {
		isSingleRun = isSingleRun && len(axis.Values) == 1
		unit = "runs"
	}
	if isSingleRun { // several controllers would mix their output
		plan.Output = safetext.Raw(env.Stderr) // the user's own program may use colours
	}
	var hinted sync.Once
	plan.Hint = func(text string) {
		hinted.Do(func() {
			env.ClearLine()
			env.Say(safetext.Raw(env.Stderr), "warning: %s", text)
		})
	}
	e, err := experiment.New(plan)
	if bad, ok := errors.AsType[*judge.Problem](err); ok {
		if bad.Of == string(judge.Eventually) && plan.IsUntil(bad.Name) {
			bad.Of = "until"
		}
		return cmdresults.WrongRule(bad)
	} else if err != nil {
		return err
	}
	report, err := newRunReport(env, c, &plan)
	if err != nil {
		return err
	}
	var junit *os.File
	if name := c.String("junit"); name != "" { // fail before the work, not after it
		if junit, err = os.Create(name); err != nil {
			return fmt.Errorf("--junit: %w", err)
		}
		defer junit.Close()
	}
	warnOfStage(env, &plan)
	warnOfNoDriver(env, &plan)
	warnOfUnreadVariables(env, &plan)
	done := env.Progress("running", true, func(took time.Duration) string {
		share, finished, failed := e.Progress()
		text := fmt.Sprintf("%.0f %%, %d of %d %s done, %d failed", 100*share, finished, e.Runs(), unit, failed)
		if share > 0 {
			text += ", " + cmdutil.LeftText(took.Seconds()*(1-share)/share)
		}
		return text
	})
	runErr := e.Run(ctx, report.add)
	done()
	if runErr != nil && ctx.Err() == nil {
		return runErr
	}
	err = report.end()
	for _, warning := range e.Warnings() {
		env.Say(env.Stderr, "warning: %s", warning)
	}
	if junit != nil {
		if err := errors.Join(experiment.WriteJUnit(junit, plan.WorldName(), plan.Measures, report.cases), junit.Close()); err != nil {
			return fmt.Errorf("--junit: %w", err)
		}
	}
	if c.IsSet("plot") && report.runs > 0 {
		if err := report.savePlot(c.String("plot")); err != nil {
			return err
		}
	}
	if report.runs < e.Runs() {
		advice := ""
		if plan.RecordPasses {
			advice = "; the same command with --resume does the rest"
		}
		return fmt.Errorf("interrupted after %d of %d %s%s", report.runs, e.Runs(), unit, advice)
	}
	return err
}
