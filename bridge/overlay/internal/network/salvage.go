package network

import "callboard/bridge/overlay/api"

// Salvaging (H8). A link that is gone holds up what was sent over it, until the edge has heard
// of that and has asked the source again. So whoever sent it keeps it for a moment, and sends it
// on by another path as soon as the link is overdue.

// trailBytes is how much a trail holds.
const trailBytes = 512 << 10

// trail is what was sent over a link lately, the oldest first.
type trail struct {
	sent  []sentItem
	bytes int
}

// sentItem is an item on its way to a key's edge.
type sentItem struct {
	api.Item
	key  api.Key
	edge api.BrokerID
	at   api.Instant
}

// trim drops what was sent before a time, and what there is no room for.
func (t *trail) trim(before api.Instant) {
	for len(t.sent) > 0 && (t.sent[0].at < before || t.bytes > trailBytes) {
		t.bytes -= api.SizeOfItem(&t.sent[0].Item)
		t.sent[0] = sentItem{}
		t.sent = t.sent[1:]
	}
}

// trailsBegin returns how far back trails reach: a third of a period. A link that is gone is
// overdue sooner.
func (b *Network) trailsBegin() api.Instant { return b.Now() - api.Instant(b.Config.Heartbeat)/3 }

// followFrames keeps what this step sends over links that have a cost, and salvages the
// trails of those that are overdue.
func (b *Network) followFrames() {
	t := &b.topology
	if !t.HasOwnCosts() {
		return
	}
	for _, id := range t.Neighbours() {
		if t.OwnCost(id) > 0 {
			b.follow(id)
		}
		if t.OwnCost(id) == api.MaxCost {
			b.salvage(id)
		}
	}
}

// follow puts the items of this step's frame to a neighbour into the link's trail. What is
// being salvaged is not among them: copies would beget copies.
func (b *Network) follow(to api.BrokerID) {
	for _, m := range b.frames[to] {
		switch m := m.(type) {
		case *api.NotifyMessage:
			for i := range m.Hits {
				b.followItem(to, m.Hits[i].Key, api.ItemOf(&m.Hits[i], api.ReadingFor(m.Reading, m.Hits[i].Names)))
			}
		case *api.ReplayMessage:
			for _, it := range m.Items {
				b.followItem(to, m.Key, it)
			}
		}
	}
}

func (b *Network) followItem(to api.BrokerID, k api.Key, it api.Item) {
	r := b.routes[k]
	if r == nil || r.Down != to { // it answers a fetch
		return
	}
	t := b.trails[to]
	if t == nil {
		t = &trail{}
		b.trails[to] = t
	}
	t.sent, t.bytes = append(t.sent, sentItem{it, k, r.Epoch.Edge, b.Now()}), t.bytes+api.SizeOfItem(&it)
	t.trim(b.trailsBegin())
}

// salvage sends a link's trail to the edges that it is for, where another link leads there.
func (b *Network) salvage(neighbour api.BrokerID) {
	t := b.trails[neighbour]
	if t == nil {
		return
	}
	delete(b.trails, neighbour)
	t.trim(b.trailsBegin())
	for _, s := range t.sent {
		if path := b.Path(s.edge); len(path) > 1 && path[1] != neighbour {
			b.Stats.Salvaged++
			b.Route(s.edge, &api.Salvaged{Key: s.key, Item: s.Item})
		}
	}
}

// PassTrails lets go of what is too old to be salvaged.
func (b *Network) PassTrails() {
	for id, t := range b.trails { // order decides nothing
		if t.trim(b.trailsBegin()); len(t.sent) == 0 {
			delete(b.trails, id)
		}
	}
}
