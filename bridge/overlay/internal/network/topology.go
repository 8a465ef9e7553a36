package network

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/topology"
)

// maxHops bounds how far a routed message travels.
const maxHops = 64

// LinkUp begins a session with a neighbour: it is told all link states.
func (b *Network) LinkUp(in *api.LinkUp) {
	if in.Neighbour == "" || in.Neighbour == b.Config.ID {
		return
	}
	if _, up := b.topology.Session(in.Neighbour); up {
		b.lostLink(in.Neighbour)
	}
	first := !b.Networked()
	b.SetNetworked()
	b.topology.SetLink(in.Neighbour, in.Session, in.Cost)
	b.noteNamed(in.Neighbour, in.Registry)
	if first { // whose the clients' ids are, before anybody else claims them
		b.edge.LookUpAll()
	}
	b.ownState()
	for _, id := range b.topology.Brokers() {
		if id != b.Config.ID {
			b.Tell(in.Neighbour, b.linkState(id))
		}
	}
	b.registry.LinkUp(in.Neighbour)
	b.tasks.LinkUp(in.Neighbour)
	if in.Foreign {
		b.source.LinkForeign(in.Neighbour)
	}
}

// LinkCosts tells all that costs have changed (H2).
func (b *Network) LinkCosts(in *api.LinkCosts) {
	t, changed := &b.topology, false
	for _, l := range in.Links {
		if session, up := t.Session(l.Neighbour); up && session == l.Session {
			changed = t.UpdateCost(l.Neighbour, l.Cost) || changed
		}
	}
	if changed {
		b.ownState()
		b.edge.ReviewWays()
	}
}

// LinkDown ends it.
func (b *Network) LinkDown(in *api.LinkDown) {
	if session, up := b.topology.Session(in.Neighbour); up && session == in.Session {
		b.lostLink(in.Neighbour)
	}
}

// lostLink applies B1, B2 and F to what the link carried.
func (b *Network) lostLink(neighbour api.BrokerID) {
	b.topology.DropLink(neighbour)
	delete(b.frames, neighbour)
	b.ownState()
	var lost []*Route
	for _, r := range b.routes {
		if r.Up == neighbour {
			lost = append(lost, r)
		}
	}
	slices.SortFunc(lost, func(r, s *Route) int { return r.key.Compare(s.key) })
	state := *b.linkState(b.Config.ID)
	for _, r := range lost {
		b.broken(r, &state)
	}
	for _, k := range b.fetchedKeys() {
		for _, f := range b.fetches[k] {
			if f.to == neighbour {
				f.done = true
			}
		}
		b.finish(k)
	}
}

// ownState tells all neighbours which links are up.
func (b *Network) ownState() {
	number := uint64(max(b.Now(), 1))
	if old := b.linkState(b.Config.ID); old != nil {
		number = max(number, old.Number+1)
	}
	b.numberOwnState(number)
}

func (b *Network) numberOwnState(number uint64) {
	b.announced = b.Now()
	own := api.LinkState{Broker: b.Config.ID, Number: number, URL: b.Config.URL, Neighbours: slices.Clone(b.topology.Neighbours()), Costs: b.topology.OwnCosts()}
	own.Elects = b.Config.ElectsRegistry
	own.Named = b.namedRegistry()
	b.keepState(&own)
	b.flood(&own, "")
}

func (b *Network) keepState(s *api.LinkState) {
	changed, relinked := b.topology.Put((*topology.State)(s), b.Now())
	b.linksChanged = b.linksChanged || changed
	b.rerouted = b.rerouted || relinked // what links cost decides of no broker whether it is in reach
}

func (b *Network) flood(s *api.LinkState, but api.BrokerID) {
	for _, id := range b.topology.Neighbours() {
		if id != but {
			b.Tell(id, s)
		}
	}
}

// learn takes a link state in, and passes it on if it is news.
func (b *Network) learn(s *api.LinkState, from api.BrokerID) {
	if s == nil || s.Broker == "" || len(s.Neighbours) > api.MaxBrokers || !api.CostsRight(s) {
		return
	}
	old := b.linkState(s.Broker)
	switch {
	case s.Broker == b.Config.ID:
		if old == nil || s.Number > old.Number { // of an earlier life
			b.numberOwnState(s.Number + 1)
		}
		return
	case old != nil && old.Number >= s.Number:
		if old.Number == s.Number {
			b.topology.Refresh(s.Broker, b.Now())
		}
		return
	case old == nil && b.topology.Len() >= api.MaxBrokers:
		return
	}
	b.keepState(s)
	b.flood(s, from)
	if b.linksChanged { // a state that is only announced again opens no way
		b.linksChanged = false
		b.edge.ReviewWays()
	}
}

// Announce floods this broker's state again a few times in a session time, so
// that those who have forgotten it, for whatever reason, learn of it again.
func (b *Network) Announce() {
	if b.Now()-b.announced >= api.Instant(b.Config.Inbox.Keep)/4 {
		b.ownState()
	}
}

// linkState returns a broker's link state, or nil.
func (b *Network) linkState(id api.BrokerID) *api.LinkState {
	return (*api.LinkState)(b.topology.State(id))
}

// Knows reports whether something is known of a broker's links.
func (b *Network) Knows(id api.BrokerID) bool { return b.linkState(id) != nil }

// HeardOf is when a broker was in reach last, or told of its links.
func (b *Network) HeardOf(id api.BrokerID) api.Instant {
	return b.topology.Heard(id)
}

// Others lists all other brokers that are known, in reach or not.
func (b *Network) Others() []api.BrokerID {
	all := make([]api.BrokerID, 0, b.topology.Len())
	for _, id := range b.topology.Brokers() {
		if id != b.Config.ID {
			all = append(all, id)
		}
	}
	return all
}

// ForgetBrokers forgets brokers that have been out of reach for the session time.
func (b *Network) ForgetBrokers() {
	before := b.Now() - api.Instant(b.Config.Inbox.Keep)
	b.topology.Expire(b.Now(), before)
	b.forgetNamed()
}

// Neighbours returns those whose link is up, sorted.
func (b *Network) Neighbours() []api.BrokerID { return b.topology.Neighbours() }

func (b *Network) LinkStates() []api.LinkState {
	all := make([]api.LinkState, 0, b.topology.Len())
	for _, id := range b.topology.Brokers() {
		all = append(all, *b.linkState(id))
	}
	return all
}

// sameFrame returns the one of a flush's frames that has the very messages; nil
// if none has.
func sameFrame(frames []api.Output, messages []api.Message) *api.Frame {
	for _, out := range frames {
		if f := out.(*api.Frame); slices.Equal(f.Messages, messages) {
			return f
		}
	}
	return nil
}
