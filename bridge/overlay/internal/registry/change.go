package registry

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
)

func isDifference(c *api.ClientLookup) bool { return c.From != api.Hash{} }

// editWants applies a difference, and names the source brokers that its wants can match.
func (b *registry) editWants(w *whereabouts, c *api.ClientLookup) {
	w.hash = c.Hash
	for _, id := range c.Drop {
		delete(w.wants, id)
	}
	fresh := map[string]selector.Filter{}
	for i := range c.Wants {
		id := c.Wants[i].ID
		want := selector.FilterOf(&c.Wants[i])
		w.wants[id] = want
		fresh[id] = want
	}
	b.nameFor(w, fresh, nil)
}
