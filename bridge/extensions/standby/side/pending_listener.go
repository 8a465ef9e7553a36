package side

import (
	"errors"
	"net"
	"sync"
	"time"
)

const listenRetryTime = 50 * time.Millisecond

// pendingListener is a listener whose address is not available yet. Accept keeps trying to open it.
type pendingListener struct {
	address pendingAddress
	open    func() (net.Listener, error)

	mu       sync.Mutex
	socket   net.Listener // nil until open succeeds
	isClosed bool
}

func (l *pendingListener) Accept() (net.Conn, error) {
	for {
		socket, err := l.openSocket()
		if err == nil {
			return socket.Accept()
		}
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		time.Sleep(listenRetryTime)
	}
}

func (l *pendingListener) openSocket() (_ net.Listener, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isClosed {
		return nil, net.ErrClosed
	}
	if l.socket == nil {
		l.socket, err = l.open()
	}
	return l.socket, err
}

func (l *pendingListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isClosed = true
	if l.socket == nil {
		return nil
	}
	return l.socket.Close()
}

func (l *pendingListener) Addr() net.Addr { return l.address }

// pendingAddress is a HOST:PORT as a net.Addr.
type pendingAddress string

func (a pendingAddress) Network() string { return "tcp" }

func (a pendingAddress) String() string { return string(a) }
