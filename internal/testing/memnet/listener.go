package memnet

import (
	"net"
	"os"
	"sync"
	"time"
)

type listener struct {
	host     *Host
	port     int
	backlog  []*conn
	acceptBy deadline
	changed  *sync.Cond // of the network's lock
}

func (l *listener) Addr() net.Addr { return loopback(l.port) }

func (l *listener) isOpen() bool { return l.host.network.listeners[l.port] == l }

func (l *listener) Accept() (net.Conn, error) {
	l.changed.L.Lock()
	defer l.changed.L.Unlock()
	for l.isOpen() {
		if l.acceptBy.hasPassed() {
			return nil, opError("accept", l.Addr(), os.ErrDeadlineExceeded)
		}
		if len(l.backlog) > 0 {
			first := l.backlog[0]
			l.backlog = l.backlog[1:]
			return first, nil
		}
		l.changed.Wait()
	}
	return nil, opError("accept", l.Addr(), net.ErrClosed)
}

func (l *listener) SetDeadline(t time.Time) error {
	l.acceptBy.set(t, l.changed)
	return nil
}

func (l *listener) Close() error {
	l.changed.L.Lock()
	defer l.changed.L.Unlock()
	if !l.isOpen() {
		return opError("close", l.Addr(), net.ErrClosed)
	}
	l.close()
	return nil
}

func (l *listener) close() {
	delete(l.host.network.listeners, l.port)
	for _, c := range l.backlog {
		c.close()
	}
	l.changed.Broadcast()
}
