package push

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"callboard/internal/deadline"
	"callboard/internal/epoll"
	"callboard/internal/unsent"
)

// sendBuffer is the socket's, in bytes: small, so that a client that does not
// read is noticed by the window and not after the kernel has taken minutes of
// notifications. (The kernel doubles it.)
const sendBuffer = 64 << 10

// What a session reads at a time, in bytes; what is larger is read past the buffer. A
// session that cannot be parked keeps its buffer, which therefore is small.
const (
	readBuffer     = 16 << 10
	keptReadBuffer = 512
)

// readers have the buffers that parked sessions have dropped.
var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, readBuffer) }}

// chunk is what is written at once over TLS, in bytes: one record, since a
// write that is cut short by a deadline ends a TLS connection.
const chunk = 16 << 10

// rawConn is the connection under a WebSocket. The WebSocket library reads
// from it; after the handshake only who has the outbox's turn writes to it, and
// what the library would write (close frames for what it cannot read) is
// dropped: the session sends its own, in order.
type rawConn struct {
	net.Conn
	deflate       bool   // the handshake agreed on permessage-deflate
	extension     string // what else it says of that
	isPackedPlain bool   // packed frames are not compressed even so
	secure        bool
	socket        syscall.RawConn // beneath; nil if it is none
	parks         bool            // its session can be parked
	in            bufio.Reader    // what the WebSocket library reads through
	frames        frameCheck
	pacer         unsent.Pacer // belongs to whoever has the outbox's turn

	renew   func()       // sets the deadline before the socket is read; nil: it stays
	late    func() bool  // reports whether a client has more time; nil: it has none
	wide    atomic.Bool  // see wide.go
	written atomic.Int64 // bytes that went to the client
	writing atomic.Bool  // more of them wait for the client to take some

	mu       sync.Mutex
	upgraded bool
	closing  time.Time // no write goes on after it; zero: not closing
}

// hijacker hands the connection to the WebSocket library as a rawConn.
type hijacker struct {
	http.ResponseWriter
	conn      *rawConn
	extension string // to add to what the handshake says of permessage-deflate
}

// Hijack implements http.Hijacker.
func (h *hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	conn, rw, err := http.NewResponseController(h.ResponseWriter).Hijack()
	if err != nil {
		return nil, nil, err
	}
	h.conn = &rawConn{Conn: conn, extension: h.extension}
	_, h.conn.secure = conn.(*tls.Conn)
	if tcp, ok := deadline.Unwrap(conn).(*net.TCPConn); ok {
		// Where it cannot be set, slow clients are noticed later.
		_ = tcp.SetWriteBuffer(sendBuffer)
		h.conn.socket, _ = tcp.SyscallConn() // nil: an error says that it is closed
	}
	// Over TLS the socket does not tell whether there is something to read.
	h.conn.parks = epoll.Available && h.conn.socket != nil && !h.conn.secure
	switch {
	case rw.Reader.Buffered() > 0: // the library refuses: the client did not wait for the handshake
		return h.conn, rw, nil
	case h.conn.parks:
		h.conn.takeBuffer()
	default:
		h.conn.in = *bufio.NewReaderSize(h.conn, keptReadBuffer)
	}
	return h.conn, bufio.NewReadWriter(&h.conn.in, rw.Writer), nil
}

// takeBuffer gives the reader a buffer. The reader stays in its place, to which the
// WebSocket library points.
func (c *rawConn) takeBuffer() {
	pool := &readers
	if c.wide.Load() {
		pool = &wideReaders
	}
	c.in = *pool.Get().(*bufio.Reader)
	c.in.Reset(c)
}

// dropBuffer takes it away again. It must be empty.
func (c *rawConn) dropBuffer() {
	c.in.Reset(nil)
	if c.in.Size() == wideReadBuffer {
		wideReaders.Put(new(c.in))
	} else {
		readers.Put(new(c.in))
	}
	c.in = bufio.Reader{}
}

// Read implements net.Conn. When its time has passed it asks late whether the
// client has more.
func (c *rawConn) Read(b []byte) (int, error) {
	if c.frames.err != nil {
		return 0, c.frames.err
	}
	if c.renew != nil {
		c.renew()
	}
	for {
		n, err := c.Conn.Read(b)
		if n > 0 || !isTimeout(err) || c.late == nil || !c.late() {
			n, invalid := c.frames.scan(b[:n])
			return n, cmp.Or(invalid, err)
		}
	}
}

