package network

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// IsDead reports whether a tombstone of the key stands here (U3).
func (b *Network) IsDead(k api.Key) bool {
	_, dead := b.dead[k]
	return dead
}

// UnsubscribeKey ends a key for good, whatever its epoch: U1, U2. The sender
// is a neighbour, or this broker for a client here.
func (b *Network) UnsubscribeKey(from api.BrokerID, k api.Key, path []api.BrokerID) {
	if b.IsDead(k) {
		return
	}
	b.dead[k] = b.Lease()
	r := b.routes[k]
	b.DropRoute(k)
	if r != nil && r.Down != from && !b.local(r) { // U2: a roam is under way
		b.Tell(r.Down, &api.GoneMessage{Key: k})
	}
	if r != nil && r.Up != "" {
		path = r.Rest
	} else if at := slices.Index(path, b.Config.ID); at >= 0 {
		path = path[at:]
	} else {
		path = nil
	}
	if k.Source != b.Config.ID && len(path) > 1 {
		b.Tell(path[1], &api.UnsubscribeMessage{Key: k, Path: path[1:]})
	}
	b.edge.Unsubscribed(k) // last, so that a successor (U4) does not overtake the unsubscribe
	b.source.Unsubscribed(k)
}

// onGone says that a key is over: the route goes, and it is passed on.
func (b *Network) onGone(from api.BrokerID, m *api.GoneMessage) {
	r := b.routes[m.Key]
	if r == nil || r.Up != from {
		return
	}
	b.DropRoute(m.Key)
	if m.Stamp == 0 {
		b.dead[m.Key] = b.Lease()
	}
	b.sendDown(r, m)
}
