package node

import (
	"slices"
	"sync"
	"sync/atomic"

	"callboard/bridge/overlay/api"
	"callboard/internal/wake"
)

// maxUrgent bounds the urgent inputs of a node that has stalled. Further ones keep their place.
const maxUrgent = 4096

type linkSession struct {
	neighbour api.BrokerID
	number    uint64
}

// urgentInputs overtake the node's queue, but not what they depend on: their session's LinkUp,
// and the link states that give them a route.
type urgentInputs struct {
	backlog atomic.Bool   // inputs that have left the queue wait for a later batch
	busyAt  atomic.Int64  // when there last was a backlog
	paused  atomic.Bool   // the store lets no other inputs in
	ready   chan struct{} // holds one while some may wait

	mu           sync.Mutex
	items        []item // that depend on nothing
	inputs       []*api.FrameReceived
	held         []linkSession        // whose LinkUp is still queued
	queuedStates []*api.FrameReceived // copies of the link states in the queue
}

// offer adds a frame after the queued link states, and reports whether there was room.
func (u *urgentInputs) offer(frame *api.FrameReceived) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.inputs) >= maxUrgent {
		return false
	}
	u.inputs = append(u.inputs, u.queuedStates...)
	u.inputs = append(u.inputs, frame)
	u.queuedStates = nil
	wake.Signal(u.ready)
	return true
}

// offerItem adds an input, and reports whether there was room.
func (u *urgentInputs) offerItem(it item) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.items) >= maxUrgent {
		return false
	}
	u.items = append(u.items, it)
	wake.Signal(u.ready)
	return true
}

func (u *urgentInputs) takeItems() []item {
	u.mu.Lock()
	defer u.mu.Unlock()
	taken := u.items
	u.items = nil
	return taken
}

// take removes and returns the frames of all sessions that are not held.
func (u *urgentInputs) take() (ready []*api.FrameReceived) {
	u.mu.Lock()
	defer u.mu.Unlock()
	var waiting []*api.FrameReceived
	for _, frame := range u.inputs {
		if slices.Contains(u.held, linkSession{frame.Neighbour, frame.Session}) {
			waiting = append(waiting, frame)
		} else {
			ready = append(ready, frame)
		}
	}
	u.inputs = waiting
	return ready
}

// hold keeps a session's frames from take until release.
func (u *urgentInputs) hold(session linkSession) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.held = append(u.held, session)
}

func (u *urgentInputs) release(session linkSession) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.held = slices.DeleteFunc(u.held, func(held linkSession) bool { return held == session })
}

// noteQueued makes link states precede the next urgent frame, unless forget is called first.
// The overlay ignores a link state that it already has.
func (u *urgentInputs) noteQueued(states *api.FrameReceived) (forget func()) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.queuedStates = append(u.queuedStates, states)
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		u.queuedStates = slices.DeleteFunc(u.queuedStates, func(queued *api.FrameReceived) bool { return queued == states })
	}
}
