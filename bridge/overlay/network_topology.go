package overlay

import (
	"slices"

	"callboard/bridge/overlay/internal/topology"
)

// maxBrokers bounds what is kept of the network's topology, maxHops how far a
// message to the registry goes.
const (
	maxBrokers = 4096
	maxHops    = 64
)

// linkUp begins a session with a neighbour: it is told all link states.
func (b *network) linkUp(in *LinkUp) {
	if in.Neighbour == "" || in.Neighbour == b.cfg.ID {
		return
	}
	if _, up := b.topology.Session(in.Neighbour); up {
		b.lostLink(in.Neighbour)
	}
	first := !b.networked
	b.networked = true
	b.topology.SetLink(in.Neighbour, in.Session, in.Cost)
	if first { // whose the clients' ids are, before anybody else claims them
		b.edge.lookUpAll()
	}
	b.ownState()
	for _, id := range b.topology.Brokers() {
		if id != b.cfg.ID {
			b.tell(in.Neighbour, b.linkState(id))
		}
	}
	b.registry.linkUp(in.Neighbour)
	b.tasks.linkUp(in.Neighbour)
	if in.Foreign {
		b.source.linkForeign(in.Neighbour)
	}
}

// linkCosts tells all that costs have changed (H2).
func (b *network) linkCosts(in *LinkCosts) {
	t, changed := &b.topology, false
	for _, l := range in.Links {
		if session, up := t.Session(l.Neighbour); up && session == l.Session {
			changed = t.UpdateCost(l.Neighbour, l.Cost) || changed
		}
	}
	if changed {
		b.ownState()
		b.edge.reviewWays()
	}
}

// linkDown ends it.
func (b *network) linkDown(in *LinkDown) {
	if session, up := b.topology.Session(in.Neighbour); up && session == in.Session {
		b.lostLink(in.Neighbour)
	}
}

// lostLink applies B1, B2 and F to what the link carried.
func (b *network) lostLink(neighbour BrokerID) {
	b.topology.DropLink(neighbour)
	delete(b.frames, neighbour)
	b.ownState()
	var lost []*route
	for _, r := range b.routes {
		if r.up == neighbour {
			lost = append(lost, r)
		}
	}
	slices.SortFunc(lost, func(r, s *route) int { return r.key.Compare(s.key) })
	state := *b.linkState(b.cfg.ID)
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
func (b *network) ownState() {
	number := uint64(max(b.now, 1))
	if old := b.linkState(b.cfg.ID); old != nil {
		number = max(number, old.Number+1)
	}
	b.numberOwnState(number)
}

func (b *network) numberOwnState(number uint64) {
	b.announced = b.now
	own := LinkState{Broker: b.cfg.ID, Number: number, URL: b.cfg.URL, Neighbours: slices.Clone(b.topology.Neighbours()), Costs: b.topology.OwnCosts()}
	b.keepState(&own)
	b.flood(&own, "")
}

func (b *network) keepState(s *LinkState) {
	changed, relinked := b.topology.Put((*topology.State)(s), b.now)
	b.linksChanged = b.linksChanged || changed
	b.rerouted = b.rerouted || relinked // what links cost decides of no broker whether it is in reach
}

func (b *network) flood(s *LinkState, but BrokerID) {
	for _, id := range b.topology.Neighbours() {
		if id != but {
			b.tell(id, s)
		}
	}
}

// learn takes a link state in, and passes it on if it is news.
func (b *network) learn(s *LinkState, from BrokerID) {
	if s == nil || s.Broker == "" || len(s.Neighbours) > maxBrokers || !s.costsRight() {
		return
	}
	old := b.linkState(s.Broker)
	switch {
	case s.Broker == b.cfg.ID:
		if old == nil || s.Number > old.Number { // of an earlier life
			b.numberOwnState(s.Number + 1)
		}
		return
	case old != nil && old.Number >= s.Number:
		if old.Number == s.Number {
			b.topology.Refresh(s.Broker, b.now)
		}
		return
	case old == nil && b.topology.Len() >= maxBrokers:
		return
	}
	b.keepState(s)
	b.flood(s, from)
	if b.linksChanged { // a state that is only announced again opens no way
		b.linksChanged = false
		b.edge.reviewWays()
	}
}

// announce floods this broker's state again a few times in a session time, so
// that those who have forgotten it, for whatever reason, learn of it again.
func (b *network) announce() {
	if b.now-b.announced >= Instant(b.cfg.Inbox.Keep)/4 {
		b.ownState()
	}
}

// linkState returns a broker's link state, or nil.
func (b *network) linkState(id BrokerID) *LinkState { return (*LinkState)(b.topology.State(id)) }

// knows reports whether something is known of a broker's links.
func (b *network) knows(id BrokerID) bool { return b.linkState(id) != nil }

// heardOf is when a broker was in reach last, or told of its links.
func (b *network) heardOf(id BrokerID) Instant {
	return b.topology.Heard(id)
}

// others lists all other brokers that are known, in reach or not.
func (b *network) others() []BrokerID {
	all := make([]BrokerID, 0, b.topology.Len())
	for _, id := range b.topology.Brokers() {
		if id != b.cfg.ID {
			all = append(all, id)
		}
	}
	return all
}

// forgetBrokers forgets brokers that have been out of reach for the session time.
func (b *network) forgetBrokers() {
	before := b.now - Instant(b.cfg.Inbox.Keep)
	b.topology.Expire(b.now, before)
}

// neighbours returns those whose link is up, sorted.
func (b *network) neighbours() []BrokerID { return b.topology.Neighbours() }

// LinkStates returns the network as this broker knows it, by broker.
func (b *Broker) LinkStates() []LinkState { return b.network.linkStates() }

func (b *network) linkStates() []LinkState {
	all := make([]LinkState, 0, b.topology.Len())
	for _, id := range b.topology.Brokers() {
		all = append(all, *b.linkState(id))
	}
	return all
}

// sameFrame returns the one of a flush's frames that has the very messages; nil
// if none has.
func sameFrame(frames []Output, messages []Message) *Frame {
	for _, out := range frames {
		if f := out.(*Frame); slices.Equal(f.Messages, messages) {
			return f
		}
	}
	return nil
}
