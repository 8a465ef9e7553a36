// Package peers connects the features of a broker to other brokers: it knows which are
// reachable, and carries questions to the handlers that the features have registered.
package peers

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"callboard/bridge/link"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/internal/clock"
	"callboard/internal/concurrent"
	"callboard/internal/sorting"
)

// Config is what a Network needs of the broker.
type Config struct {
	ID      api.BrokerID
	Clock   clock.Clock
	Log     *slog.Logger
	Running *sync.WaitGroup // goroutines that the broker waits for when it ends

	Post    func(ctx context.Context, in api.Input, urgent bool) error // waits for room
	Enqueue func(api.Input)                                            // never waits
	// Inspect reads the state machine after the queued inputs; InspectUrgently, ahead of them.
	Inspect, InspectUrgently func(context.Context, func(*overlay.Broker)) error
}

// Links describes the links to the neighbours.
type Links interface{ Status() []link.Status }

// Network is one broker's view of the others. Without links, the broker is alone.
type Network struct {
	Config
	Lifetime   context.Context // of answers; set before the first question arrives
	Standalone atomic.Bool     // the links are unused
	Links      Links           // nil: none
	IsLocal    func(robot string) bool

	names concurrent.Map // robot → *api.RobotRefused: names that another broker has too

	handlers  []handler
	calls     concurrent.Map // number → chan *api.Answered
	lastCall  atomic.Uint64
	answering atomic.Int64 // questions of other brokers
}

// Now returns the state machine's time.
func (n *Network) Now() api.Instant { return api.Instant(n.Clock.Micro()) }

// IsLinked reports whether the broker has neighbours.
func (n *Network) IsLinked() bool { return n.Links != nil && !n.Standalone.Load() }

// Neighbours describes the links to the configured neighbours.
func (n *Network) Neighbours() []link.Status {
	if n.Links == nil {
		return nil
	}
	return n.Links.Status()
}

// NeighbourIDs names the configured neighbours.
func (n *Network) NeighbourIDs() (all []string) {
	for _, neighbour := range n.Neighbours() {
		all = append(all, string(neighbour.Neighbour.ID))
	}
	return all
}

// Reachable returns the other brokers that have a route, or nil if ctx ends first.
func (n *Network) Reachable(ctx context.Context) []api.BrokerID {
	var others []api.BrokerID
	if !n.IsLinked() || n.Inspect(ctx, func(broker *overlay.Broker) { others = broker.Reachable() }) != nil {
		return nil
	}
	return others
}

// ReachableUrgently returns the other brokers that have a route, without waiting for the store or a backlog.
func (n *Network) ReachableUrgently(ctx context.Context) (others []api.BrokerID, err error) {
	if !n.IsLinked() {
		return nil, nil
	}
	var found []api.BrokerID
	if err := n.InspectUrgently(ctx, func(broker *overlay.Broker) { found = broker.Reachable() }); err != nil {
		return nil, err
	}
	return found, nil
}

// UnreachableBrokers returns the brokers that this one knows of and has no route to.
func (n *Network) UnreachableBrokers(ctx context.Context) ([]string, error) {
	if !n.IsLinked() {
		return nil, nil
	}
	missing := map[string]bool{}
	for _, neighbour := range n.Neighbours() { // it may never have connected
		missing[string(neighbour.Neighbour.ID)] = true
	}
	err := n.InspectUrgently(ctx, func(broker *overlay.Broker) {
		for _, state := range broker.LinkStates() {
			missing[string(state.Broker)] = true
		}
		for _, robot := range broker.UnreachableRobots() {
			missing[string(robot.Broker)] = true
		}
		for _, id := range append(broker.Reachable(), n.ID) {
			delete(missing, string(id))
		}
	})
	if err != nil {
		return nil, err
	}
	return sorting.Keys(missing), nil
}
