package filelimit

import (
	"log/slog"
	"net"
	"time"
)

const (
	warnEach = time.Minute
	// grace is how long the connection that took the last file has for its request and the answer.
	grace      = 2 * time.Second
	retryPause = 10 * time.Millisecond
)

// Listener logs that the limit keeps connections out. It belongs beneath a connlimit.Limit,
// which evicts the oldest silent connection at that error. Calls of Accept must not overlap.
type Listener struct {
	net.Listener
	Log *slog.Logger
	// IsNewestAtRisk reports whether the eviction could hit the newest connection. Accept then
	// delays its error, so that this connection can be told the cause. nil: it never does.
	IsNewestAtRisk func() bool

	acceptedAt time.Time
	warnedAt   time.Time
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err == nil {
			l.acceptedAt = time.Now()
			return conn, nil
		}
		cause := explain(err)
		if cause == nil {
			return nil, err
		}
		l.warn(cause)
		if l.IsNewestAtRisk == nil || time.Since(l.acceptedAt) >= grace || !l.IsNewestAtRisk() {
			return nil, err
		}
		time.Sleep(retryPause)
	}
}

func (l *Listener) warn(cause error) {
	if time.Since(l.warnedAt) < warnEach {
		return
	}
	l.warnedAt = time.Now()
	l.Log.Warn("new connections are refused or wait", "address", l.Addr().String(), "error", cause)
}
