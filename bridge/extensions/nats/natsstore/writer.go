package natsstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/extensions/nats/natsconn"
	"callboard/internal/deadline"
	"callboard/internal/wake"

	"github.com/nats-io/nats.go/jetstream"
)

const (
	// window is how many messages are under way at most. What is appended meanwhile goes
	// as one batch, so that the busier a broker is, the less each record costs.
	window = 2

	maxBody    = 512 << 10 // bytes of a message, unless the server allows fewer
	headerRoom = 256       // bytes for our header and those of NATS

	ackWait   = time.Second // until the stream is read to see what has become of a message
	retryWait = 50 * time.Millisecond
)

// writer writes a term's batches to the stream, in order (E1).
type writer struct {
	*Term
	last  header     // of the last message that was made
	taken uint64     // the last batch that messages were made of
	queue []*message // that are not kept
	sent  int        // of those, under way
}

// message is one that is not kept yet.
type message struct {
	index uint64
	bytes []byte
	ack   jetstream.PubAckFuture
	at    time.Time // when it was sent

	// What is kept with it, if it ends a batch:
	batch   uint64
	awaited []chan struct{}
}

// run writes until ctx ends, or the term does.
func (w *writer) run(ctx context.Context) error {
	for ctx.Err() == nil {
		err := w.send()
		if err == nil {
			err = w.await(ctx)
		}
		if err != nil {
			if err := w.settle(ctx, err); err != nil {
				return err
			}
		}
	}
	return nil
}

// send fills the window.
func (w *writer) send() (err error) {
	if len(w.queue) < window {
		w.take()
	}
	s := w.stream
	for ; w.sent < min(len(w.queue), window); w.sent++ {
		m := w.queue[w.sent]
		m.at = time.Now()
		if m.ack, err = s.js.PublishAsync(s.subject, m.bytes, behind(s.at.sequence+uint64(w.sent))...); err != nil {
			return err
		}
	}
	return nil
}

// take makes messages of the admitted batches. Nothing goes before the broker's
// first records: after a loss they have the new stamp, without which a seed is not safe.
func (w *writer) take() {
	size := w.stream.bodySize()
	w.mu.Lock()
	defer w.mu.Unlock()
	batches, bytes := w.admitted()
	if w.appended == 0 || batches == 0 && w.awaited == nil {
		return
	}
	rest := w.open[:bytes]
	for ; len(rest) > size; rest = rest[size:] {
		w.enqueue(kindPart, rest[:size])
	}
	m := w.enqueue(kindBatch, rest)
	w.taken += uint64(batches)
	m.batch, m.awaited, w.awaited = w.taken, w.awaited, nil
	w.open, w.sizes, w.sized = append(w.open[:0], w.open[bytes:]...), append(w.sizes[:0], w.sizes[batches:]...), w.sized-bytes
	if len(w.open) == 0 && cap(w.open) > 4*maxBody {
		w.open = nil
	}
}

// bodySize returns how many bytes go into one message.
func (s *Stream) bodySize() int {
	return min(maxBody, max(int(s.js.Conn().MaxPayload())-headerRoom, headerRoom))
}

func (w *writer) enqueue(k kind, body []byte) *message {
	w.last.kind, w.last.index = k, w.last.index+1
	m := &message{index: w.last.index, bytes: w.last.with(body)}
	w.queue = append(w.queue, m)
	w.enqueued += w.stream.storedSize(m)
	return m
}

// await waits for the answer to the oldest message, or for more to write.
func (w *writer) await(ctx context.Context) error {
	var ok <-chan *jetstream.PubAck
	var failed <-chan error
	wake := w.wake
	if w.sent > 0 {
		ok, failed = w.queue[0].ack.Ok(), w.queue[0].ack.Err()
	}
	if w.sent == window {
		wake = nil
	}
	select {
	case <-ok:
		s, m := w.stream, w.queue[0]
		s.counts.ack.Update(time.Since(m.at).Seconds())
		if err := s.apply(m.bytes); err != nil {
			return err
		}
		w.sent--
		w.keep()
	case err := <-failed:
		return err
	case <-wake:
	case <-ctx.Done():
	}
	return nil
}

// keep tells the broker of the messages that have counted.
func (w *writer) keep() {
	s := w.stream
	for len(w.queue) > 0 && w.queue[0].index <= s.at.counted.index {
		m := w.queue[0]
		w.queue[0], w.queue = nil, w.queue[1:]
		w.mu.Lock()
		if w.refused == nil {
			w.kept = max(w.kept, m.batch)
		}
		w.stored += s.storedSize(m)
		w.waiting, w.stalled, w.silent = w.waiting-(len(m.bytes)-headerSize), 0, 0
		w.mu.Unlock()
		wake.Signal(w.changed)
		for _, kept := range m.awaited {
			close(kept)
		}
		s.lost = s.lost && m.batch == 0
		s.counts.messages.Inc()
		s.counts.bytes.Add(len(m.bytes))
		s.trouble(nil)
	}
}

// settle reads the stream after a message was refused or had no answer. That shows what
// of the queue is there after all, and whether another term has begun. An error ends the
// term.
func (w *writer) settle(ctx context.Context, err error) error {
	s := w.stream
	s.counts.retries.Inc()
	for w.sent = 0; err != nil && deadline.Pause(ctx, retryWait); w.keep() {
		if !natsconn.IsConflict(err) {
			s.trouble(err)
		}
		switch err = s.read(ctx); {
		case s.at.counted.term != w.first.term:
			return ErrFollowed
		case errors.Is(err, errPurged), errors.Is(err, errWentBack):
			return fmt.Errorf("%w: %w", ErrSteppedDown, err)
		}
	}
	return nil
}
