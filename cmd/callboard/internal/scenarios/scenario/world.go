package scenario

import (
	"os"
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

// stagePath returns the folders in which Stage looks for missing includes.
func stagePath() []string { return filepath.SplitList(os.Getenv("STAGEPATH")) }

// LoadWorld is worldfile.Load with the folders of STAGEPATH. A recorded world has all its
// includes, and does not need it.
func LoadWorld(open worldfile.Open, name string) (*worldfile.World, problem.List) {
	return worldfile.Load(open, name, stagePath()...)
}

// LoadNamedWorld loads the world that a value of --world names: a world file, a ROS map,
// a bundled world, or the world of a Player configuration.
func LoadNamedWorld(name string) (*worldfile.World, problem.List) {
	return loadNamedWorld(ReadFile, name)
}

func loadNamedWorld(open worldfile.Open, name string) (*worldfile.World, problem.List) {
	if !IsPlayerConfig(name) {
		return LoadWorld(bundled.Resolve(open, name))
	}
	file, problems := configuredWorld(open, name)
	if file == "" {
		return nil, problems
	}
	return LoadWorld(open, file)
}

// configuredWorld returns the world file of a Player configuration, or else errors.
func configuredWorld(open worldfile.Open, name string) (file string, problems problem.List) {
	cfg, all := playercfg.Load(playercfg.Config{Open: playercfg.Open(open), Name: name})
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

// BuiltInWarnings returns a warning for each built-in include in the world of a recording. w may be nil.
func BuiltInWarnings(recording string, w *worldfile.World) (warnings problem.List) {
	if w == nil {
		return nil
	}
	for _, p := range w.BuiltInIncludes {
		warnings.Warnf(problem.Place{File: recording}, "in the recorded world, %s: %s", p.Place, p.Message)
	}
	return warnings
}

// NoWorldfile returns the message for a Player configuration whose world is missing.
func NoWorldfile(file string, err error) string {
	return problem.Expecting("cannot find worldfile "+file+problem.Suggestion(err), "the name of a world, relative to the configuration")
}
