//go:build !unix

package lockstep

import "time"

// await waits for bytes. It reports false once the connection has ended.
func (s *socket) await() bool {
	n, err := s.Read(s.scratch[:])
	s.mu.Lock()
	defer s.mu.Unlock()
	s.arrived, s.ended = append(s.arrived, s.scratch[:n]...), err != nil
	return !s.ended
}

// catchUp gives await the time to read what the program has already sent.
func (s *socket) catchUp() { time.Sleep(time.Millisecond) }
