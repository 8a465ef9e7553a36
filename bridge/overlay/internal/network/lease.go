package network

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// onRefresh renews the lease of a route: L1, L2, A1, A2.
func (b *Network) onRefresh(from api.BrokerID, m *api.RefreshMessage) {
	k := m.Key
	if b.IsDead(k) {
		b.Tell(from, &api.GoneMessage{Key: k})
		return
	}
	r := b.routes[k]
	if r == nil || r.Down != from { // L2
		switch {
		case slices.ContainsFunc(b.fetches[k], func(f *fetch) bool { return f.to == from }): // that will settle it
		case r == nil || r.Epoch.Compare(m.Epoch) <= 0:
			b.Tell(from, &api.BrokenMessage{Key: k})
		default:
			b.fetch(from, k, r.Epoch, r.num, api.FetchID{}, "")
		}
		return
	}
	if b.source.HearOf("", k, m.Epoch, m.Known, m.Cursor) {
		return
	}
	r.lease = b.Lease()
	if k.Source != b.Config.ID {
		b.Tell(r.Up, m)
		return
	}
	b.source.Refreshed(from, m)
}

// PassLeases lets routes and tombstones go that nobody refreshed.
func (b *Network) PassLeases() {
	if b.firstExpiry < b.Now() {
		b.expireRoutes()
	}
	for k, p := range b.passed {
		if p.until < b.Now() {
			delete(b.passed, k)
		}
	}
	for k, until := range b.dead {
		if until < b.Now() {
			delete(b.dead, k)
		}
	}
}

// expireRoutes drops the routes whose lease is over. Leases only move forward, so none can end
// before the earliest that remains.
func (b *Network) expireRoutes() {
	b.firstExpiry = b.Lease()
	for k, r := range b.routes { // silently: order decides nothing
		if !b.local(r) && r.lease < b.Now() { // L3
			b.DropRoute(k)
			b.Stats.Expired++
		} else if !b.local(r) {
			b.firstExpiry = min(b.firstExpiry, r.lease)
		}
	}
}
