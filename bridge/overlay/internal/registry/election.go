package registry

import (
	"cmp"
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
)

// Rerouted elects the registry again, now that link states have changed (G5). To the edge and
// the source, a new holder is like one that has restarted.
func (b *Central) Rerouted() {
	if !b.Config.ElectsRegistry {
		return
	}
	states := slices.DeleteFunc(b.network.LinkStates(), func(s api.LinkState) bool {
		return !s.Elects || !b.network.Reaches(s.Broker)
	})
	holder := elect(b.Config.ID, states)
	var spares []api.BrokerID
	for _, s := range states {
		if s.Broker != holder {
			spares = append(spares, s.Broker)
		}
	}
	if holder != b.holder || !slices.Equal(spares, b.spares) {
		b.spares = spares
		b.source.HastenRegister()
	}
	if holder != b.holder {
		b.lostHolders[b.holder] = b.heard
	}
	maps.DeleteFunc(b.lostHolders, func(id api.BrokerID, _ api.Instant) bool { return !b.isLost(id) })
	if holder != b.holder {
		b.holder = holder
		b.heard = b.Now()
		b.edge.LookUpAll()
	}
}

// isLost reports whether a former holder is unreachable, and a session that it knew could still exist.
func (b *Central) isLost(id api.BrokerID) bool {
	return id != b.Config.ID && !b.network.Reaches(id) && api.Duration(b.Now()-b.lostHolders[id]) < b.Config.Inbox.Keep
}

// MayLackClients reports whether the registry may not know of a session because its previous holder has failed.
func (b *Central) MayLackClients() bool {
	for id := range b.lostHolders { // any one: order decides nothing
		if b.isLost(id) {
			return true
		}
	}
	return false
}

// MayLackClients returns false: each broker knows of all sessions.
func (b *Flooded) MayLackClients() bool { return false }

// elect returns the registry of broker self. states are those of the reachable brokers that elect, sorted by id.
// A configured registry wins, because the brokers that name it cannot follow another.
func elect(self api.BrokerID, states []api.LinkState) api.BrokerID {
	var namedElector, named api.BrokerID
	lowest := self
	for _, s := range states {
		lowest = min(lowest, s.Broker)
		if s.Named == s.Broker && (namedElector == "" || s.Broker == self) {
			namedElector = s.Broker
		}
		if s.Named != "" && (named == "" || s.Named < named) {
			named = s.Named
		}
	}
	return cmp.Or(namedElector, named, lowest)
}

// Holder returns the broker that holds the registry.
func (b *Central) Holder() api.BrokerID { return b.holder }

// Holder returns "": each broker holds the registry.
func (b *Flooded) Holder() api.BrokerID { return "" }

// Rerouted does nothing: there is no holder to elect.
func (b *Flooded) Rerouted() {}
