package overlay

import (
	"callboard/bridge/overlay/api"
)

// smallSet is the size up to which a set goes to the central registry whole. A difference would
// save nothing.
const smallSet = 2

// setEdit is a client's change of its set. Looking it up takes no time for the rest of the set (G4).
type setEdit struct {
	before api.Hash
	drop   []string
	put    []*sub
}

func (b *central) lookUpEdit(s *session, edit setEdit) {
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
	b.network.Route(b.cfg.Registry, &api.Lookup{Clients: []api.ClientLookup{c}})
}

func (b *flooded) lookUpEdit(s *session, edit setEdit) {
	if !s.lookedUp {
		b.lookUp(s)
		return
	}
	found := map[api.BrokerID]bool{}
	for _, sub := range edit.put {
		b.findSources(sub, found)
		if sub.Compares {
			b.findSources(subOf(&neighboursWant), found)
		}
	}
	b.nameSources(s, found)
}

func isDifference(c *api.ClientLookup) bool { return c.From != api.Hash{} }

// editWants applies a difference, and names the source brokers that its wants can match.
func (b *registry) editWants(w *whereabouts, c *api.ClientLookup) {
	w.hash = c.Hash
	for _, id := range c.Drop {
		delete(w.wants, id)
	}
	fresh := map[string]*sub{}
	for i := range c.Wants {
		want := subOf(&c.Wants[i])
		w.wants[want.ID] = want
		fresh[want.ID] = want
	}
	b.nameFor(w, fresh, nil)
}
