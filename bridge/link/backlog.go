package link

import (
	"sync"

	"callboard/bridge/overlay/api"
)

// expediter is a Handler that takes urgent messages ahead of the frames that wait for it.
// Its two methods may be called during Frame.
type expediter interface {
	Delays(messages []api.Message) bool
	Expedite(neighbour api.BrokerID, session uint64, messages []api.Message) (rest []api.Message)
}

// backlog passes a session's frames to the handler. While an expediter is busy, the frames wait
// here instead of in the socket, where they would hide the urgent messages after them.
type backlog struct {
	handler   Handler
	neighbour api.BrokerID
	session   uint64
	limit     int // weight from which add blocks

	draining sync.WaitGroup
	mu       sync.Mutex
	room     sync.Cond
	frames   []waitingFrame // the handler has the first
	weight   int
}

type waitingFrame struct {
	messages []api.Message
	weight   int
}

func newBacklog(handler Handler, neighbour api.BrokerID, session uint64, limit int) *backlog {
	b := &backlog{handler: handler, neighbour: neighbour, session: session, limit: limit}
	b.room.L = &b.mu
	return b
}

// add takes the next frame. Only one goroutine may call it.
func (b *backlog) add(messages []api.Message) {
	handler, expedites := b.handler.(expediter)
	if !expedites || b.empty() && !handler.Delays(messages) {
		b.handler.Frame(b.neighbour, b.session, messages)
		return
	}
	messages = handler.Expedite(b.neighbour, b.session, messages)
	if len(messages) == 0 {
		return
	}
	weight := weigh(messages)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.frames = append(b.frames, waitingFrame{messages, weight})
	b.weight += weight
	if len(b.frames) == 1 {
		b.draining.Go(b.drain)
	}
	for b.weight > b.limit {
		b.room.Wait()
	}
}

func (b *backlog) empty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.frames) == 0
}

func (b *backlog) drain() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.frames) > 0 {
		first := b.frames[0]
		b.mu.Unlock()
		b.handler.Frame(b.neighbour, b.session, first.messages)
		b.mu.Lock()
		b.frames[0] = waitingFrame{}
		b.frames = b.frames[1:]
		b.weight -= first.weight
		b.room.Signal()
	}
	b.frames = nil
}
