package overlay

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
	Item
	key  Key
	edge BrokerID
	at   Instant
}

// trim drops what was sent before a time, and what there is no room for.
func (t *trail) trim(before Instant) {
	for len(t.sent) > 0 && (t.sent[0].at < before || t.bytes > trailBytes) {
		t.bytes -= t.sent[0].size()
		t.sent[0] = sentItem{}
		t.sent = t.sent[1:]
	}
}

// trailsBegin returns how far back trails reach: a third of a period. A link that is gone is
// overdue sooner.
func (b *network) trailsBegin() Instant { return b.now - Instant(b.cfg.Heartbeat)/3 }

// followFrames keeps what this step sends over links that have a cost, and salvages the
// trails of those that are overdue.
func (b *network) followFrames() {
	t := &b.topology
	if !t.HasOwnCosts() {
		return
	}
	for _, id := range t.Neighbours() {
		if t.OwnCost(id) > 0 {
			b.follow(id)
		}
		if t.OwnCost(id) == MaxCost {
			b.salvage(id)
		}
	}
}

// follow puts the items of this step's frame to a neighbour into the link's trail. What is
// being salvaged is not among them: copies would beget copies.
func (b *network) follow(to BrokerID) {
	for _, m := range b.frames[to] {
		switch m := m.(type) {
		case *NotifyMessage:
			for i := range m.Hits {
				b.followItem(to, m.Hits[i].Key, m.Hits[i].item(m.Reading.of(m.Hits[i].Names)))
			}
		case *ReplayMessage:
			for _, it := range m.Items {
				b.followItem(to, m.Key, it)
			}
		}
	}
}

func (b *network) followItem(to BrokerID, k Key, it Item) {
	r := b.routes[k]
	if r == nil || r.down != to { // it answers a fetch
		return
	}
	t := b.trails[to]
	if t == nil {
		t = &trail{}
		b.trails[to] = t
	}
	t.sent, t.bytes = append(t.sent, sentItem{it, k, r.epoch.Edge, b.now}), t.bytes+it.size()
	t.trim(b.trailsBegin())
}

// salvage sends a link's trail to the edges that it is for, where another link leads there.
func (b *network) salvage(neighbour BrokerID) {
	t := b.trails[neighbour]
	if t == nil {
		return
	}
	delete(b.trails, neighbour)
	t.trim(b.trailsBegin())
	for _, s := range t.sent {
		if path := b.path(s.edge); len(path) > 1 && path[1] != neighbour {
			b.stats.Salvaged++
			b.route(s.edge, &Salvaged{Key: s.key, Item: s.Item})
		}
	}
}

// passTrails lets go of what is too old to be salvaged.
func (b *network) passTrails() {
	for id, t := range b.trails { // order decides nothing
		if t.trim(b.trailsBegin()); len(t.sent) == 0 {
			delete(b.trails, id)
		}
	}
}
