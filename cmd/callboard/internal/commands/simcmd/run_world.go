package simcmd

import (
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// runWorld gives plan the scenarios of a world or of a Player configuration: one for each
// set of values that --vary and --seeds give its files, and for each team of a configuration. It loads them
// all, so that errors precede the first run.
func runWorld(env *cmdutil.Env, name string, settings scenario.Files, plan *experiment.Config) error {
	axes := plan.Vary
	if scenario.IsPlayerConfig(name) {
		axes = plan.Axes()
	}
	combinations, err := experiment.Combinations(axes)
	if err != nil {
		return err
	}
	loader := variantLoader{env: env, name: name, settings: settings, isOnStage: plan.Stage != nil}
	for _, combination := range combinations {
		if slices.ContainsFunc(plan.Variants, func(v *experiment.Variant) bool { return v.Fits(combination) }) {
			continue
		}
		variants, err := loader.loadSeeds(combination, plan.Seeds, experiment.MaxVariants-len(plan.Variants))
		if err != nil {
			return err
		}
		plan.Variants = append(plan.Variants, variants...)
	}
	plan.Scenario = plan.Variants[0].Scenario
	plan.Name = plan.Variants[0].Name
	return nil
}

// variantLoader loads a world or a Player configuration with different values.
type variantLoader struct {
	env       *cmdutil.Env
	name      string
	settings  scenario.Files
	isOnStage bool
}

// loadSeeds returns the variant of a combination, or one for each seed if the files use that. It refuses more than limit.
func (l variantLoader) loadSeeds(combination experiment.Combination, seeds []uint64, limit int) (all []*experiment.Variant, err error) {
	bySeed := map[uint64]*experiment.Variant{}
	used := map[string]string{} // by any seed, since one may name an include
	for _, seed := range seeds {
		variant, err := l.load(combination, seed)
		if err != nil {
			return nil, err
		}
		if _, usesSeed := variant.Values[lexer.SeedName]; !usesSeed {
			return []*experiment.Variant{variant}, nil
		}
		if len(seeds) > limit {
			return nil, cmdutil.Usagef("${%s} gives each run its own world; expected at most %d such runs", lexer.SeedName, experiment.MaxVariants)
		}
		maps.Copy(used, variant.Values)
		variant.Values = used
		variant.BySeed = bySeed
		bySeed[seed] = variant
		all = append(all, variant)
	}
	delete(used, lexer.SeedName)
	return all, nil
}

func (l variantLoader) load(combination experiment.Combination, seed uint64) (*experiment.Variant, error) {
	values := combination.Texts()
	values[lexer.SeedName] = strconv.FormatUint(seed, 10)
	team, hasTeam := values[experiment.TeamParameter]
	delete(values, experiment.TeamParameter) // it is no ${NAME}
	files, err := cmdconfig.Substitute(l.env, l.name, scenario.IsPlayerConfig(l.name), values)
	if err != nil {
		return nil, err
	}
	variant := &experiment.Variant{Values: maps.Clone(files.Used()), Top: filepath.Base(l.name)}
	if files.SeedMayNameWorld() {
		variant.Name = scenario.WorldName(l.name)
	}
	if hasTeam {
		variant.Values[experiment.TeamParameter] = team
	}
	if err := l.resolve(files.Open, variant); err != nil {
		return nil, cmdconfig.WithValues(err, variant.Values)
	}
	variant.Sources = files.Checksums() // now with the bitmaps
	return variant, nil
}

func (l variantLoader) resolve(open worldfile.Open, variant *experiment.Variant) (err error) {
	in := scenario.Inputs{ConfigFiles: l.settings, World: l.name, Open: open, OtherRobots: true}
	if scenario.IsPlayerConfig(l.name) {
		var team *worldfile.Team
		if size, hasTeam := variant.Values[experiment.TeamParameter]; hasTeam {
			if in.Open, team, err = l.teamFiles(open, size); err != nil {
				return err
			}
		}
		load := loadForSimulator
		if l.isOnStage {
			load = loadForStage
		}
		if in.Loaded, err = load(l.env, in.Open, l.name, variant); err != nil {
			return err
		}
		in.Loaded.Team = team
		in.PlayerConfigs = []string{l.name}
		in.World = in.Loaded.File
	}
	variant.Scenario, err = cmdconfig.Resolve(l.env, in)
	return err
}

func (l variantLoader) teamFiles(open worldfile.Open, size string) (worldfile.Open, *worldfile.Team, error) {
	robots, err := strconv.Atoi(size)
	if err != nil {
		return nil, nil, err
	}
	cfg, world, err := loadWithoutWarnings(l.env, open, l.name)
	if err != nil {
		return nil, nil, err
	}
	return experiment.TeamFiles(open, cfg, world, robots)
}

// loadWithoutWarnings loads a Player configuration and its world. It leaves out the world's warnings.
func loadWithoutWarnings(env *cmdutil.Env, open worldfile.Open, name string) (*playercfg.File, *worldfile.World, error) {
	cfg, file, err := loadPlayerConfig(env, open, name, "")
	if err != nil {
		return nil, nil, err
	}
	world, problems := scenario.LoadWorld(open, file)
	if err := env.Problems(slices.DeleteFunc(problems, func(p problem.Problem) bool { return p.Warning })); err != nil {
		return nil, nil, err
	}
	world.Warnings = nil
	return cfg, world, nil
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
