package cmdconfig

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/internal/problem"
	"callboard/sim/worldfile"
	"callboard/worlds"

	"github.com/urfave/cli/v2"
)

// MaxRobots is how many robots a bundled world may be asked for.
const MaxRobots = 20000

// BundledWorld is the world of the demo, or with n > 0 one with n robots.
func BundledWorld(env *cmdutil.Env, n int) (*worldfile.World, error) {
	if n == 0 {
		return LoadWorld(env, worlds.Open, worlds.Default)
	}
	if err := CheckRobots(n); err != nil {
		return nil, err
	}
	open, file := worlds.Robots(n)
	return LoadWorld(env, open, file)
}

// NamedWorld loads the world that a command-line argument names.
func NamedWorld(env *cmdutil.Env, name string) (*worldfile.World, error) {
	if err := checkWorldName(name); err != nil {
		return nil, err
	}
	return loadReporting(env, func() (*worldfile.World, problem.List) { return scenario.LoadNamedWorld(name) })
}

// checkWorldName rejects a plain word that names neither a file nor a bundled world.
func checkWorldName(name string) error {
	if _, ok := bundled.Find(name); ok || name == "" || strings.ContainsAny(name, `./\`) {
		return nil
	}
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) && cmdutil.MeantFile(name) == "" {
		return cmdutil.Usagef("unknown world %q: expected a world file or one of %s", name, strings.Join(worlds.Names(), ", "))
	}
	return nil
}

// Swarm is a bundled world with n robots side by side.
func Swarm(env *cmdutil.Env, n int) (*worldfile.World, error) {
	if err := CheckRobots(n); err != nil {
		return nil, err
	}
	open, file := worlds.Swarm(n)
	return LoadWorld(env, open, file)
}

// CheckRobots refuses a --robots value above MaxRobots.
func CheckRobots(n int) error {
	if n > MaxRobots {
		return cmdutil.Usagef("--robots %d: a simulation serves %d at most", n, MaxRobots)
	}
	return nil
}

// InstanceCount returns the value of --instances, or 0.
func InstanceCount(c *cli.Context) int { return c.Generic("instances").(*cmdutil.FlagValue[int]).Value }

// LoadWorld reads a world; warnings are told, errors are the error.
func LoadWorld(env *cmdutil.Env, open worldfile.Open, name string) (*worldfile.World, error) {
	return loadReporting(env, func() (*worldfile.World, problem.List) { return scenario.LoadWorld(open, name) })
}

func loadReporting(env *cmdutil.Env, load func() (*worldfile.World, problem.List)) (*worldfile.World, error) {
	env.Reading.Store(true)
	defer env.Reading.Store(false)
	world, problems := load()
	if err := env.Problems(env.Fresh(problems)); err != nil {
		return nil, err
	}
	return world, nil
}
