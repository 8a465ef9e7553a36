package simcmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/check"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/safetext"
	"callboard/internal/sorting"

	"github.com/urfave/cli/v2"
)

// simulationFlags are the flags that a recording cannot have, and why.
var simulationFlags = []struct{ name, reason string }{
	{"wander", "its robots move as recorded"},
	{"scatter", "its robots start as recorded"},
	{"team", "its robots are the recorded ones; --robot selects some for rules and measures"},
	{"stage", "no simulator runs"},
	{"fault", "its readings are played unchanged; make it with run WORLD --fault --record"},
	{"record", "the new one would have the same readings"},
	{"record-failures", "the new one would have the same readings"},
	{"resume", "its runs are not recorded"},
}

var recordingEnding = regexp.MustCompile(`(?i)\.(log|clf|mcap|bag|db3|gz|bz2|zst)$`)

// isRecording reports whether the argument of run is a recording, by its name or else by its content.
func isRecording(name string) bool {
	if _, isBundled := bundled.Find(name); isBundled || scenario.IsPlayerConfig(name) || filepath.Ext(name) == ".world" {
		return false
	}
	if recordingEnding.MatchString(name) || recording.IsBag(name) {
		return true
	}
	file, err := recording.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()
	return file.Recognized()
}

// sourceFlags refuses the flags that do not fit the kind of the argument.
func sourceFlags(c *cli.Context, name string, isRecorded bool) error {
	for _, flag := range simulationFlags {
		if isRecorded && c.IsSet(flag.name) {
			return cmdutil.Usagef("--%s cannot be used with a recording: %s", flag.name, flag.reason)
		}
	}
	for _, flag := range []string{"world", "msg-path"} {
		if !isRecorded && c.IsSet(flag) {
			return cmdutil.Usagef("--%s needs a recording, and %s is not one", flag, name)
		}
	}
	return nil
}

// runRecording runs plan on a recording. duration is 0 for all of it.
func runRecording(ctx context.Context, env *cmdutil.Env, c *cli.Context, name string, duration time.Duration, plan experiment.Config) error {
	settings, err := cmdconfig.ReadBagSettings(env, c)
	if err != nil {
		return err
	}
	if _, err := os.Stat(name); err != nil && !recording.IsBag(name) {
		return fmt.Errorf("%s: %s", name, cmdutil.NoFile(name, err))
	}
	file, err := bags.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	file.Until(ctx)
	settings.Apply(file, "")
	recording.JoinParts(file)
	if plan.Recording, err = onlyTrial(ctx, env, file); err != nil {
		return err
	}
	if plan.Scenario, err = recordedScenario(ctx, env, c, file, &plan); err != nil {
		return err
	}
	plan.Duration = min(cmp.Or(duration, plan.Recording.Length()), plan.Recording.Length())
	return runExperiment(ctx, env, c, plan)
}

// onlyTrial returns the trial of a file. It refuses a file with several, because a program expects one start.
func onlyTrial(ctx context.Context, env *cmdutil.Env, file *recording.File) (*experiment.Recording, error) {
	done := env.Progress("scanning", true, func(time.Duration) string { return safetext.Line(file.Name()) })
	survey, err := file.Survey(ctx, nil)
	done()
	if err != nil {
		return nil, err
	}
	segments, err := runs.Run{Sources: []search.Source{{File: file}}}.Divide(ctx)
	trials := slices.DeleteFunc(slices.Clone(segments), func(r runs.Run) bool { return r.Kind != recording.Attempt })
	switch path := cmdutil.ShellPath(file.Name()); {
	case err != nil:
		return nil, err
	case len(trials) == 0 || survey.Messages == 0:
		return nil, check.NoMessages(file, survey)
	case len(trials) > 1:
		return nil, fmt.Errorf("%s has %d trials, and run plays only one; callboard query %s --never CONDITION judges each, and callboard replay %s plays them all to a program",
			file.Name(), len(trials), path, path)
	}
	if missing := check.GeometryProblem(file, survey); missing != nil && !missing.Warning {
		return nil, missing
	} else if missing != nil {
		env.Say(env.Stderr, "%v", missing)
	}
	for _, guess := range bags.Guesses(file) {
		env.Say(env.Stderr, "%v", guess)
	}
	for _, before := range segments[:len(segments)-1] {
		for _, world := range sorting.Keys(before.Spans) {
			span := before.Spans[world]
			env.Say(env.Stderr, "%s: %s, so @%.3f to @%.3f is not played", safetext.Line(file.Name()), before.WhyNoTrial("the first reset"), span.First, span.Last)
		}
	}
	if played := trials[0].Sources[0].Segment; played != nil {
		survey = survey.From(played)
	}
	return experiment.NewRecording(trials[0], survey)
}

// recordedScenario resolves the scenario of a recording, and prints the warnings about its set-up.
func recordedScenario(ctx context.Context, env *cmdutil.Env, c *cli.Context, file *recording.File, plan *experiment.Config) (*scenario.Scenario, error) {
	recordings := []scenario.Recording{{File: file}}
	s, err := cmdconfig.Resolve(env, scenario.Inputs{ConfigFiles: cmdconfig.ConfigFiles(c), World: c.String("world"), Recordings: recordings, OtherRobots: true})
	if err != nil {
		return nil, err
	}
	s.Name = cmp.Or(s.Name, filepath.Base(file.Name()))
	facts := setup.Facts{Config: s.Config, Conditions: plan.Conditions(), Floors: []setup.Floor{scenario.RecordedFloor(file)}}
	if c.String("world") != "" {
		facts.Floors = []setup.Floor{scenario.Floor(s.World)}
	}
	warnings := slices.Concat(cmdconfig.StartWarnings(facts.Floors), scenario.RecordedWarnings(ctx, facts, recordings), scenario.UnusedTableWarnings(ctx, s.Config, recordings, nil))
	return s, env.Problems(env.Fresh(warnings))
}
