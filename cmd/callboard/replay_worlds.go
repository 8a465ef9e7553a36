package main

import (
	"slices"

	"callboard/player/replay"
	"callboard/player/run"
)

// recordedWorld returns the world of a port's robots if their recording has several
// worlds. Otherwise it returns "", and the floor plan names the world.
func recordedWorld(port *replay.Port, sources []replay.Source) string {
	source := sources[port.Source]
	robots := source.Survey.Robots
	i := slices.IndexFunc(robots, func(r run.Robot) bool { return slices.Contains(port.Robots, source.RobotName(r.Name)) })
	if i < 0 || !slices.ContainsFunc(robots, func(r run.Robot) bool { return r.World != robots[i].World }) {
		return ""
	}
	return robots[i].World
}
