package callboardv1

import (
	"sync"
	"sync/atomic"

	"callboard/subscribe/protocol"
)

// MayOvertake reports whether a message may be sent before notifications that were queued
// earlier. A reply brings along the messages that must precede it.
func (c *client) MayOvertake(message any) bool {
	switch m := message.(type) {
	case *protocol.Reply:
		return !c.endings.has(m.ID)
	case *protocol.Accepted, *protocol.Progress, *protocol.Goal, *protocol.Driving, *protocol.Interrupted:
		return true
	}
	return false
}

// endings counts the unanswered unsubscribe and unserve messages by ID. Their replies promise
// that nothing more comes for that ID, so they overtake nothing.
type endings struct {
	isUsed atomic.Bool // spares the replies of other clients the lock
	mu     sync.Mutex
	counts map[string]int
}

func (e *endings) add(id string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.counts == nil {
		e.counts = map[string]int{}
	}
	e.counts[id]++
	e.isUsed.Store(true)
}

func (e *endings) has(id string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.counts[id] > 0
}

// noteSent forgets the ending that a message answers, if any.
func (e *endings) noteSent(message any) {
	if !e.isUsed.Load() {
		return
	}
	switch m := message.(type) {
	case *protocol.Reply:
		e.remove(m.ID)
	case *protocol.Error:
		e.remove(m.ID)
	}
}

func (e *endings) remove(id string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.counts[id]--
	if e.counts[id] <= 0 {
		delete(e.counts, id)
	}
	e.isUsed.Store(len(e.counts) > 0)
}
