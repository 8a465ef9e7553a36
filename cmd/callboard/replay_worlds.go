package main

import (
	"slices"

	"callboard/player/replay"
	"callboard/player/run"
)

// bagWorld returns the world of a port's robot if its ROS bag has several worlds,
// and "" otherwise. The source's floor plan applies only to the first world.
func bagWorld(port *replay.Port, sources []replay.Source) (world string, first bool) {
	s := sources[port.Source]
	robots := s.Survey.Robots
	i := slices.IndexFunc(robots, func(r run.Robot) bool { return slices.Contains(port.Robots, s.RobotName(r.Name)) })
	if s.File.Format() != run.Bag || i < 0 || !slices.ContainsFunc(robots, func(r run.Robot) bool { return r.World != robots[i].World }) {
		return "", true
	}
	return robots[i].World, robots[i].World == robots[0].World
}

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
