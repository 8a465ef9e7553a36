package client

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"callboard/internal/deadline"
	"callboard/player"
)

// maxQueued is how many bytes may wait to be written before a further request
// or command is refused: the server does not read.
const maxQueued = 1 << 20

// writer writes to the connection in a goroutine of its own, so that who
// sends, the session's goroutine above all, never waits for a server that
// does not read.
type writer struct {
	conn    net.Conn
	socket  net.Conn      // the connection that conn wraps
	timeout time.Duration // for one write
	wake    chan struct{}
	done    chan struct{} // closed when run has ended

	mu      sync.Mutex
	queue   []byte       // what waits
	waiters []chan error // told when what waits now is written
	spans   []span       // of the commands in queue
	closing bool
	err     error
}

func newWriter(conn net.Conn, timeout time.Duration) *writer {
	return &writer{conn: deadline.New(conn), socket: conn, timeout: timeout, wake: make(chan struct{}, 1), done: make(chan struct{})}
}

// send queues whole messages. Only own messages go beyond the limit.
func (w *writer) send(b []byte, own bool) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if own && w.err != nil {
		return nil // the session ends when it has read what has arrived
	}
	if err := w.capacity(len(b), own); err != nil {
		return err
	}
	w.queue = append(w.queue, b...)
	w.signal()
	return nil
}

// span locates a queued command that is not written once its context has ended.
type span struct {
	ctx      context.Context
	from, to int
	written  chan error
}

// command queues a command. written has room for one error, and gets it once the
// command is with the kernel or is dropped.
func (w *writer) command(ctx context.Context, b []byte, written chan error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.capacity(len(b), false); err != nil {
		return err
	}
	w.spans = append(w.spans, span{ctx, len(w.queue), len(w.queue) + len(b), written})
	w.queue, w.waiters = append(w.queue, b...), append(w.waiters, written)
	w.signal()
	return nil
}

// dropExpired removes the commands whose context has ended. w.mu is held.
func (w *writer) dropExpired() {
	for _, s := range slices.Backward(w.spans) {
		if err := expired(s.ctx); err != nil {
			w.queue = slices.Delete(w.queue, s.from, s.to)
			w.waiters = slices.DeleteFunc(w.waiters, func(c chan error) bool { return c == s.written })
			s.written <- err
		}
	}
	w.spans = nil
}

// expired is ctx.Err, but does not depend on a timer, which fires late after a stall.
func expired(ctx context.Context) error {
	if at, ok := ctx.Deadline(); ok && !time.Now().Before(at) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// discardUnsent makes Close drop the bytes that the kernel still holds. Old commands
// could otherwise reach the robot after those of the next connection.
func discardUnsent(conn net.Conn) {
	if tcp, ok := conn.(interface{ SetLinger(int) error }); ok {
		_ = tcp.SetLinger(0) // fails only if it is closed already
	}
}

// pass queues a message that is not the session's own.
func (w *writer) pass(h player.Header, body []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.capacity(player.HeaderSize+len(body), false); err != nil {
		return err
	}
	w.queue = append(h.Append(w.queue), body...)
	w.signal()
	return nil
}

// capacity reports whether n more bytes may be queued. w.mu is held.
func (w *writer) capacity(n int, own bool) error {
	switch {
	case w.err != nil:
		return w.err
	case w.closing:
		return ErrAway
	case !own && len(w.queue) > 0 && len(w.queue)+n > maxQueued:
		return ErrBusy
	}
	return nil
}

func (w *writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// run writes until finish or an error.
func (w *writer) run() {
	defer close(w.done)
	var buf []byte
	var waiters []chan error
	for range w.wake {
		w.mu.Lock()
		w.dropExpired()
		buf, w.queue = w.queue, buf[:0]
		waiters, w.waiters = w.waiters, waiters[:0]
		closing := w.closing
		if len(buf) > 0 && !closing { // finish has set a deadline of its own
			_ = w.conn.SetWriteDeadline(time.Now().Add(w.timeout))
		}
		w.mu.Unlock()
		var err error
		if len(buf) > 0 {
			_, err = w.conn.Write(buf)
		}
		if err != nil {
			w.fail(err)
		}
		for _, c := range waiters {
			c <- err
		}
		if err != nil || closing {
			return
		}
		if cap(buf) > maxQueued {
			buf = nil
		}
	}
}

// fail refuses what waits and what is yet to come. A server that does not read is cut
// off. Of one that has gone the session still reads the last readings.
func (w *writer) fail(err error) {
	w.mu.Lock()
	w.err = err
	waiters := w.waiters
	w.waiters, w.queue = nil, nil
	w.mu.Unlock()
	for _, c := range waiters {
		c <- err
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		discardUnsent(w.socket)
		_ = w.conn.Close()
	}
}

// finish lets run write what waits, for at most d, and end.
func (w *writer) finish(d time.Duration) {
	w.mu.Lock()
	w.closing = true
	_ = w.conn.SetWriteDeadline(time.Now().Add(d))
	w.signal()
	w.mu.Unlock()
	<-w.done
}

// failure is the error that ended run, nil if none did.
func (w *writer) failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}
