// Package membership stores which robots of other brokers are remembered, and forgets them on
// command or when no configuration has them. The rules are in bridge/robots/members.
package membership

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
	"callboard/bridge/robots/memory"
	"callboard/bridge/robots/poses"
	"callboard/internal/deadline"
	"callboard/subscribe/protocol"
)

// Config is what a Roll needs.
type Config struct {
	Network *peers.Network
	Remote  poses.Members
	Local   LocalRobots

	Presence        func(robot string) (world string, poseless, found bool) // of a local robot
	Stages          func() []*poses.Stage
	ReplaceKeys     func(before, after map[string]bool) // in the store; never waits
	FindsRobots     func() bool                         // nil: it does not
	FindsNeighbours bool
}

// LocalRobots forgets this broker's own robots, once they are restored.
type LocalRobots interface {
	AwaitReady(context.Context) error
	Forget(robot string) (dropped protocol.Forgotten, isUp bool)
}

// Roll mirrors in the store what the broker remembers of other brokers' robots.
type Roll struct {
	Config

	mu     sync.Mutex
	stored map[string]bool          // keys
	routes map[string]members.Route // to the brokers of members
}

// New registers the question "members".
func New(c Config) *Roll {
	r := &Roll{Config: c, stored: map[string]bool{}, routes: map[string]members.Route{}}
	peers.Handle(c.Network, "members", r.answerMembers)
	return r
}

// Restore takes the members from the stored keys, and returns the keys of local robots' records.
func (r *Roll) Restore(keys []string) (local []string) {
	var remote []members.Member
	for _, key := range keys {
		record, ok := members.Parse(key)
		switch {
		case memory.IsKey(key):
			local = append(local, key)
			continue
		case !ok:
			continue
		case record.Member.Robot != "":
			remote = append(remote, record.Member)
		case len(record.Route) > 0:
			r.routes[record.Route.Broker()] = record.Route
		}
		r.stored[key] = true
	}
	r.Remote.Restore(remote)
	return local
}

// Start begins to store and review the members, until ctx ends.
func (r *Roll) Start(ctx context.Context) {
	r.Network.Running.Go(func() { r.mirrorMembers(ctx) })
	r.Network.Running.Go(func() { r.reviewMembers(ctx) })
}

func (r *Roll) mirrorMembers(ctx context.Context) {
	for {
		began := time.Now()
		r.Store()
		deadline.Pause(ctx, 20*time.Since(began)) // a large fleet leaves CPU time for readings
		select {
		case <-r.Remote.Changed():
		case <-ctx.Done():
			return
		}
		if network, err := r.viewNetwork(ctx); err == nil {
			r.noteRoutes(network, r.Remote.All())
		}
	}
}

// Store queues the records that have changed, as one batch. The caller must not be the broker's goroutine.
func (r *Roll) Store() {
	r.mu.Lock()
	defer r.mu.Unlock()
	wanted := map[string]bool{}
	brokers := map[string]bool{}
	for _, member := range r.Remote.All() {
		wanted[members.Record{Member: member}.Key()] = true
		brokers[member.Broker] = true
	}
	maps.DeleteFunc(r.routes, func(broker string, _ members.Route) bool { return !brokers[broker] })
	for _, route := range r.routes {
		wanted[members.Record{Route: route}.Key()] = true
	}
	before := r.stored
	if maps.Equal(wanted, before) {
		return
	}
	r.stored = wanted
	r.ReplaceKeys(before, wanted)
}

// noteRoutes takes the present routes to the brokers of members, and reports whether one has
// changed. An unreachable broker keeps its last route.
func (r *Roll) noteRoutes(network members.Network, all []members.Member) (changed bool) {
	routes := network.Routes()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, member := range all {
		if route := routes[member.Broker]; route != nil && !slices.Equal(route, r.routes[member.Broker]) {
			r.routes[member.Broker] = route
			changed = true
		}
	}
	return changed
}

// routeTo returns the last route to a broker, or nil.
func (r *Roll) routeTo(broker string) members.Route {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.routes[broker]
}

func (r *Roll) viewNetwork(ctx context.Context) (members.Network, error) {
	network := members.Network{Self: string(r.Network.ID), Neighbours: r.Network.NeighbourIDs(), Links: map[string][]string{}}
	err := r.Network.Inspect(ctx, func(broker *overlay.Broker) {
		network.Reachable = brokerNames(broker.Reachable())
		for _, state := range broker.LinkStates() {
			network.Links[string(state.Broker)] = brokerNames(state.Neighbours)
		}
	})
	if err != nil {
		return members.Network{}, err
	}
	return network, nil
}

func brokerNames(ids []api.BrokerID) (names []string) {
	for _, id := range ids {
		names = append(names, string(id))
	}
	return names
}