// bursts reports whether what is written to it may be written by the burst, which
// gives the kernel plain frames.
func (c *rawConn) bursts() bool { return c.socket != nil && !c.secure && !c.deflate }

// taken returns a number that grows as the client takes what is written to it,
// and reports whether more is held back for it. Bytes that merely await their
// acknowledgement do not count: the kernel of a frozen client accepts those too.
func (c *rawConn) taken() (n int64, more bool) {
	n, waiting := c.written.Load(), c.writing.Load()
	if queued, held, ok := sendQueue(c.socket); ok {
		return n - queued, held > 0 || waiting
	}
	return n, waiting
}

// Write is for the WebSocket library: it writes the handshake.
func (c *rawConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	upgraded := c.upgraded
	c.mu.Unlock()
	if upgraded {
		return len(b), nil
	}
	if i := bytes.Index(b, []byte("\r\nSec-WebSocket-Extensions: permessage-deflate")); i >= 0 {
		c.deflate = true
		end := i + len("\r\n") + bytes.Index(b[i+len("\r\n"):], []byte("\r\n"))
		if _, err := c.Conn.Write(slices.Concat(b[:end], []byte(c.extension), b[end:])); err != nil {
			return 0, err
		}
		return len(b), nil
	}
	return c.Conn.Write(b)
}

// SetWriteDeadline is for the WebSocket library, whose writes are dropped.
func (c *rawConn) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.upgraded {
		return nil
	}
	return c.Conn.SetWriteDeadline(t)
}

// handshaken ends the handshake.
func (c *rawConn) handshaken() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.upgraded = true
	_ = c.Conn.SetWriteDeadline(time.Time{}) // a closed connection says so when written to
}

// closeBy lets no write go on after t.
func (c *rawConn) closeBy(t time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closing = t
	_ = c.Conn.SetWriteDeadline(t)
}

// limit lets the next write go on until stall from now, or less when closing. It
// reports whether it closes.
func (c *rawConn) limit(stall time.Duration) (closing bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	by := time.Now().Add(stall)
	if closing = !c.closing.IsZero(); closing && c.closing.Before(by) {
		by = c.closing
	}
	_ = c.Conn.SetWriteDeadline(by)
	return closing
}

// errStalled says that a write made no progress for the stall timeout.
var errStalled = errors.New("the client does not read")

// wrote counts bytes that the socket has taken.
func (c *rawConn) wrote(n int) {
	c.written.Add(int64(n))
	c.pacer.Wrote(n)
}

// awaitRoom waits until the kernel has sent most of what was written, so that the backlog
// stays where answers and pings can overtake it. It fails as writeAll does.
func (c *rawConn) awaitRoom(stall time.Duration) error {
	if c.pacer.IsReady() {
		return nil
	}
	c.writing.Store(true)
	defer c.writing.Store(false)
	wait := stall / 3
	lastTaken := int64(-1)
	for idle := time.Duration(0); idle < stall; {
		if closing := c.limit(wait); closing {
			return nil
		}
		began := time.Now()
		if err := c.pacer.Wait(); !errors.Is(err, os.ErrDeadlineExceeded) {
			return err
		}
		idle += min(time.Since(began), wait) // this process may have stalled
		taken, _ := c.taken()
		if lastTaken >= 0 && taken > lastTaken {
			idle = 0
		}
		lastTaken = taken
	}
	return errStalled
}

// writeAll writes b. It may take long as long as it makes progress: it fails
// when the client has taken nothing at all for stall.
func (c *rawConn) writeAll(b []byte, stall time.Duration) error {
	if c.socket != nil && !c.secure && len(b) < 2*flushAt { // more would hold the processor for long
		n := deadline.WriteNow(c.socket, b)
		c.wrote(n)
		b = b[n:]
	}
	c.writing.Store(len(b) > 0)
	defer c.writing.Store(false)
	wait := stall / 3 // until it is looked whether the client takes what was written
	if c.secure {
		wait = stall
	}
	for idle, last := time.Duration(0), int64(-1); len(b) > 0; {
		part := b
		if c.secure {
			part = b[:min(len(b), chunk)]
		}
		closing := c.limit(wait)
		n, err := c.Conn.Write(part)
		b = b[n:]
		c.wrote(n)
		switch {
		case err == nil:
			idle = 0
			continue
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case closing || c.secure:
			return errStalled
		}
		taken, _ := c.taken()
		if n > 0 || last >= 0 && taken > last {
			idle = 0
		} else if idle += wait; idle >= stall {
			return errStalled
		}
		last = taken
	}
	return nil
}
