// Package membership stores which robots of other brokers are remembered, and forgets them on
// command or when no configuration has them. The rules are in bridge/robots/members.
package membership

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/members"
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
	StoreLater      func([]api.Record) // never waits
	FindsRobots     func() bool        // nil: it does not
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

	mu            sync.Mutex
	storedMembers api.Values
	storedRoutes  api.Values
	routes        map[string]members.Route // to the brokers of members
}

// New registers the question "members".
func New(c Config) *Roll {
	r := &Roll{Config: c, routes: map[string]members.Route{}}
	peers.Handle(c.Network, "members", r.answerMembers)
	return r
}

// Restore takes the stored members, and the routes to their brokers.
func (r *Roll) Restore(storedMembers, storedRoutes api.Values) {
	r.storedMembers = storedMembers
	r.storedRoutes = storedRoutes
	remote, unreadMembers := api.DecodeValues[members.Member](storedMembers)
	routes, unreadRoutes := api.DecodeValues[members.Route](storedRoutes)
	if err := errors.Join(unreadMembers, unreadRoutes); err != nil {
		r.Network.Log.Error("a stored robot of another broker cannot be read; check the conditions across robots", "error", err)
	}
	for _, route := range routes {
		if len(route) > 0 {
			r.routes[route.Broker()] = route
		}
	}
	r.Remote.Restore(remote)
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

// Store queues the values that have changed, as one batch. The caller must not be the broker's goroutine.
func (r *Roll) Store() {
	r.mu.Lock()
	defer r.mu.Unlock()
	wantedMembers := api.Values{}
	brokers := map[string]bool{}
	for _, member := range r.Remote.All() {
		wantedMembers[member.Key()] = api.EncodeValue(member)
		brokers[member.Broker] = true
	}
	maps.DeleteFunc(r.routes, func(broker string, _ members.Route) bool { return !brokers[broker] })
	wantedRoutes := api.Values{}
	for broker, route := range r.routes {
		wantedRoutes[broker] = api.EncodeValue(route)
	}
	records := r.storedMembers.ChangesTo(wantedMembers).Records(api.SpaceMembers)
	records = append(records, r.storedRoutes.ChangesTo(wantedRoutes).Records(api.SpaceRoutes)...)
	r.storedMembers = wantedMembers
	r.storedRoutes = wantedRoutes
	if records != nil {
		r.StoreLater(records)
	}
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
