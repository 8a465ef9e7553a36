package registry

import (
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/selector"
)

// The overlay's tests call these methods to check the registry's state after each step.

// Check verifies that names belong to brokers that advertise them, and that the source
// brokers that a client's set can match have been named.
func (b *Central) Check() error {
	d := b.held
	for name, id := range d.holders {
		if d.robots[id][name] == nil {
			return fmt.Errorf("robot %s is %s's, which does not advertise it", name, id)
		}
	}
	if len(d.fresh) > 0 {
		return fmt.Errorf("robots %v have not been tested", d.fresh)
	}
	for _, w := range d.clients {
		for id := range d.robots {
			for wantID, want := range w.wants {
				if w.known && !w.named[id] && d.canMatch(id, want) {
					return fmt.Errorf("client %s: %s is not named, though it has what %s can match", w.client, id, wantID)
				}
			}
		}
	}
	return nil
}

// Check verifies that names belong to the oldest claims, and that each client has one place.
func (b *Flooded) Check() error {
	claims := map[string]int{}
	for id, all := range b.robots {
		if b.bulletins[id] == nil {
			return fmt.Errorf("%s advertises, but has no bulletin", id)
		}
		for name := range all {
			claims[name]++
			if holder := b.holderOf(name, ""); holder != b.holders[name] {
				return fmt.Errorf("robot %s is %q's; the oldest claim is %q's", name, b.holders[name], holder)
			}
		}
	}
	if !maps.Equal(claims, b.claims) || len(b.holders) != len(claims) {
		return fmt.Errorf("claims are %v, counted are %v, %d names have a holder", claims, b.claims, len(b.holders))
	}
	if len(b.fresh) > 0 {
		return fmt.Errorf("robots %v have not been tested", b.fresh)
	}
	places, ids := 0, 0
	for _, e := range b.bulletins {
		for client, p := range e.places {
			places++
			if b.places[client] != p || p.edge != e || p.client != client {
				return fmt.Errorf("client %s is at %s, and at another place", client, e.broker)
			}
			if owner, id := api.ClientOf(client); owner != "" {
				ids++
				found := false
				for at := b.ids[id]; at != nil; at = at.next {
					found = found || at == p
				}
				if !found {
					return fmt.Errorf("client %s is not found by its id", client)
				}
			}
		}
	}
	for _, at := range b.ids {
		for ; at != nil; at = at.next {
			ids--
		}
	}
	if places != len(b.places) || ids != 0 {
		return fmt.Errorf("%d clients are in bulletins, %d are known; %d too few by id", places, len(b.places), ids)
	}
	return nil
}

// UnnamedSources returns the brokers that can match a filter but were not named for a client.
// It returns none unless the registry knows that session and set.
func (b *Central) UnnamedSources(client string, session api.Session, set api.Hash, filter selector.Filter) []api.BrokerID {
	w := b.held.clients[client]
	if w == nil || w.session != session || w.hash != set || !w.known {
		return nil
	}
	return slices.DeleteFunc(b.held.ScanSources(filter), func(id api.BrokerID) bool { return w.named[id] })
}

// ScanSources returns the brokers that can match a filter. Unlike a lookup, it takes no shortcut for named robots.
func (b *directory) ScanSources(filter selector.Filter) []api.BrokerID {
	return slices.DeleteFunc(base.SortedKeys(b.robots), func(id api.BrokerID) bool { return !b.canMatch(id, filter) })
}

// StateCount returns the number of robot states in a broker's bulletin.
func (b *Flooded) StateCount(id api.BrokerID) int { return len(b.bulletins[id].states) }
