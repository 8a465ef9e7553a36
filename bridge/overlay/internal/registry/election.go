package registry

import (
	"cmp"
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// maxSpares is how many of the next candidates for the registry keep a copy of its robots.
const maxSpares = 2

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
	var absent api.BrokerID
	if holder != b.Config.ID && !b.network.Reaches(holder) {
		absent = holder
		holder = lowestElector(b.Config.ID, states)
	}
	informed := b.keepers()
	hasChanged := holder != b.holder
	if hasChanged {
		b.lostHolders[b.holder] = b.heard
		b.holder = holder
		b.heard = b.Now()
	}
	maps.DeleteFunc(b.lostHolders, func(id api.BrokerID, _ api.Instant) bool { return !b.isLost(id) })
	b.assignRoles(states)
	b.held.substituteFor(absent)
	for _, id := range b.keepers() {
		isNew := !slices.Contains(informed, id) || id == holder && hasChanged
		if isNew && b.Networked() {
			b.network.Route(id, b.source.Registration(true))
		}
	}
	if hasChanged {
		b.edge.LookUpAll()
	}
}

// assignRoles chooses the spares, and notes which brokers take their refusals from another holder.
func (b *Central) assignRoles(electors []api.LinkState) {
	b.spares = nil
	clear(b.held.servedElsewhere)
	for _, s := range electors {
		if s.Broker != b.holder && len(b.spares) < maxSpares {
			b.spares = append(b.spares, s.Broker)
		}
		if !b.isHere() {
			b.held.servedElsewhere[s.Broker] = true
		}
	}
}

// keepers returns the brokers that this one registers with: the holder and the spares.
func (b *Central) keepers() []api.BrokerID { return append([]api.BrokerID{b.holder}, b.spares...) }

// forgetIfRetired drops the registrations that a former holder or spare no longer receives, since they would go stale.
func (b *Central) forgetIfRetired() {
	if slices.Contains(b.spares, b.Config.ID) {
		return
	}
	for _, id := range base.SortedKeys(b.held.brokers) {
		if b.held.servedElsewhere[id] {
			b.held.forgetBroker(id)
		}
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
	for _, s := range states {
		if s.Named == s.Broker && (namedElector == "" || s.Broker == self) {
			namedElector = s.Broker
		}
		if s.Named != "" && (named == "" || s.Named < named) {
			named = s.Named
		}
	}
	return cmp.Or(namedElector, named, lowestElector(self, states))
}

func lowestElector(self api.BrokerID, states []api.LinkState) api.BrokerID {
	if len(states) == 0 {
		return self
	}
	return min(self, states[0].Broker)
}

// substituteFor notes the named registry that is unreachable, or "". The brokers that name it have not
// registered here, so their robots are unknown.
func (b *registry) substituteFor(absent api.BrokerID) {
	if absent == b.absent {
		return
	}
	b.absent = absent
	names := map[string]bool{}
	for name := range b.claims { // order decides nothing
		names[name] = true
	}
	b.holdAll(names, "")
	for _, id := range base.SortedKeys(b.brokers) {
		b.refuse(id)
	}
}

// mayBelongToUnknown reports whether the absent registry may have given a name to a broker that is
// unknown here, because each known broker with that name was refused it.
func (b *registry) mayBelongToUnknown(name string) bool {
	if b.absent == "" {
		return false
	}
	for _, all := range b.robots { // any one: order decides nothing
		if one := all[name]; one != nil && !one.Refused {
			return false
		}
	}
	return true
}

// AbsentRegistry returns the named registry that an elected one substitutes for, or "".
func (b *Central) AbsentRegistry() api.BrokerID { return b.held.absent }

// AbsentRegistry returns "": each broker holds the registry.
func (b *Flooded) AbsentRegistry() api.BrokerID { return "" }

// Holder returns the broker that holds the registry.
func (b *Central) Holder() api.BrokerID { return b.holder }

// Holder returns "": each broker holds the registry.
func (b *Flooded) Holder() api.BrokerID { return "" }

// Rerouted does nothing: there is no holder to elect.
func (b *Flooded) Rerouted() {}
