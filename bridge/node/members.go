package node

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/bridge/internal/members"
	"callboard/bridge/internal/memo"
	"callboard/bridge/internal/poses"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/stored"
	"callboard/bridge/overlay"
)

// membership mirrors in the store what the broker remembers of other brokers' robots; see internal/members.
type membership struct {
	mu     sync.Mutex
	stored map[string]bool          // keys
	routes map[string]members.Route // to the brokers of members
}

func (n *Node) remoteMembers() poses.Members { return poses.MembersOf(n.robots.Poses()) }

// startMembers restores the members, and keeps them until ctx ends. It must precede hosting.Resume,
// which takes the restored keys.
func (n *Node) startMembers(ctx context.Context) {
	m := &n.members
	m.stored = map[string]bool{}
	m.routes = map[string]members.Route{}
	var remote []members.Member
	var local []string
	for _, key := range n.hosting.StoredKeys() {
		r, ok := members.Parse(key)
		switch {
		case memo.IsKey(key):
			local = append(local, key)
			continue
		case !ok:
			continue
		case r.Member.Robot != "":
			remote = append(remote, r.Member)
		case len(r.Route) > 0:
			m.routes[r.Route.Broker()] = r.Route
		}
		m.stored[key] = true
	}
	n.remoteMembers().Restore(remote)
	n.robots.Memory().KeepIn(&stored.Records{Restored: local, Mirror: n.stored})
	n.running.Go(func() { n.mirrorMembers(ctx) })
	n.running.Go(func() { n.reviewMembers(ctx) })
}

func (n *Node) mirrorMembers(ctx context.Context) {
	for {
		began := time.Now()
		n.storeMembers()
		peers.Pause(ctx, 20*time.Since(began)) // a large fleet leaves CPU time for readings
		select {
		case <-n.remoteMembers().Changed():
		case <-ctx.Done():
			return
		}
		if network, err := n.viewNetwork(ctx); err == nil {
			n.members.noteRoutes(network, n.remoteMembers().All())
		}
	}
}

// storeMembers queues the records that have changed, as one batch. The caller must not hold stepping.
func (n *Node) storeMembers() {
	m := &n.members
	m.mu.Lock()
	defer m.mu.Unlock()
	wanted := map[string]bool{}
	brokers := map[string]bool{}
	for _, member := range n.remoteMembers().All() {
		wanted[members.Record{Member: member}.Key()] = true
		brokers[member.Broker] = true
	}
	maps.DeleteFunc(m.routes, func(broker string, _ members.Route) bool { return !brokers[broker] })
	for _, route := range m.routes {
		wanted[members.Record{Route: route}.Key()] = true
	}
	before := m.stored
	if maps.Equal(wanted, before) {
		return
	}
	m.stored = wanted
	n.queue.must(item{ask: func() { n.replaceKeys(before, wanted) }})
}

// replaceKeys runs in the broker's goroutine.
func (n *Node) replaceKeys(before, after map[string]bool) {
	for key := range after {
		if !before[key] {
			n.broker.StorePublishing(key, 1)
		}
	}
	for key := range before {
		if !after[key] {
			n.broker.StorePublishing(key, 0)
		}
	}
	n.stepped = true
}

// noteRoutes takes the present routes to the brokers of members, and reports whether one has
// changed. An unreachable broker keeps its last route.
func (m *membership) noteRoutes(network members.Network, all []members.Member) (changed bool) {
	routes := network.Routes()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, member := range all {
		if route := routes[member.Broker]; route != nil && !slices.Equal(route, m.routes[member.Broker]) {
			m.routes[member.Broker] = route
			changed = true
		}
	}
	return changed
}

// routeTo returns the last route to a broker, or nil.
func (m *membership) routeTo(broker string) members.Route {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.routes[broker]
}

func (n *Node) viewNetwork(ctx context.Context) (members.Network, error) {
	network := members.Network{Self: string(n.config.Overlay.ID), Neighbours: n.peers.NeighbourIDs(), Links: map[string][]string{}}
	err := n.ask(ctx, func() {
		network.Reachable = brokerNames(n.broker.Reachable())
		for _, state := range n.broker.LinkStates() {
			network.Links[string(state.Broker)] = brokerNames(state.Neighbours)
		}
	})
	if err != nil {
		return members.Network{}, err
	}
	return network, nil
}

func brokerNames(ids []overlay.BrokerID) (names []string) {
	for _, id := range ids {
		names = append(names, string(id))
	}
	return names
}
