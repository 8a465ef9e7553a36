package registry

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
	"callboard/bridge/overlay/internal/network"
)

// Central is the registry of mode one, as each broker has it: what edge and source
// say goes to the broker that holds it.
type Central struct {
	env.Env
	edge    Edge
	source  Source
	network Network

	holder api.BrokerID   // configured or elected
	spares []api.BrokerID // the next candidates for holder

	lostHolders map[api.BrokerID]api.Instant // former holders that are unreachable, and when each answered last

	held   *registry               // which hears of nothing at a broker that is neither holder nor spare
	heard  api.Instant             // when it answered last
	places map[string]api.BrokerID // where robots answered from
}

// NewCentral returns a broker's part of the registry of mode one.
func NewCentral(s env.Env, edge Edge, source Source, network Network) *Central {
	return &Central{
		Env:         s,
		edge:        edge,
		source:      source,
		network:     network,
		holder:      s.Config.Registry,
		lostHolders: map[api.BrokerID]api.Instant{},
		held:        newRegistry(s, network),
		places:      map[string]api.BrokerID{},
	}
}

// isHere reports whether this broker holds the registry.
func (b *Central) isHere() bool { return b.holder == b.Config.ID }

// serves reports whether this broker accepts registrations and lookups. One that elects always does,
// because others may name it, or learn of an election first.
func (b *Central) serves() bool { return b.isHere() || b.Config.ElectsRegistry }

// Away reports whether the registry is out of reach (G3).
func (b *Central) Away() bool {
	return !b.isHere() && (b.heard+3*api.Instant(b.Config.Heartbeat) <= b.Now() || !b.network.Reaches(b.holder))
}

// Reachable reports whether links lead to the registry.
func (b *Central) Reachable() bool { return b.isHere() || b.network.Reaches(b.holder) }

// SendLookup sends an edge's question to the registry (G1).
func (b *Central) SendLookup(m *api.Lookup) { b.network.Route(b.holder, m) }

// NewestAttachment knows none: the registry reports them in its answers (G2).
func (b *Central) NewestAttachment(string) (uint64, bool) { return 0, false }

// EdgeOf returns "": the answer to a lookup names the previous edge.
func (b *Central) EdgeOf(string) api.BrokerID { return "" }

// ClientWith returns the client that has an id, or "" if this broker knows of none.
func (b *Central) ClientWith(id string) string { return b.held.clientWith(id) }

// RemembersNamed reports that the registry does: its answers name them.
func (b *Central) RemembersNamed() bool { return true }

// Watch asks the source broker itself.
func (b *Central) Watch(id api.BrokerID, m *api.Watch, _ bool) { b.network.Route(id, m) }

// AskOthers asks all brokers in reach.
func (b *Central) AskOthers(of api.BrokerID, version uint64) {
	for _, id := range b.network.Reachable() {
		b.network.Route(id, &api.Watch{Of: of, Version: version})
	}
}

// Register sends the source's advertisements to the registry.
func (b *Central) Register() {
	if b.Networked() {
		b.sendRegistration(b.source.Registration(true))
	}
}

// sendRegistration also informs the spares, so that the next holder knows the robots of a failed broker.
func (b *Central) sendRegistration(m *api.Register) {
	b.network.Route(b.holder, m)
	for _, id := range b.spares {
		b.network.Route(id, m)
	}
}

// TellStates has the source notify the edges that watch its robots.
func (b *Central) TellStates() { b.source.TellWatchers() }

// Take takes what is said to the registry, if it is here, and what it answers.
func (b *Central) Take(from api.BrokerID, body api.RegistryMessage) {
	switch m := body.(type) {
	case *api.Register:
		if b.serves() {
			b.held.onRegister(from, m)
		}
		return
	case *api.Lookup:
		if b.serves() {
			b.held.onLookup(from, m)
		}
		return
	case *api.RegisterAgain:
		if from == b.holder || slices.Contains(b.spares, from) {
			b.network.Route(from, b.source.Registration(true))
		}
		return
	}
	if from != b.holder {
		return
	}
	switch m := body.(type) {
	case *api.Refusals:
		b.source.OnRefusals(m)
	case *api.Sources:
		b.heard = b.Now()
		b.edge.OnSources(m)
	}
}

// Hear takes nothing: nothing is flooded.
func (b *Central) Hear(api.BrokerID, api.Message) {}

// LinkUp has the source register again.
func (b *Central) LinkUp(api.BrokerID) { b.source.HastenRegister() }

// WhereIs returns the broker that a question about a robot goes to: one that
// answered such before, or the registry.
func (b *Central) WhereIs(robot string) (to api.BrokerID, passesOn bool) {
	if at := b.places[robot]; at != "" && (b.network.Reaches(at) || !b.network.Reaches(b.holder)) { // else it may have moved
		return at, false
	}
	return b.holder, true
}

// AnsweredFrom takes note of where a robot is, or is not any more; it reports
// whether another broker may read it now.
func (b *Central) AnsweredFrom(robot string, from api.BrokerID, found bool) (elsewhere bool) {
	switch {
	case !found && b.places[robot] == from:
		delete(b.places, robot)
		return true
	case found:
		if len(b.places) >= network.MaxCalls {
			clear(b.places)
		}
		b.places[robot] = from
	}
	return false
}

// ReaderOf returns the broker that has a robot's name, "" if none has; if the
// registry is here, or this broker is a spare or substitute that knows the robot.
func (b *Central) ReaderOf(robot string) (at api.BrokerID, known bool) {
	at = b.held.holders[robot]
	knowsAll := b.isHere() && b.held.absent == ""
	return at, knowsAll || b.serves() && at != ""
}

// Pass does what a period asks for.
func (b *Central) Pass() {
	b.sendRegistration(b.source.Registration(false))
	b.edge.LookUpAll()
	b.forgetIfRetired()
	b.held.forgetDirectory()
	b.held.holdRefused()
	b.held.nameFresh("")
}

// EndStep does nothing: no message is deferred.
func (b *Central) EndStep() {}

// Due returns Never: no message is deferred.
func (b *Central) Due() api.Instant { return api.Never }

// Advertised returns the broker that has a robot's name, and its advertisement. Only the holder
// and the spares know any.
func (b *Central) Advertised(robot string) (at api.BrokerID, a api.Advertisement, found bool) {
	return b.held.Advertised(robot)
}

// RobotNames returns the names that Advertised knows, in order.
func (b *Central) RobotNames() []string { return b.held.RobotNames() }
