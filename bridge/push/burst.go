package push

import (
	"sync"
	"time"

	"callboard/internal/deadline"
)

// burst writes notifications to idle connections in the caller's goroutine, because waking
// a writer costs more than the write. A connection's frames go out as soon as the next
// connection's begin. Metrics and acknowledgements wait until flush.
type burst struct {
	mu      sync.Mutex
	session *session // whose frames are in buf; nil: none
	buf     scratch
	items   []item     // those that were written, then those in buf
	written []*session // of the first items
	bytes   int        // that were written
}

// add takes a notification, or leaves it to the connection's writer if that has work.
func (b *burst) add(o *outbox, it item) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.session != o.session || b.buf.length() >= o.raw.pacer.PieceSize() || !o.next() {
		if b.write(); !o.reserve() {
			o.Notify(it.notify, it.decoded)
			return
		}
		if !o.raw.pacer.IsReady() {
			o.release([]item{it}, nil)
			return
		}
		b.session = o.session
		b.buf.begin(o.raw, nil)
	}
	b.items = append(b.items, it)
	b.session.say(&b.buf, &b.items[len(b.items)-1])
}

// write writes as much of buf as the socket takes without waiting, and leaves the rest to
// the connection's writer. b.mu is held.
func (b *burst) write() {
	s := b.session
	if s == nil {
		return
	}
	b.session = nil
	b.buf.join()
	n, pending := deadline.WriteNow(s.raw.socket, b.buf.frames), b.items[len(b.written):]
	if n == 0 && len(b.buf.frames) > 0 {
		s.outbox.release(pending, nil)
		clear(pending)
		b.items = b.items[:len(b.written)]
		return
	}
	s.raw.wrote(n)
	s.outbox.release(nil, b.buf.frames[n:])
	for range pending {
		b.written = append(b.written, s)
	}
	b.bytes += n
}

// flush writes what is left, and accounts for all that was written.
func (b *burst) flush(m *metrics) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.write(); !b.buf.keep() {
		b.buf = scratch{}
	}
	if len(b.written) == 0 {
		return
	}
	now := time.Now()
	for i, s := range b.written {
		s.notified(&b.items[i], now)
	}
	m.sentBytes.Add(b.bytes)
	m.notifications.Add(len(b.written))
	clear(b.items)
	clear(b.written)
	b.items, b.written, b.bytes = b.items[:0], b.written[:0], 0
}
