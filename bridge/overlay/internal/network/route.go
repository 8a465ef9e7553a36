package network

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// onNotify passes a reading on, once over each link, and then delivers it to the keys
// whose edge is here: what the edge sends for that must not come between.
func (b *Network) onNotify(m *api.NotifyMessage) {
	if m.Reading == nil {
		return
	}
	for _, h := range m.Hits {
		r := b.routes[h.Key]
		switch {
		case r == nil:
			b.Stats.Stray++
		case !b.local(r):
			r.Known = max(r.Known, h.Seq)
			b.Tell(r.Down, &api.NotifyMessage{Reading: m.Reading, Hits: []api.KeyHit{h}})
		}
	}
	for i := range m.Hits {
		if r := b.routes[m.Hits[i].Key]; r != nil && b.local(r) {
			b.edge.Notified(m.Reading, &m.Hits[i])
		}
	}
}

// Route is what a broker on the way of a key knows of it.
type Route struct {
	key     api.Key
	Epoch   api.Epoch
	Down    api.BrokerID   // towards the client; this broker: the client's edge is here
	Up      api.BrokerID   // towards the source; "": no way up, or this is the source
	Rest    []api.BrokerID // the path from here to the source, of the way up
	dropped bool
	exact   bool            // the way up is that path: no junction on it has kept a way of its own
	num     uint64          // as the newest subscribe told it
	cursor  protocol.Cursor // likewise
	Known   uint64          // the highest number that subscribes told of, or that has passed here
	Hash    api.Hash        // of the set
	lease   api.Instant     // until when it lives without a refresh; an edge's own have none
}

// NewestEpoch returns the newest epoch that is known of a key: that of its
// route; a source broker that lost the route in a crash has it in its store.
func (b *Network) NewestEpoch(k api.Key) (epoch api.Epoch, num uint64, known bool) {
	epoch, num, known = b.source.EpochOf(k)
	if r := b.routes[k]; r != nil {
		return r.Epoch, r.num, true
	}
	return epoch, num, known
}

// onSubscribe takes a neighbour's subscribe: S1 to S7.
func (b *Network) onSubscribe(from api.BrokerID, m *api.SubscribeMessage) {
	k := m.Key
	if b.IsDead(k) { // U3
		b.Tell(from, &api.GoneMessage{Key: k})
		return
	}
	b.source.HearOf(from, k, m.Epoch, m.Known, m.Cursor)
	if newest, num, known := b.NewestEpoch(k); known && newest.Compare(m.Epoch) > 0 { // S1
		b.fetch(from, k, newest, num, api.FetchID{}, "")
		return
	}
	if r := b.routes[k]; r != nil && r.Epoch == m.Epoch && m.Missing == nil { // S2
		return
	}
	source := k.Source == b.Config.ID
	if source && !b.source.TakeInFrom(from, m) { // S7
		return
	}
	path := m.Path
	if len(path) == 0 || path[0] != b.Config.ID {
		path = nil
	}
	made := b.turn(from, m, path)
	if source && (made || m.Missing != nil) { // S6
		missing := api.Missing{From: m.Num + 1}
		if m.Missing != nil && (m.Missing.From > 0 || !made) {
			missing = *m.Missing
		}
		b.source.Fill(k, missing)
	}
}

// Subscribe takes the subscribe of the edge here.
func (b *Network) Subscribe(m *api.SubscribeMessage) { b.turn(b.Config.ID, m, b.Path(m.Key.Source)) }

