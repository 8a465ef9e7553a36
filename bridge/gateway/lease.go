package gateway

import (
	"net"
	"sync/atomic"
	"time"
)

// deadlineListener is a listener whose Accept can be interrupted, such as a *net.TCPListener.
type deadlineListener interface {
	net.Listener
	SetDeadline(time.Time) error
}

// lease is one server's use of a listening socket. The socket can pass to another server
// without being closed, so no other process can take the port in between.
type lease struct {
	deadlineListener
	passed atomic.Bool // the socket belongs to another lease
}

// Close closes the socket, or only interrupts Accept if the socket was passed on.
func (l *lease) Close() error {
	if l.passed.Load() {
		return l.SetDeadline(time.Unix(1, 0))
	}
	return l.deadlineListener.Close()
}
