package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/registry"
)

// centralLookup is the edge's side of mode one: it turns sessions into Lookup messages.
type centralLookup struct {
	*registry.Central
	edge *edge
}

// smallSet is the size up to which a set goes to the central registry whole. A difference would
// save nothing.
const smallSet = 2

// lookUp asks for one client, with what it wants (G1).
func (b *centralLookup) lookUp(s *session) {
	b.SendLookup(&api.Lookup{Clients: []api.ClientLookup{b.edge.clientLookup(s, true)}})
}

func (b *centralLookup) lookUpEdit(s *session, edit setEdit) {
	s.lookedUp = false
	if len(s.subs) <= smallSet {
		b.lookUp(s)
		return
	}
	c := s.beginLookup()
	c.From = edit.before
	c.Drop = append(c.Drop, edit.drop...)
	for _, sub := range edit.put {
		c.Wants = append(c.Wants, sub.want())
		c.Ask = append(c.Ask, sub.ID)
	}
	if s.comparing > 0 {
		c.Wants = append(c.Wants, neighboursWant)
	} else {
		c.Drop = append(c.Drop, neighboursWant.ID)
	}
	b.SendLookup(&api.Lookup{Clients: []api.ClientLookup{c}})
}

// lookUpAll asks for all, once a period.
func (b *centralLookup) lookUpAll(sessions []*session) {
	m := &api.Lookup{Clients: make([]api.ClientLookup, 0, len(sessions))}
	for _, s := range sessions {
		m.Clients = append(m.Clients, b.edge.clientLookup(s, false))
	}
	b.SendLookup(m)
}

func (b *centralLookup) lacksTurn(s *session, _ *api.Reading, _ api.Turn) bool {
	return !s.lookedUp && b.edge.network.Reaches(b.Holder())
}

// attached and left tell nobody: each period's Lookup does (G2).
func (b *centralLookup) attached(*session) {}

func (b *centralLookup) left(*session) {}
