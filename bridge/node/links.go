package node

import (
	"context"
	"runtime"
	"sync"

	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
)

// Neighbours is the node as the handler of its links.
type Neighbours struct {
	node *Node

	mu       sync.Mutex
	costs    map[api.BrokerID]api.Cost     // of neighbours that have been given one
	sessions map[api.BrokerID]uint64       // that are up
	foreign  map[api.BrokerID]bool         // see Served
	named    map[api.BrokerID]api.BrokerID // see Names
}

// Neighbours returns the node as the handler of its links: one handler for all of them.
func (n *Node) Neighbours() *Neighbours {
	return &Neighbours{node: n, costs: map[api.BrokerID]api.Cost{}, sessions: map[api.BrokerID]uint64{}, foreign: map[api.BrokerID]bool{}, named: map[api.BrokerID]api.BrokerID{}}
}

// Up says that a session with a neighbour has begun.
func (h *Neighbours) Up(neighbour api.BrokerID, session uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sessions[neighbour] = session
	h.node.urgent.hold(linkSession{neighbour, session})
	queue.Must(h.node.queue, item{in: &api.LinkUp{Neighbour: neighbour, Session: session, Cost: h.costs[neighbour], Foreign: h.foreign[neighbour], Registry: h.named[neighbour]}})
	delete(h.named, neighbour)
	delete(h.foreign, neighbour)
}

// Served takes, before Up, the term in which a neighbour was last served. If that is not
// in this side's history, the other side has told it what this one does not know (C7).
func (h *Neighbours) Served(neighbour api.BrokerID, term uint64) {
	foreign := h.node.terms != nil && !h.node.terms.Served(term)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.foreign[neighbour] = foreign
}

// Names takes, before Up, the registry that a neighbour is configured with.
func (h *Neighbours) Names(neighbour, registry api.BrokerID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.named[neighbour] = registry
}

// SetCosts says what links cost from now on, by neighbour, also while they are not up. It
// replaces what was said before, and keeps the map.
func (h *Neighbours) SetCosts(costs map[api.BrokerID]api.Cost) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.costs = costs
	var in api.LinkCosts
	for neighbour, cost := range costs {
		if session, up := h.sessions[neighbour]; up {
			in.Links = append(in.Links, api.LinkCost{Neighbour: neighbour, Session: session, Cost: cost})
		}
	}
	queue.Must(h.node.queue, item{in: &in})
}

// Frame takes what one step of a neighbour sent. It waits for room, also for
// changes of the matcher, and so holds the neighbour back rather than lose
// anything; a node that has ended drops it. Large sets are taken in one after the
// other, and what others have posted meanwhile comes between.
func (h *Neighbours) Frame(neighbour api.BrokerID, session uint64, messages []api.Message) {
	if states := linkStatesOf(messages); len(states) > 0 {
		forget := h.node.urgent.noteQueued(&api.FrameReceived{Neighbour: neighbour, Session: session, Messages: states})
		defer h.node.later(h.node.reviewReachable)
		defer h.node.later(forget)
	}
	seal(messages)
	h.node.sets.AwaitRoom()
	left := len(messages)
	for step := range api.Steps(messages, api.StepMembers) {
		_ = queue.Post(h.node.queue, context.Background(), item{in: &api.FrameReceived{Neighbour: neighbour, Session: session, Messages: step}})
		if left -= len(step); left > 0 {
			h.awaitStep()
		}
	}
}

// awaitStep waits until all that was posted has been taken in, or the node ends.
func (h *Neighbours) awaitStep() {
	done := make(chan struct{})
	if queue.Post(h.node.queue, context.Background(), item{ask: func() { close(done) }}) == nil {
		select {
		case <-done:
		case <-h.node.queue.Ended:
		}
	}
}

// Down says that the session has ended.
func (h *Neighbours) Down(neighbour api.BrokerID, session uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.sessions, neighbour)
	queue.Must(h.node.queue, item{in: &api.LinkDown{Neighbour: neighbour, Session: session}})
	h.node.later(h.node.reviewReachable)
}

// reviewReachable wakes the parts that contact each broker as it becomes reachable.
func (n *Node) reviewReachable() {
	n.orders.Wake()
	n.commands.Clocks.Wake()
}

// seal does beside the broker's goroutine what it need not do for each
// subscription.
func seal(messages []api.Message) {
	for _, m := range messages {
		if m, ok := m.(*api.SubscribeMessage); ok && m.Set != nil {
			for _, member := range m.Set.Put {
				if member.Subscription != nil {
					runtime.Gosched() // the broker's goroutine must not wait for preemption
					member.Subscription.Seal()
				}
			}
		}
	}
}
