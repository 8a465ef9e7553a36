package listing

import (
	"slices"

	"callboard/bridge/clientapi"
	"callboard/bridge/robots"
	"callboard/subscribe/protocol"
)

// withAwaited adds the robots that are declared as published, and that no broker lists. They have no broker yet.
func withAwaited(list []listed[Robot], declared []string, grant clientapi.Grant) []listed[Robot] {
	for _, name := range declared {
		isListed := slices.ContainsFunc(list, func(r listed[Robot]) bool { return r.value.Robot.Robot == name })
		if isListed || !grant.Allows(name) {
			continue
		}
		awaited := robots.Robot{
			Robot: name, State: protocol.RobotAway, Published: true, Devices: []robots.Device{},
			Error: "awaited: it is declared, but no program publishes it",
		}
		place := slices.IndexFunc(list, func(r listed[Robot]) bool { return r.value.Robot.Robot > name })
		if place < 0 {
			place = len(list)
		}
		list = slices.Insert(list, place, listed[Robot]{value: Robot{Robot: awaited}})
	}
	return list
}
