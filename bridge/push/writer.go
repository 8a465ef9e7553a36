package push

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"callboard/internal/deadline"
	"callboard/internal/unsent"
	"callboard/subscribe/protocol"
)

const (
	flushAt   = unsent.MaxPiece // bytes that are gathered for one write on a fast link
	keepBelow = 256 << 10       // larger buffers are not kept
	keepItems = 1024            // longer queues are not kept
	stallFrom = time.Second
)

// buffers are shared by all sessions: idle ones hold none.
type buffers struct{ pool sync.Pool }

// maxIdleWriters is how many goroutines wait for something to write. As many write as
// there are clients for whom something waits.
const maxIdleWriters = 128

// writers are the goroutines that write. One that has written a client's waits for
// the next one's: to begin anew costs more, for a goroutine and its stack.
type writers struct {
	next chan *session
	idle atomic.Int32
	end  <-chan struct{} // closed when none is to wait any more
}

// start has a goroutine write what a session's outbox holds.
func (w *writers) start(s *session) {
	select {
	case w.next <- s:
	default:
		go w.run(s)
	}
}

func (w *writers) run(s *session) {
	for {
		s.write()
		if w.idle.Add(1) > maxIdleWriters {
			w.idle.Add(-1)
			return
		}
		select {
		case s = <-w.next:
			w.idle.Add(-1)
		case <-w.end:
			return
		}
	}
}

// queue is what waits in an outbox. Empty ones are shared by all.
type queue struct {
	items    []item
	said     int // so many items have been encoded
	searched int // so many items hold no answer that could overtake
}

var queues = sync.Pool{New: func() any { return new(queue) }}

// release shares a queue whose items have been written.
func (q *queue) release() {
	if q == nil || cap(q.items) > keepItems {
		return
	}
	clear(q.items)
	*q = queue{items: q.items[:0]}
	queues.Put(q)
}

// scratch is what is to be written. It is the clientapi.Messages of who writes.
type scratch struct {
	frames  []byte
	payload []byte    // of the message that is to be compressed
	deflate *deflater // nil: messages go out as they are
	binary  bool      // the message that has begun is
	from    int       // where it begins in frames
	shared  []byte    // of a large last message: comes behind frames, and then
	tail    []byte

	isPackedPlain bool // see rawConn
}

// begin makes it ready for what goes out on a connection.
func (s *scratch) begin(c *rawConn, d *deflater) {
	s.frames, s.deflate = s.frames[:0], nil
	s.isPackedPlain = c.isPackedPlain
	if c.deflate {
		s.deflate = d
	}
}

// Begin implements clientapi.Messages.
func (s *scratch) Begin(binary bool) []byte {
	s.join()
	s.binary, s.from = binary, len(s.frames)
	s.frames = beginFrame(s.frames)
	if s.mayCompress() {
		return s.payload[:0]
	}
	return s.frames
}

// mayCompress reports whether the message that has begun is compressed if it is long enough.
func (s *scratch) mayCompress() bool {
	staysPlain := s.binary && s.isPackedPlain // in that subprotocol, only packed frames are binary
	return s.deflate != nil && !staysPlain
}

// op is the opcode of the message that has begun.
func (s *scratch) op() byte {
	if s.binary {
		return opBinary
	}
	return opText
}

// End implements clientapi.Messages.
func (s *scratch) End(payload []byte) {
	first := s.op()
	switch {
	case !s.mayCompress():
		s.frames = payload
	case len(payload) >= deflateLeast:
		first |= rsv1Bit
		s.payload, s.frames = payload, s.deflate.append(s.frames, payload)
	default:
		s.payload, s.frames = payload, append(s.frames, payload...)
	}
	s.frames = endFrame(s.frames, s.from, first)
}

// EndWith implements clientapi.Messages.
func (s *scratch) EndWith(payload, shared, tail []byte) {
	if len(shared) < flushAt || s.mayCompress() {
		s.End(append(append(payload, shared...), tail...))
		return
	}
	s.frames = endFrameBefore(payload, s.from, s.op(), len(shared)+len(tail))
	s.shared, s.tail = shared, tail
}

// join puts a message that was left in parts together.
func (s *scratch) join() {
	if s.shared != nil {
		s.frames = append(append(s.frames, s.shared...), s.tail...)
		s.shared, s.tail = nil, nil
	}
}

// length is how many bytes are to be written.
func (s *scratch) length() int { return len(s.frames) + len(s.shared) + len(s.tail) }

func (b *buffers) get() *scratch {
	if s, ok := b.pool.Get().(*scratch); ok {
		return s
	}
	return &scratch{frames: make([]byte, 0, flushAt+flushAt/4)}
}

func (b *buffers) put(s *scratch) {
	if s.keep() {
		b.pool.Put(s)
	}
}

// keep reports whether it is small enough to be kept.
func (s *scratch) keep() bool {
	return cap(s.frames) <= keepBelow && cap(s.payload) <= keepBelow
}

