package main

import (
	"errors"
	"io/fs"
	"os"
	"strings"

	"callboard/cmd/callboard/internal/bundled"
	"callboard/cmd/callboard/internal/scenario"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// maxRobots is how many robots a bundled world may be asked for.
const maxRobots = 20000

// bundledWorld is the world of the demo, or with n > 0 one with n robots.
func (p *program) bundledWorld(n int) (*worldfile.World, error) {
	if n == 0 {
		return p.loadWorld(worlds.Open, worlds.Default)
	}
	if err := checkRobots(n); err != nil {
		return nil, err
	}
	return p.loadWorld(worlds.Robots(n))
}

// namedWorld loads a world file, or else the bundled world of that name.
func (p *program) namedWorld(name string) (*worldfile.World, error) {
	if err := checkWorldName(name); err != nil {
		return nil, err
	}
	return p.loadWorld(bundled.Resolve(scenario.ReadFile, name))
}

// checkWorldName rejects a plain word that names neither a file nor a bundled world.
func checkWorldName(name string) error {
	if _, ok := bundled.Find(name); ok || name == "" || strings.ContainsAny(name, `./\`) {
		return nil
	}
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) && meantFile(name) == "" {
		return usagef("unknown world %q: expected a world file or one of %s", name, strings.Join(worlds.Names(), ", "))
	}
	return nil
}

// swarm is a bundled world with n robots side by side.
func (p *program) swarm(n int) (*worldfile.World, error) {
	if err := checkRobots(n); err != nil {
		return nil, err
	}
	return p.loadWorld(worlds.Swarm(n))
}

func checkRobots(n int) error {
	if n > maxRobots {
		return usagef("--robots %d: a simulation serves %d at most", n, maxRobots)
	}
	return nil
}
