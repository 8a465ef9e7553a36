package registry

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/selector"
)

// place is where a client is attached, or was last.
type place struct {
	client     string
	attachment uint64
	began      api.Instant // to be kept by an edge, for whoever has the client id
	edge       *bulletin
	next       *place // of another token's client with the same id
}

// FewClients is how many clients an edge has whose changes it tells at once; of more
// a quarter of a period's changes go together.
const FewClients = 64

func (p *place) told() api.ClientPlace {
	return api.ClientPlace{Client: p.client, Attachment: p.attachment, Began: p.began}
}

// FindSources adds the brokers that a subscription can match to found.
func (b *Flooded) FindSources(sub selector.Filter, found map[api.BrokerID]bool) {
	b.matching(sub, nil, func(id api.BrokerID) bool { return found[id] }, func(id api.BrokerID) bool {
		found[id] = true
		return true
	})
}

// SourceBroker returns the stamp of a broker that FindSources has found.
func (b *Flooded) SourceBroker(id api.BrokerID) api.SourceBroker {
	return api.SourceBroker{Broker: id, Stamp: b.bulletins[id].stamp}
}

// HasTurnBetween reports whether another reachable broker has read a robot in a turn between
// two others. It ignores the brokers for which skip returns true.
func (b *Flooded) HasTurnBetween(robot string, after, before api.Turn, skip func(api.BrokerID) bool) bool {
	between := func(t api.Turn) bool { return after < t && t < before }
	for id, e := range b.bulletins { // order does not matter
		if a := e.states[robot]; a != nil && (between(a.Turn) || between(a.Prior)) && id != b.Config.ID && !skip(id) && b.network.Reaches(id) {
			return true
		}
	}
	return false
}

// nameFresh has clients here subscribe at source brokers whose robots are new to
// this broker, have changed, or have become another broker's.
func (b *Flooded) nameFresh() {
	for _, name := range base.SortedKeys(b.fresh) {
		if id := b.holders[name]; id != "" {
			b.edge.AppearedAt(b.SourceBroker(id), *b.robots[id][name])
		}
	}
	clear(b.fresh)
}

// RemembersNamed reports that only the edge does that has the keys.
func (b *Flooded) RemembersNamed() bool { return false }

// ClientMoved has the own bulletin report that a client has attached here or left (D3).
func (b *Flooded) ClientMoved(client string) { b.moved[client] = true }

// changedPlaces brings the places of the own bulletin up to date. A client that has
// gone to another edge is not in it any more, and no word of this edge is needed.
func (b *Flooded) changedPlaces(m *api.BulletinMessage) {
	for _, client := range base.SortedKeys(b.moved) {
		if c, isHere := b.edge.PlaceOf(client); isHere {
			if p := b.places[client]; p != nil {
				c.Began = min(c.Began, p.began)
			}
			if b.place(b.own, &c) {
				m.Clients = append(m.Clients, c)
			}
		} else if p := b.own.places[client]; p != nil {
			b.unplace(p)
			m.Left = append(m.Left, client)
		}
	}
	clear(b.moved)
}

// place takes where a client is, if it is not known to be attached elsewhere since.
// An edge that still has it learns that (G2).
func (b *Flooded) place(e *bulletin, c *api.ClientPlace) bool {
	epoch := api.Epoch{Attachment: c.Attachment, Edge: e.broker}
	p := b.places[c.Client]
	switch {
	case p == nil && len(b.places) >= api.MaxBrokers*b.Config.Clients:
		return false
	case p == nil:
		p = &place{client: c.Client}
		b.places[c.Client] = p
		p.attachment, p.edge, p.began = c.Attachment, e, c.Began
		b.index(p)
	case epoch.Compare(api.Epoch{Attachment: p.attachment, Edge: p.edge.broker}) < 0:
		return false
	default:
		delete(p.edge.places, c.Client)
		p.attachment, p.edge, p.began = c.Attachment, e, c.Began
	}
	e.places[c.Client] = p
	if e != b.own {
		b.edge.AttachedAt(c.Client, epoch)
	}
	return true
}

// unplace forgets where a client is: its session has ended.
func (b *Flooded) unplace(p *place) {
	delete(p.edge.places, p.client)
	delete(b.places, p.client)
	owner, id := api.ClientOf(p.client)
	if owner == "" {
		return
	}
	for at := b.ids[id]; at != nil; at = at.next {
		switch {
		case b.ids[id] == p && p.next == nil:
			delete(b.ids, id)
		case b.ids[id] == p:
			b.ids[id] = p.next
		case at.next == p:
			at.next = p.next
		}
	}
}

// index puts a token's client to those of its id.
func (b *Flooded) index(p *place) {
	if owner, id := api.ClientOf(p.client); owner != "" {
		p.next = b.ids[id]
		b.ids[id] = p
	}
}

// ClientWith returns the word of the client that has an id: of those of several
// tokens the one that was kept first.
func (b *Flooded) ClientWith(id string) string {
	first := b.ids[id]
	if first == nil {
		return ""
	}
	for p := first.next; p != nil; p = p.next {
		if p.began < first.began || p.began == first.began && p.client < first.client {
			first = p
		}
	}
	return first.client
}

// EdgeOf returns the broker that has a client's session, or "".
func (b *Flooded) EdgeOf(client string) api.BrokerID {
	if p := b.places[client]; p != nil {
		return p.edge.broker
	}
	return ""
}

// NewestAttachment returns a client's newest attachment, as far as it is known.
func (b *Flooded) NewestAttachment(client string) (newest uint64, known bool) {
	if p := b.places[client]; p != nil {
		return p.attachment, true
	}
	return 0, false
}
