package network

import (
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// fetch is a fetch that this broker has sent or passed on, and that is not
// answered yet.
type fetch struct {
	id    api.FetchID
	epoch api.Epoch
	back  api.BrokerID // who asked for it; "": this broker, as junction
	to    api.BrokerID
	done  bool // its last mark has come, or will not come any more
}

// fetch sends a fetch down an abandoned branch, or passes one on (F3).
func (b *Network) fetch(to api.BrokerID, k api.Key, epoch api.Epoch, num uint64, id api.FetchID, back api.BrokerID) {
	if id == (api.FetchID{}) {
		b.lastFetch = max(b.lastFetch+1, uint64(max(b.Now(), 0))) // higher than in any earlier life
		id = api.FetchID{Broker: b.Config.ID, Number: b.lastFetch}
		b.Stats.Fetches++
	}
	_, up := b.topology.Session(to)
	b.fetches[k] = append(b.fetches[k], &fetch{id: id, epoch: epoch, back: back, to: to, done: !up})
	b.Tell(to, &api.FetchMessage{Key: k, Epoch: epoch, Num: num, ID: id})
	b.finish(k)
}

// fetchesFrom reports whether a fetch to a neighbour is under way for a newer
// attachment than the given one.
func (b *Network) fetchesFrom(neighbour api.BrokerID, k api.Key, epoch api.Epoch) bool {
	return slices.ContainsFunc(b.fetches[k], func(f *fetch) bool { return f.to == neighbour && !f.done && f.epoch.Compare(epoch) > 0 })
}

// onFetch takes a neighbour's fetch: F1 to F3.
func (b *Network) onFetch(from api.BrokerID, m *api.FetchMessage) {
	b.source.HearOf(from, m.Key, m.Epoch, m.Num, protocol.Cursor{})
	r := b.routes[m.Key]
	if r == nil || r.Epoch.Compare(m.Epoch) >= 0 { // F1
		b.Tell(from, &api.ReplayMessage{Key: m.Key, Last: true, ID: m.ID})
		if r != nil && r.Epoch.Compare(m.Epoch) > 0 && m.Key.Source != b.Config.ID {
			b.joinAgain(r)
		}
		return
	}
	if !b.local(r) { // F3
		b.DropRoute(m.Key)
		b.fetch(r.Down, m.Key, m.Epoch, m.Num, m.ID, from)
		return
	}
	items := b.edge.HandOver(m.Key, m.Epoch, m.Num) // F2
	if m.IsForSource() && len(items) > 1 {
		items = items[len(items)-1:] // its number shows the source a store that was rolled back
	}
	b.DropRoute(m.Key)
	b.Replay(from, m.Key, items)
	b.fetches[m.Key] = append(b.fetches[m.Key], &fetch{id: m.ID, epoch: m.Epoch, back: from, done: true})
	b.finish(m.Key)
}

// joinAgain sends the newest subscribe up again, for upstream has turned away
// from it. An edge may choose a path anew; a broker on the way keeps its own,
// since another could lead through its own client side.
func (b *Network) joinAgain(r *Route) {
	if !b.local(r) {
		b.join(r, r.Rest, nil, nil)
		return
	}
	if set, known := b.edge.SetOf(r.key); set != nil {
		r.Known = max(r.Known, known)
		path := b.Path(r.key.Source)
		if b.topology.Weighted() && r.Up != "" { // else its way would not be known any more, nor watched (H6)
			path = r.Rest
		}
		b.join(r, path, set, nil)
	}
}

// Replay sends items, in messages of bounded size.
func (b *Network) Replay(to api.BrokerID, k api.Key, items []api.Item) {
	first, size := 0, 0
	for i := range items {
		one := api.SizeOfItem(&items[i])
		if size+one > b.Config.ReplayBytes && i > first {
			b.Tell(to, &api.ReplayMessage{Key: k, Items: items[first:i:i]})
			first, size = i, 0
		}
		size += one
	}
	if first < len(items) {
		b.Tell(to, &api.ReplayMessage{Key: k, Items: items[first:]})
	}
}

// onReplay takes what an old edge or the source sends: R1 to R3.
func (b *Network) onReplay(from api.BrokerID, m *api.ReplayMessage) {
	highest := uint64(0)
	for i := range m.Items {
		highest = max(highest, m.Items[i].To)
	}
	if !b.source.HearOf("", m.Key, api.Epoch{}, highest, protocol.Cursor{}) {
		b.Towards(m.Key, m.Items, from)
	}
	if !m.Last {
		return
	}
	// Where routes led in a circle a fetch has come by here more than once. The
	// answers come back the other way: the last one first.
	for _, f := range slices.Backward(b.fetches[m.Key]) {
		if f.id == m.ID && !f.done {
			f.done = true
			b.finish(m.Key)
			return
		}
	}
}

// Towards sends items on to the client: R1 down the route; R2 without one, or
// with one that leads back to where they come from, to whoever fetched last. So
// too with one that a late subscribe of an older attachment has made to where a
// fetch is under way, which the items would come behind.
func (b *Network) Towards(k api.Key, items []api.Item, from api.BrokerID) {
	if len(items) == 0 {
		return
	}
	r := b.routes[k]
	if r != nil && b.local(r) {
		b.edge.Take(&api.ReplayMessage{Key: k, Items: items})
		return
	}
	if r != nil {
		r.Known = max(r.Known, items[len(items)-1].To)
	}
	var newest *fetch
	for _, f := range b.fetches[k] {
		if f.back != "" && (newest == nil || f.epoch.Compare(newest.epoch) > 0) {
			newest = f
		}
	}
	stale := r != nil && newest != nil && newest.epoch.Compare(r.Epoch) > 0 // a late subscribe has made the route
	to := api.BrokerID("")
	if r != nil && r.Down != from && !stale && !b.fetchesFrom(r.Down, k, r.Epoch) {
		to = r.Down
	} else {
		if newest == nil {
			b.Stats.Undeliverable++
			return
		}
		to = newest.back
	}
	b.Replay(to, k, items)
}

// finish is R3: the mark that ends a fetch goes back as soon as no older fetch
// of the key is still awaited here.
func (b *Network) finish(k api.Key) {
	all := b.fetches[k]
	var awaited *api.Epoch
	for _, f := range all {
		if !f.done && (awaited == nil || f.epoch.Compare(*awaited) < 0) {
			awaited = &f.epoch
		}
	}
	rest := all[:0]
	for _, f := range all {
		if !f.done || awaited != nil && f.epoch.Compare(*awaited) > 0 {
			rest = append(rest, f)
			continue
		}
		if f.back != "" {
			b.Tell(f.back, &api.ReplayMessage{Key: k, Last: true, ID: f.id})
		}
	}
	clear(all[len(rest):])
	if b.fetches[k] = rest; len(rest) == 0 {
		delete(b.fetches, k)
	}
}

// fetchedKeys returns the keys that fetches are under way for, in order.
func (b *Network) fetchedKeys() []api.Key {
	return slices.SortedFunc(maps.Keys(b.fetches), api.Key.Compare)
}
