package lockstep

import (
	"net"
	"sync"
)

// socket collects the bytes that a Player program sends. A goroutine reads them as they
// arrive, and the run's goroutine can also catch up with them before a step.
type socket struct {
	*net.TCPConn

	mu      sync.Mutex
	scratch [16 << 10]byte
	arrived []byte
	ended   bool
}

// take appends the bytes that have been read, and reports whether no more will follow.
func (s *socket) take(b []byte) (_ []byte, ended bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b, s.arrived = append(b, s.arrived...), s.arrived[:0]
	return b, s.ended
}
