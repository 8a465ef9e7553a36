package scenario

import (
	"path/filepath"
	"slices"
	"strings"

	"callboard/cmd/callboard/internal/scenarios/bundled"
	"callboard/internal/problem"
	"callboard/internal/safefile"
	"callboard/player/playercfg"
	"callboard/sim/worldfile"
)

// IsPlayerConfig reports whether a file name ends in .cfg.
func IsPlayerConfig(name string) bool { return strings.EqualFold(filepath.Ext(name), ".cfg") }

// LoadNamedWorld loads the world that a value of --world names: a world file, a ROS map,
// a bundled world, or the world of a Player configuration.
func LoadNamedWorld(name string) (*worldfile.World, problem.List) {
	if !IsPlayerConfig(name) {
		return worldfile.Load(bundled.Resolve(ReadFile, name))
	}
	file, problems := configuredWorld(name)
	if file == "" {
		return nil, problems
	}
	return worldfile.Load(ReadFile, file)
}

// configuredWorld returns the world file of a Player configuration, or else errors.
func configuredWorld(name string) (file string, problems problem.List) {
	cfg, all := playercfg.Load(playercfg.Config{Open: ReadFile, Name: name})
	if cfg == nil {
		return "", slices.DeleteFunc(all, func(p problem.Problem) bool { return p.Warning })
	}
	file, at, hasWorld := cfg.Worldfile()
	if !hasWorld {
		problems.Errorf(problem.Place{File: name}, `the Player configuration names no world; expected a driver "stage" with a worldfile`)
		return "", problems
	}
	if _, err := safefile.Stat(file); err != nil {
		problems.Errorf(at, "%s", NoWorldfile(file, err))
		return "", problems
	}
	return file, nil
}

// NoWorldfile returns the message for a Player configuration whose world is missing.
func NoWorldfile(file string, err error) string {
	return problem.Expecting("cannot find worldfile "+file+problem.Suggestion(err), "the name of a world, relative to the configuration")
}
