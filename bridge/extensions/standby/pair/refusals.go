package pair

import (
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"time"
)

// refusalPause is the least time between two logged refusals, whose reasons a stranger can vary.
const refusalPause = 10 * time.Second

// refusalLog decides which refusals of accepted connections are logged.
type refusalLog struct {
	mu       sync.Mutex
	reason   string
	loggedAt time.Time
}

func (r *refusalLog) shouldLog(reason string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if reason == r.reason || time.Since(r.loggedAt) < refusalPause {
		return false
	}
	r.reason = reason
	r.loggedAt = time.Now()
	return true
}

// isConnectionFailure reports whether a connection has ended or timed out. A TLS alert is no such failure.
func isConnectionFailure(err error) bool {
	if failure, ok := errors.AsType[*net.OpError](err); ok {
		return failure.Op == "read" || failure.Op == "write"
	}
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// withoutLocalAddress returns the text of err without the port that changes with each attempt.
func withoutLocalAddress(err error) string {
	if failure, ok := errors.AsType[*net.OpError](err); ok && failure.Source != nil {
		return strings.ReplaceAll(err.Error(), failure.Source.String()+"->", "")
	}
	return err.Error()
}
