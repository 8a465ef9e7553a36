package memnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// window is how many unread bytes block a writer. It is about what Linux buffers on loopback.
const window = 4 << 20

// conn is one end of a connection.
type conn struct {
	host    *Host
	port    int
	peer    *conn
	changed *sync.Cond // of the network's lock

	incoming bytes.Buffer // written by the peer, and not read yet
	arrived  int          // how much of that is no longer in flight
	flights  []flight     // oldest first

	unsent         int // written here, and not in flight yet
	unsentLimit    int // 0: none
	isTransmitting bool

	sentEOF     bool
	receivedEOF bool
	isClosed    bool
	isReset     bool

	readBy  deadline
	writeBy deadline
}

// flight is all that was sent at one instant.
type flight struct {
	sentAt time.Time
	bytes  int
	hasEOF bool
}

func newConn(h *Host, port int) *conn {
	c := &conn{host: h, port: port, changed: sync.NewCond(&h.network.mu)}
	h.conns[c] = struct{}{}
	return c
}

func (c *conn) LocalAddr() net.Addr  { return loopback(c.port) }
func (c *conn) RemoteAddr() net.Addr { return loopback(c.peer.port) }

func (c *conn) Read(b []byte) (int, error) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	for {
		if err := c.problem(&c.readBy); err != nil {
			return 0, opError("read", c.RemoteAddr(), err)
		}
		switch {
		case c.isStalled():
		case c.arrived > 0:
			if c.incoming.Len() >= window {
				c.peer.changed.Broadcast()
			}
			n := copy(b, c.incoming.Next(min(len(b), c.arrived)))
			c.arrived -= n
			return n, nil
		case c.receivedEOF:
			return 0, io.EOF
		}
		c.changed.Wait()
	}
}

func (c *conn) Write(b []byte) (int, error) {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	for {
		if err := c.problem(&c.writeBy); err != nil {
			return 0, opError("write", c.RemoteAddr(), err)
		}
		peerIsGone := c.peer.isClosed && c.receivedEOF && !c.isStalled()
		if c.sentEOF || peerIsGone {
			return 0, opError("write", c.RemoteAddr(), syscall.EPIPE)
		}
		if c.peer.incoming.Len() < window && !c.isAtUnsentLimit() {
			c.unsent += len(b)
			c.transmit()
			return c.peer.incoming.Write(b)
		}
		c.changed.Wait()
	}
}

// SetKeepAliveConfig has nothing to do: a host that dies ends its connections at once.
func (c *conn) SetKeepAliveConfig(net.KeepAliveConfig) error { return nil }

func (c *conn) isStalled() bool { return c.host.isStalled || c.peer.host.isStalled }

func (c *conn) problem(d *deadline) error {
	switch {
	case c.isClosed:
		return net.ErrClosed
	case c.isReset:
		return syscall.ECONNRESET
	case d.hasPassed():
		return os.ErrDeadlineExceeded
	}
	return nil
}

// currentFlight returns the flight that leaves for c now.
func (c *conn) currentFlight() *flight {
	now := time.Now()
	if len(c.flights) == 0 || !c.flights[len(c.flights)-1].sentAt.Equal(now) {
		c.flights = append(c.flights, flight{sentAt: now})
		time.AfterFunc(c.peer.host.delayTo(c.host), c.landOldestFlight)
	}
	return &c.flights[len(c.flights)-1]
}

func (c *conn) landOldestFlight() {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	c.arrived += c.flights[0].bytes
	c.receivedEOF = c.flights[0].hasEOF
	c.flights = c.flights[1:]
	c.changed.Broadcast()
}

// CloseWrite makes the peer read EOF after all that was written.
func (c *conn) CloseWrite() error {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	c.sendEOF()
	return nil
}

func (c *conn) sendEOF() {
	if !c.sentEOF {
		c.sentEOF = true
		c.transmit()
	}
	c.changed.Broadcast()
}

func (c *conn) Close() error {
	c.changed.L.Lock()
	defer c.changed.L.Unlock()
	if c.isClosed {
		return opError("close", c.RemoteAddr(), net.ErrClosed)
	}
	c.close()
	return nil
}

func (c *conn) close() {
	c.isClosed = true
	c.sendEOF()
	if c.peer.isClosed {
		delete(c.host.conns, c)
		delete(c.peer.host.conns, c.peer)
	}
}

func (c *conn) reset() {
	c.isReset = true
	c.changed.Broadcast()
}

func (c *conn) SetDeadline(t time.Time) error {
	c.readBy.set(t, c.changed)
	c.writeBy.set(t, c.changed)
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.readBy.set(t, c.changed)
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.writeBy.set(t, c.changed)
	return nil
}

// deadline wakes the goroutines that wait for a connection.
type deadline struct {
	at    time.Time // zero: none
	timer *time.Timer
}

func (d *deadline) hasPassed() bool { return !d.at.IsZero() && !time.Now().Before(d.at) }

func (d *deadline) set(at time.Time, changed *sync.Cond) {
	changed.L.Lock()
	defer changed.L.Unlock()
	d.at = at
	if d.timer != nil {
		d.timer.Stop()
	}
	if at.IsZero() {
		return
	}
	d.timer = time.AfterFunc(time.Until(at), func() {
		changed.L.Lock()
		defer changed.L.Unlock()
		changed.Broadcast()
	})
}
