package gateway

import (
	"net"
	"sync/atomic"
	"time"
)

// lease is one server's use of a listening socket. The socket can pass to another server
// without being closed, so no other process can take the port in between.
type lease struct {
	*net.TCPListener
	passed atomic.Bool // the socket belongs to another lease
}

// Close closes the socket, or only interrupts Accept if the socket was passed on.
func (l *lease) Close() error {
	if l.passed.Load() {
		return l.SetDeadline(time.Unix(1, 0))
	}
	return l.TCPListener.Close()
}
