package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// UnreachableRobot is a robot whose broker cannot be reached.
type UnreachableRobot struct {
	Robot, World string
	Broker       api.BrokerID
}

// UnreachableRobots lists the registered robots of unreachable brokers, by name. Only
// a broker that holds the registry knows them, and only for the session time.
func (b *Broker) UnreachableRobots() (all []UnreachableRobot) {
	d := b.registry.advertised()
	for _, name := range base.SortedKeys(d.holders) {
		id := d.holders[name]
		if r := d.robots[id][name]; r != nil && id != b.cfg.ID && !b.network.Reaches(id) {
			all = append(all, UnreachableRobot{name, r.world, id})
		}
	}
	return all
}

func (b *central) advertised() *directory { return &b.held.directory }

func (b *flooded) advertised() *directory { return &b.directory }
