package simcmd

import (
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/sim/worldfile"
)

// runWorld gives plan the scenarios of a world or of a Player configuration: one for each
// set of values that --vary gives its files. It loads them all, so that errors precede the first run.
func runWorld(env *cmdutil.Env, name string, settings scenario.Files, plan *experiment.Config) error {
	combinations, err := experiment.Combinations(plan.Vary)
	if err != nil {
		return err
	}
	for _, combination := range combinations {
		if slices.ContainsFunc(plan.Variants, func(v *experiment.Variant) bool { return v.Fits(combination) }) {
			continue
		}
		files, err := cmdconfig.Substitute(env, name, scenario.IsPlayerConfig(name), combination.Texts())
		if err != nil {
			return err
		}
		variant := &experiment.Variant{Values: files.Used()}
		if err := loadVariant(env, scenario.Inputs{ConfigFiles: settings, World: name, Open: files.Open, OtherRobots: true}, plan.Stage != nil, variant); err != nil {
			return cmdconfig.WithValues(err, variant.Values)
		}
		plan.Variants = append(plan.Variants, variant)
	}
	plan.Scenario = plan.Variants[0].Scenario
	plan.Plan = plan.Variants[0].Plan
	return nil
}

func loadVariant(env *cmdutil.Env, in scenario.Inputs, onStage bool, variant *experiment.Variant) (err error) {
	if scenario.IsPlayerConfig(in.World) {
		load := loadForSimulator
		if onStage {
			load = loadForStage
		}
		if in.Loaded, err = load(env, in.Open, in.World, variant); err != nil {
			return err
		}
		in.PlayerConfigs = []string{in.World}
		in.World = in.Loaded.File
	}
	variant.Scenario, err = cmdconfig.Resolve(env, in)
	return err
}

// loadForSimulator gives a variant the plan of a Player configuration, and returns its world.
func loadForSimulator(env *cmdutil.Env, open worldfile.Open, name string, variant *experiment.Variant) (*worldfile.World, error) {
	world, served, err := loadPlayerPlan(env, open, name, "")
	if err != nil {
		return nil, err
	}
	variant.Plan = served.Plan
	return world, nil
}

// checkQuitTimes refuses worlds that disagree on the default of --duration.
func checkQuitTimes(plan *experiment.Config) error {
	first := plan.Scenario.World.QuitTime
	for _, variant := range plan.Variants {
		if other := variant.Scenario.World.QuitTime; other != first {
			return cmdutil.Usagef("the worlds of this sweep have a quit_time of %g s and of %g s; expected --duration, which applies to all runs", first.Seconds(), other.Seconds())
		}
	}
	return nil
}

// warnOfUnreadVariables warns of each variable that neither a file nor a controller can use.
func warnOfUnreadVariables(env *cmdutil.Env, plan *experiment.Config) {
	for _, v := range plan.Vary {
		if plan.Controller == "" && !plan.IsInFiles(v.Name) {
			env.Say(env.Stderr, "warning: --vary has no effect without --controller or --player-controller, or ${%s} in the world or .cfg", v.Name)
		}
	}
}
