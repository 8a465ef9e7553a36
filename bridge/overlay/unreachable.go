package overlay

import (
	"callboard/bridge/overlay/api"
)

// UnreachableRobot is a robot whose broker cannot be reached.
type UnreachableRobot struct {
	Robot, World string
	Broker       api.BrokerID
}

// UnreachableRobots lists the registered robots of unreachable brokers, by name. Only
// a broker that holds the registry knows them, and only for the session time.
func (b *Broker) UnreachableRobots() (all []UnreachableRobot) {
	for _, name := range b.registry.RobotNames() {
		if id, r, found := b.registry.Advertised(name); found && id != b.cfg.ID && !b.network.Reaches(id) {
			all = append(all, UnreachableRobot{name, r.World, id})
		}
	}
	return all
}