// write writes what the outbox holds until nothing waits. It has the turn.
func (s *session) write() {
	busySince := time.Now()
	for {
		b, ok := s.outbox.take()
		if !ok {
			return
		}
		err := s.writeBatch(b, busySince)
		b.queue.release()
		switch {
		case err != nil:
			s.broken(err)
		case b.end != nil:
			s.awaitClose()
		default:
			continue
		}
		s.outbox.stop()
		return
	}
}

// broken ends a session whose socket cannot be written to. What a client has sent
// before it went is still read: the last command may be the one that stops its robot.
func (s *session) broken(err error) {
	if errors.Is(err, errStalled) {
		s.cut("stalled")
		return
	}
	deadline.AfterFunc(lingerTimeout, func() { s.cut("lost") })
}

// cut ends at once whatever a session reads, writes or waits for.
func (s *session) cut(reason string) {
	s.outbox.finish(ending{reason: reason})
	s.raw.Close()
	s.cancel()
}

// writeBatch writes a batch in as few system calls as its size and the link allow. The writer
// has been busy since the given time.
func (s *session) writeBatch(b batch, busySince time.Time) error {
	buf := s.server.buffers.get()
	defer s.server.buffers.put(buf)
	buf.begin(s.raw, &s.server.deflater)
	buf.frames = append(buf.frames, b.rest...)
	var piece []item // whose frames are in buf
	for len(b.items()) > 0 {
		if err := s.raw.awaitRoom(s.server.config.StallTimeout); err != nil {
			return err
		}
		isBehind := time.Since(busySince) >= overtakeAfter
		if isBehind || b.queue.said > 0 {
			s.outbox.takeControls(&b)
			s.appendControls(buf, &b)
		}
		if isBehind {
			if err := s.writeAnswers(buf, b.queue); err != nil {
				return err
			}
		}
		piece = s.sayPiece(buf, b.queue)
		if b.queue.said == len(b.items()) {
			break
		}
		if err := s.flush(buf, piece); err != nil {
			return err
		}
	}
	if b.heartbeat != nil {
		s.speaker.Send(buf, s.tickets.withClock(b.heartbeat))
		s.server.metrics.sent.Of(protocol.OpHeartbeat).Inc()
	}
	s.appendControls(buf, &b)
	if b.end != nil && b.end.status != 0 {
		buf.join()
		buf.frames = appendClose(buf.frames, b.end.status, b.end.text)
	}
	return s.flush(buf, piece)
}

// appendControls moves a batch's pong and ping into the buffer.
func (s *session) appendControls(buf *scratch, b *batch) {
	if b.pong != nil {
		buf.join()
		buf.frames = appendControl(buf.frames, opPong, b.pong)
		b.pong = nil
	}
	if b.ping {
		buf.join()
		buf.frames = s.liveness.appendPing(buf.frames)
		b.ping = false
	}
}

// sayPiece encodes a queue's next items, until they fill one write, and returns them.
func (s *session) sayPiece(buf *scratch, q *queue) []item {
	from := q.said
	for q.said < len(q.items) {
		s.say(buf, &q.items[q.said])
		q.said++
		if buf.length() >= s.raw.pacer.PieceSize() {
			break
		}
	}
	return q.items[from:q.said]
}

// say has the client's dialect say something.
func (s *session) say(to *scratch, it *item) {
	offset := to.length()
	switch m := it.message.(type) {
	case nil:
		s.speaker.Notify(to, &it.notify)
	case vacated:
	default:
		if w, is := m.(*protocol.Welcome); is {
			s.owed.welcomed(w)
		}
		s.carries(m)
		s.speaker.Send(to, s.tickets.withClock(m))
	}
	if to.length()-offset >= longMessage {
		s.announce(to, offset)
	}
}

// flush writes the frames, which hold these items, and accounts for them.
func (s *session) flush(buf *scratch, items []item) error {
	m, now := s.server.metrics, time.Now()
	parts, length := [...][]byte{buf.frames, buf.shared, buf.tail}, buf.length()
	buf.frames, buf.shared, buf.tail = buf.frames[:0], nil, nil
	for _, part := range parts {
		if len(part) == 0 { // a dialect may have nothing to say of what it is told
			continue
		}
		began := now
		err := s.raw.writeAll(part, s.server.config.StallTimeout)
		if now = time.Now(); now.Sub(began) > stallFrom {
			m.stalls.Inc()
		}
		if err != nil {
			return err
		}
	}
	m.sentBytes.Add(length)
	notifications, replies := 0, 0
	for i := range items {
		switch it := &items[i]; it.message.(type) {
		case nil:
			notifications++
			s.notified(it, now)
		case vacated:
		default:
			replies++
			m.told(it.message)
		}
	}
	if notifications > 0 {
		m.notifications.Add(notifications)
	}
	s.outbox.wrote(replies)
	return nil
}

// notified accounts for a notification that was written.
func (s *session) notified(it *item, now time.Time) {
	if !it.decoded.IsZero() {
		s.server.metrics.delivery.Update(max(0, now.Sub(it.decoded).Seconds())) // the clock may have been set back
	}
	if s.anonymous.Load() {
		s.owe(&it.notify)
	}
}
