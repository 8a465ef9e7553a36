package experiment

import (
	"callboard/cmd/callboard/internal/experiments/rewrite"
	"callboard/sim"
	"callboard/sim/worldfile"
)

// scatterFiles returns the files of a world, with the poses that the built-in simulator has for a seed.
func (f *floor) scatterFiles(open worldfile.Open, file *worldfile.World, seed uint64) (worldfile.Open, error) {
	world, err := sim.New(sim.Config{World: file, Seed: seed})
	if err != nil {
		return nil, err
	}
	if err := f.scatter(world, seed); err != nil {
		return nil, err
	}
	poses := map[*worldfile.Model]worldfile.Pose{}
	for _, robot := range f.robots[f.fixed:] {
		m := world.Models()[robot.model]
		poses[m.Spec()] = m.Pose()
	}
	return rewrite.Poses(open, file, poses)
}
