package network

import (
	"maps"

	"callboard/bridge/overlay/api"
)

// A broker that elects the registry announces the one that its neighbours are configured with (G5).

func (b *Network) noteNamed(neighbour, registry api.BrokerID) {
	if b.Config.ElectsRegistry && registry != "" {
		b.named[neighbour] = registry
	} else {
		delete(b.named, neighbour)
	}
}

// namedRegistry returns this broker if a neighbour names it, else the lowest that one names, or "".
func (b *Network) namedRegistry() (lowest api.BrokerID) {
	for _, registry := range b.named { // order decides nothing
		if registry == b.Config.ID {
			return registry
		}
		if lowest == "" || registry < lowest {
			lowest = registry
		}
	}
	return lowest
}

// forgetNamed drops the choices of neighbours that have been forgotten. Until then they count:
// no other registry knows their robots, so its substitute must not report them as nonexistent.
func (b *Network) forgetNamed() {
	before := b.namedRegistry()
	maps.DeleteFunc(b.named, func(neighbour, _ api.BrokerID) bool {
		_, isUp := b.topology.Session(neighbour)
		return !isUp && !b.Knows(neighbour)
	})
	if b.namedRegistry() != before {
		b.ownState()
	}
}
