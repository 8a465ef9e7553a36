package bundled

import (
	"callboard/player"
	"callboard/player/playercfg"
	"callboard/sim/simdriver"
	"callboard/sim/worldfile"
	"callboard/worlds"
)

// Planners returns the planner devices of a bundled world's Player configuration, by robot.
// world is that world, loaded. The zero Bundle has none.
func Planners(b worlds.Bundle, world *worldfile.World) (map[string][]simdriver.Device, error) {
	name := nameOf(b) + ".cfg"
	if _, err := worlds.Open(name); err != nil {
		return nil, nil // the world has no configuration
	}
	f, problems := playercfg.Load(playercfg.Config{Open: worlds.Open, Name: name})
	if f == nil {
		return nil, problems.Err()
	}
	plan, problems := simdriver.NewPlan(f, world)
	planners := map[string][]simdriver.Device{}
	for _, port := range plan.Ports {
		for _, d := range port.Devices {
			if d.Interf == player.InterfacePlanner {
				planners[d.Model.Name] = append(planners[d.Model.Name], d)
			}
		}
	}
	return planners, problems.Err()
}
