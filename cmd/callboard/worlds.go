package main

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"callboard/cmd/callboard/internal/bundled"
	"callboard/cmd/callboard/internal/cmdutil"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// maxRobots is how many robots a bundled world may be asked for.
const maxRobots = 20000

// bundledWorld is the world of the demo, or with n > 0 one with n robots.
func bundledWorld(env *cmdutil.Env, n int) (*worldfile.World, error) {
	if n == 0 {
		return loadWorld(env, worlds.Open, worlds.Default)
	}
	if err := checkRobots(n); err != nil {
		return nil, err
	}
	open, file := worlds.Robots(n)
	return loadWorld(env, open, file)
}

// namedWorld loads a world file, or else the bundled world of that name.
func namedWorld(env *cmdutil.Env, name string) (*worldfile.World, error) {
	if err := checkWorldName(name); err != nil {
		return nil, err
	}
	open, file := bundled.Resolve(scenario.ReadFile, name)
	return loadWorld(env, open, file)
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

// swarm is a bundled world with n robots side by side.
func swarm(env *cmdutil.Env, n int) (*worldfile.World, error) {
	if err := checkRobots(n); err != nil {
		return nil, err
	}
	open, file := worlds.Swarm(n)
	return loadWorld(env, open, file)
}

func checkRobots(n int) error {
	if n > maxRobots {
		return cmdutil.Usagef("--robots %d: a simulation serves %d at most", n, maxRobots)
	}
	return nil
}
