package listing

import (
	"slices"

	"callboard/bridge/overlay"
	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

// unreachableRobot lists a robot as away on behalf of its broker.
func unreachableRobot(r overlay.UnreachableRobot) Robot {
	return Robot{Broker: string(r.Broker), Unreachable: true, Robot: robots.Robot{
		Robot: r.Robot, World: r.World, State: protocol.RobotAway, Devices: []robots.Device{},
		Error: "broker " + string(r.Broker) + " is unreachable",
	}}
}

// dropRedundant keeps an unreachable robot once, and only if no broker reads it now.
func dropRedundant(list []listed[Robot]) []listed[Robot] {
	have := map[string]bool{}
	for _, r := range list {
		if !r.value.Unreachable && !r.value.Refused {
			have[r.value.Robot.Robot] = true
		}
	}
	return slices.DeleteFunc(list, func(r listed[Robot]) bool {
		if !r.value.Unreachable {
			return false
		}
		had := have[r.value.Robot.Robot]
		have[r.value.Robot.Robot] = true
		return had
	})
}
