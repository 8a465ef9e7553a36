package servecmd

import (
	"slices"

	"callboard/cmd/callboard/internal/commands/cmdconfig"
	"callboard/cmd/callboard/internal/scenarios/scenario"
	"callboard/cmd/callboard/internal/scenarios/setup"
	"callboard/internal/problem"
)

// servedWarnings returns the warnings about a broker's set-up. They depend only on its files, not on
// the robots that have connected. The broker itself checks each robot's devices once it knows them.
func servedWarnings(s *scenario.Scenario) problem.List {
	facts := setup.Facts{Config: s.Config}
	floors, isComplete := scenario.ServerFloors(s.Config, s.World)
	if isComplete {
		facts.Floors = floors
	}
	if setup.KnowsAllRobots(s.Config) {
		facts.Robots = s.Config.RobotNames()
	}
	return slices.Concat(cmdconfig.StartWarnings(floors), setup.Warnings(facts))
}
