package push

import (
	"context"
	"slices"
	"sync"
	"time"

	"callboard/subscribe/protocol"
)

const (
	// What was written to a client without an id is acknowledged when it is a quarter
	// of its window, in notifications or in bytes, or ackDelay after the first of it.
	// Soon and not at once: all clients that get the same are due at the same time, and
	// should have read by then.
	ackShare = 4
	ackDelay = time.Second
	ackSoon  = 2 * time.Millisecond
)

// owed is what was written to a client without an id, and the broker has not
// been told yet that the client has it. For readings that only latest
// subscriptions name it is not enough to be written: a slow client would find
// them old in its socket's buffers. The client has those when it has answered a
// ping that was written behind them.
type owed struct {
	mu           sync.Mutex
	newest       []protocol.Ack // by source
	count, bytes int
	window       int         // in notifications, as welcome has said
	latest       bool        // a ping is to ask for some of it
	due          bool        // settle is called soon
	timer        *time.Timer // calls settle; nil until it is needed
	stopped      bool
	asked        bool           // a pong is awaited,
	askedAt      int64          // to any ping from this time of liveness on
	answered     []protocol.Ack // what the client has when it has answered
}

// take returns what is owed, which is no more then. mu is held.
func (o *owed) take() []protocol.Ack {
	all := o.newest
	o.newest, o.count, o.bytes, o.latest = nil, 0, 0, false
	return all
}

// welcomed takes note of the client's window.
func (o *owed) welcomed(w *protocol.Welcome) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.window = w.Window
}

// stop lets nothing more be settled.
func (o *owed) stop() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stopped = true
	if o.timer != nil {
		o.timer.Stop()
	}
}

// owe takes what was written, of which the broker is told.
func (s *session) owe(n *protocol.Notify) {
	o := &s.owed
	o.mu.Lock()
	defer o.mu.Unlock()
	o.count++
	o.bytes += len(n.Reading) + len(n.Messages)
	for i := range n.Subscriptions {
		o.bytes += len(n.Subscriptions[i].ID) + len(n.Subscriptions[i].Values)
	}
	o.latest = o.latest || n.Latest
	at := slices.IndexFunc(o.newest, func(a protocol.Ack) bool { return a.Source == n.Source })
	if at < 0 {
		at = len(o.newest)
		o.newest = append(o.newest, protocol.Ack{Op: protocol.OpAck, Source: n.Source})
	}
	o.newest[at].Num = max(o.newest[at].Num, n.Seq) // the writer may overtake the accounting of a burst
	switch {
	case o.asked || o.due: // an acknowledgement is of all before it
	case o.latest:
		s.settleSoon(0)
	case o.count >= o.window/ackShare || o.bytes >= s.server.config.WindowBytes/ackShare:
		s.settleSoon(ackSoon)
	case o.count == 1:
		s.settleIn(ackDelay)
	}
}

// settleSoon has settle called, whatever is owed meanwhile. owed.mu is held.
func (s *session) settleSoon(d time.Duration) {
	s.owed.due = true
	s.settleIn(d)
}

// settleIn has settle called. owed.mu is held.
func (s *session) settleIn(d time.Duration) {
	switch o := &s.owed; {
	case o.stopped:
	case o.timer == nil:
		o.timer = time.AfterFunc(d, s.settle)
	default:
		o.timer.Reset(d)
	}
}

// settle tells the broker that the client has what is owed, or asks the client
// by a ping whether it has.
func (s *session) settle() {
	o := &s.owed
	o.mu.Lock()
	o.due = false
	switch {
	case o.asked: // the answer settles it
		o.mu.Unlock()
	case o.latest:
		o.asked, o.askedAt, o.answered = true, s.liveness.now(), o.take()
		o.mu.Unlock()
		s.outbox.ping()
	default:
		all := o.take()
		o.mu.Unlock()
		s.acknowledge(s.server.sessionContext, all)
	}
}

// pinged takes the answer to the ping that was written at a time.
func (s *session) pinged(ctx context.Context, at int64) {
	o := &s.owed
	o.mu.Lock()
	if !o.asked || at < o.askedAt {
		o.mu.Unlock()
		return
	}
	all := o.answered
	o.asked, o.answered = false, nil
	switch {
	case o.latest:
		s.settleSoon(0)
	case o.count > 0:
		s.settleIn(ackDelay)
	}
	o.mu.Unlock()
	s.acknowledge(ctx, all)
}

// acknowledge says for a client without an id what it has.
func (s *session) acknowledge(ctx context.Context, all []protocol.Ack) {
	for _, a := range all {
		// If the broker cannot take it, the connection or the broker ends.
		_ = s.server.config.Broker.Ack(ctx, s.conn, a)
	}
}
