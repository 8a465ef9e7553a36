package scenario

import (
	"slices"
	"sync"

	"callboard/bridge/config"
	"callboard/cmd/callboard/internal/bundled"
	"callboard/player/problem"
	"callboard/sim/worldfile"
)

// Cache keeps the files that Resolve has read. Without it, a configuration in a pipe
// would be empty the second time. The zero value is ready, and safe for concurrent use.
type Cache struct {
	worlds, configurations sync.Map // file name → function that reads it once
}

func (c *Cache) world(name string) (*worldfile.World, problem.List) {
	return once(&c.worlds, name, func() (*worldfile.World, problem.List) {
		return worldfile.Load(bundled.Resolve(ReadFile, name))
	})
}

// Configuration reads a configuration file once.
func (c *Cache) Configuration(file string) (*config.Config, problem.List) {
	return c.configuration(file, nil)
}

// configuration returns a configuration whose fields and Players the caller may change.
// One with flags is not kept.
func (c *Cache) configuration(file string, flags func(*config.Config)) (*config.Config, problem.List) {
	if flags != nil {
		return config.Load(file, flags)
	}
	shared, problems := once(&c.configurations, file, func() (*config.Config, problem.List) { return config.Load(file, nil) })
	own := *shared
	own.Players = slices.Clone(own.Players)
	return &own, problems
}

func once[T any](kept *sync.Map, name string, read func() (T, problem.List)) (T, problem.List) {
	first, _ := kept.LoadOrStore(name, sync.OnceValues(read))
	value, problems := first.(func() (T, problem.List))()
	return value, slices.Clone(problems)
}