// turn has a key's route lead to whoever subscribes: a neighbour, or the edge here.
// It makes one if there is none (S4), and reports that; else this broker is the
// junction (S5), or the edge again (S3).
func (b *Network) turn(from api.BrokerID, m *api.SubscribeMessage, path []api.BrokerID) (made bool) {
	source := m.Key.Source == b.Config.ID
	r := b.routes[m.Key]
	if r == nil {
		r = &Route{key: m.Key, Epoch: m.Epoch, Down: from, num: m.Num, cursor: m.Cursor, Known: max(m.Known, b.passed[m.Key].number), Hash: m.Hash, lease: b.Lease()}
		b.routes[m.Key] = r
		if !source {
			b.join(r, path, m.Set, m.Missing)
		}
		return true
	}
	old, changed := r.Down, r.Hash != m.Hash
	// An older attachment's subscribe may have been turned back on its way (S1).
	r.exact = r.exact && old == from && r.Epoch.Attachment == m.Epoch.Attachment
	r.Epoch, r.Down, r.num, r.Hash, r.lease = m.Epoch, from, m.Num, m.Hash, b.Lease()
	r.cursor, r.Known = m.Cursor, max(r.Known, m.Known, b.edge.KnownOf(r.key))
	switch {
	case old == from:
	case old == b.Config.ID:
		b.Towards(r.key, b.edge.HandOver(r.key, m.Epoch, m.Num), "")
	default:
		b.fetch(old, r.key, m.Epoch, m.Num, api.FetchID{}, "")
	}
	switch {
	case source:
	case m.Missing != nil || r.Up == "":
		b.join(r, path, m.Set, m.Missing)
	case changed:
		b.join(r, r.Rest, m.Set, nil)
	}
	return false
}

// Begin makes the route of a key whose edge is here one without a way up: its source
// is here, too, or the way is yet to be found. What another branch holds is fetched.
func (b *Network) Begin(k api.Key, epoch api.Epoch, num uint64, hash api.Hash) {
	r := b.routes[k]
	if r == nil {
		r = &Route{key: k, num: num}
		b.routes[k] = r
	}
	old := r.Down
	r.Epoch, r.Down, r.Up, r.Rest, r.Hash = epoch, b.Config.ID, "", nil, hash
	if old != "" && old != b.Config.ID {
		b.fetch(old, k, epoch, num, api.FetchID{}, "")
	}
}

// RouteOf returns a key's route, which is the network's; nil if there is none.
func (b *Network) RouteOf(k api.Key) *Route { return b.routes[k] }

// DropRoute removes a key's route, if it has one.
func (b *Network) DropRoute(k api.Key) {
	if r := b.routes[k]; r != nil {
		r.dropped = true
		delete(b.routes, k)
	}
}

// Current reports whether RouteOf would still return this route, which may be nil.
func (r *Route) Current() bool { return r != nil && !r.dropped }

// join sends the subscription on to the next broker of a path that begins here. Only
// one that goes all the way to the source, as a renewal does, is sure to lead the key
// along that path.
func (b *Network) join(r *Route, path []api.BrokerID, set *api.SetChange, missing *api.Missing) {
	if len(path) > 1 {
		if _, up := b.topology.Session(path[1]); up {
			r.exact = missing != nil || r.exact && r.Up != "" && slices.Equal(r.Rest, path)
			r.Up, r.Rest = path[1], path
			b.Tell(r.Up, &api.SubscribeMessage{
				Key: r.key, Epoch: r.Epoch, Num: r.num, Known: r.Known, Cursor: r.cursor, Path: path[1:], Hash: r.Hash, Set: set, Missing: missing,
			})
			return
		}
	}
	b.broken(r, b.linkState(b.Config.ID))
}

// broken takes note that the way up is lost. B1: an edge renews by another
// path. B2: others take the route away and tell the broker below.
func (b *Network) broken(r *Route, state *api.LinkState) {
	r.Up = ""
	if !b.local(r) {
		if r.Known > 0 {
			b.passed[r.key] = passed{r.Known, b.Lease()}
		}
		b.DropRoute(r.key)
	}
	b.sendDown(r, &api.BrokenMessage{Key: r.key, Link: state})
}

// passed is the highest number of a key that a broker on its way knew of when it
// took the route away: it may still be in transit to the edge, which says nothing
// of it in a subscribe that crosses it. So it goes into the next route.
type passed struct {
	number uint64
	until  api.Instant
}

// Down sends a message towards a key's client.
func (b *Network) Down(k api.Key, m api.Message) {
	if r := b.routes[k]; r != nil {
		b.sendDown(r, m)
	}
}

// sendDown sends it on the way that a route leads, or to the edge here.
func (b *Network) sendDown(r *Route, m api.Message) {
	if b.local(r) {
		b.edge.Take(m)
		return
	}
	b.Tell(r.Down, m)
}

// local reports whether the client's edge is here.
func (b *Network) local(r *Route) bool { return r.Down == b.Config.ID }
