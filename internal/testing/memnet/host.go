package memnet

import (
	"context"
	"net"
	"sync"
	"syscall"
	"time"
)

// Host owns the sockets of one process.
type Host struct {
	network     *Network
	conns       map[*conn]struct{} // with an end here that is open, or whose peer is
	directions  map[*Host]*direction
	isUnplugged bool
	isStalled   bool
	hasCrashed  bool
}

// Listen opens a port. Port 0 picks a free one.
func (h *Host) Listen(address string) (net.Listener, error) {
	port, err := portOf(address)
	if err != nil {
		return nil, err
	}
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if port == 0 {
		port = n.freePort()
	}
	if h.hasCrashed {
		return nil, opError("listen", loopback(port), net.ErrClosed)
	}
	if n.listeners[port] != nil {
		return nil, opError("listen", loopback(port), syscall.EADDRINUSE)
	}
	l := &listener{host: h, port: port, changed: sync.NewCond(&n.mu)}
	n.listeners[port] = l
	return l, nil
}

// Dial connects, or is refused, after one round trip.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	const localPorts = firstPort - 1
	port, err := portOf(address)
	if err != nil {
		return nil, err
	}
	time.Sleep(2 * h.delayToPort(port))
	if err := ctx.Err(); err != nil {
		return nil, opError("dial", loopback(port), err)
	}
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.listeners[port]
	if h.hasCrashed || h.isUnplugged || l != nil && l.host.isUnplugged {
		return nil, opError("dial", loopback(port), syscall.EHOSTUNREACH)
	}
	if l == nil {
		return nil, opError("dial", loopback(port), syscall.ECONNREFUSED)
	}
	n.dials++
	near := newConn(h, 1+n.dials%localPorts)
	far := newConn(l.host, port)
	near.peer = far
	far.peer = near
	l.backlog = append(l.backlog, far)
	l.changed.Broadcast()
	return near, nil
}

func (h *Host) delayToPort(port int) time.Duration {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	if l := h.network.listeners[port]; l != nil {
		return h.delayTo(l.host)
	}
	return Latency
}

// Unplug ends the host's connections, and makes it unreachable until Plug.
func (h *Host) Unplug() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.isUnplugged = true
	for c := range h.conns {
		c.reset()
		c.peer.reset()
	}
}

// Plug undoes Unplug.
func (h *Host) Plug() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.isUnplugged = false
}

// Stall holds back all bytes from and to the host until Resume. Connections stay open, and
// new ones are accepted. Unlike with SIGSTOP, the host's timers keep running.
func (h *Host) Stall() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.isStalled = true
}

// Resume undoes Stall, and delivers the bytes that were held back.
func (h *Host) Resume() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.isStalled = false
	for c := range h.conns {
		c.changed.Broadcast()
		c.peer.changed.Broadcast()
	}
}

// Crash closes the host's sockets for good, as the kernel does for a killed process.
func (h *Host) Crash() {
	h.Resume()
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	h.hasCrashed = true
	for _, l := range h.network.listeners {
		if l.host == h {
			l.close()
		}
	}
	for c := range h.conns {
		c.close()
	}
}

func opError(op string, address net.Addr, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Addr: address, Err: err}
}
