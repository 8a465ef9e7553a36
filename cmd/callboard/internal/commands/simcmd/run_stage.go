package simcmd

import (
	"fmt"
	"runtime"
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/experiments/experiment"
	"callboard/cmd/callboard/internal/experiments/stage"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"

	"github.com/urfave/cli/v2"
)

// A paced Stage mostly waits, so one CPU runs several, up to a number of robots.
const (
	stageJobsPerCPU   = 4
	stageRobotsPerCPU = 40
)

// builtInFlags are the flags that need the built-in simulator, and what to do instead.
var builtInFlags = []struct{ name, instead string }{
	{"wander", `give the robots Stage's ctrl "wander" in the world file`},
	{"fault", "leave out --stage"},
}

// stageFlags checks the flags for real Stage and applies them to plan.
func stageFlags(c *cli.Context, world string, plan *experiment.Config) (err error) {
	if !c.Bool("stage") {
		return nil
	}
	for _, flag := range builtInFlags {
		if c.IsSet(flag.name) {
			return cmdutil.Usagef("--%s needs the built-in simulator, and cannot be combined with --stage; %s", flag.name, flag.instead)
		}
	}
	if !scenario.IsPlayerConfig(world) {
		return cmdutil.Usagef("--stage needs a Player configuration (.cfg), not %s; callboard init FILE.cfg --world FILE.world writes one, and callboard worlds export those of the bundled worlds", world)
	}
	plan.Realtime = true
	if plan.Stage, err = stage.NewLauncher(); err != nil {
		return fmt.Errorf("--stage: %w", err)
	}
	return nil
}

// stageJobs returns the default of --jobs.
func stageJobs(variants []*experiment.Variant) int {
	robots := 1
	for _, variant := range variants {
		robots = max(robots, len(variant.Layout.Robots))
	}
	cpus := runtime.GOMAXPROCS(0)
	return max(1, min(cpus*stageJobsPerCPU, cpus*stageRobotsPerCPU/robots))
}

// loadForStage gives a variant the layout of a Player configuration, and returns its world. It
// leaves out the warnings of both, which are about what the built-in simulator does not support.
func loadForStage(env *cmdutil.Env, open worldfile.Open, name string, variant *experiment.Variant) (*worldfile.World, error) {
	cfg, world, err := loadWithoutWarnings(env, open, name)
	if err != nil {
		return nil, err
	}
	variant.Plan, _ = simdriver.NewPlan(cfg, world) // only for the checks of the settings; Player reports its own errors
	variant.Layout, err = stage.NewLayout(cfg, world)
	return world, err
}

// warnOfStage says how runs on real Stage differ.
func warnOfStage(env *cmdutil.Env, plan *experiment.Config) {
	if plan.Stage == nil {
		return
	}
	env.Say(env.Stderr, "Stage takes its seed from the clock, so these runs cannot be repeated exactly. --seeds numbers them.")
	if !plan.Stage.HasDisplay() {
		env.Say(env.Stderr, "warning: there is no display, and Stage without its window ignores real time, so commands arrive many steps late; install Xvfb")
	}
	_ = env.Problems(env.Fresh(plan.Unseeded(stagecfg.AllVersions))) // only warnings; the sweep adds those of one version
}

// isDriven reports whether anything drives the robots.
func isDriven(plan *experiment.Config) bool {
	if plan.Wander || plan.Controller != "" || plan.Recording != nil {
		return true
	}
	hasPlugIn := func(v *experiment.Variant) bool {
		return slices.ContainsFunc(v.Scenario.World.All(), func(m *worldfile.Model) bool { return len(m.Plugins) > 0 })
	}
	return plan.Stage != nil && slices.ContainsFunc(plan.Variants, hasPlugIn)
}

// warnOfNoDriver warns if nothing drives the robots.
func warnOfNoDriver(env *cmdutil.Env, plan *experiment.Config) {
	switch {
	case isDriven(plan):
	case plan.Stage != nil:
		env.Say(env.Stderr, "warning: nothing drives the robots, unless a Player driver does; use --controller, --player-controller or a ctrl plug-in")
	default:
		env.Say(env.Stderr, "warning: nothing drives the robots; use --controller, --player-controller or --wander")
	}
}
