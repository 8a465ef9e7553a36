//go:build unix

package lockstep

import "syscall"

// await waits for bytes. It reports false once the connection has ended.
func (s *socket) await() bool {
	raw, err := s.SyscallConn()
	if err == nil {
		err = raw.Read(s.read)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = s.ended || err != nil
	return !s.ended
}

// catchUp reads bytes that the program has already sent, without waiting.
func (s *socket) catchUp() {
	s.acknowledge()
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { s.read(fd) }) // await reports a closed socket
	}
}

// read reports false if it would block.
func (s *socket) read(fd uintptr) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch n, err := syscall.Read(int(fd), s.scratch[:]); {
		case err == syscall.EINTR:
			continue
		case err == syscall.EAGAIN:
			return false
		case n > 0:
			s.arrived = append(s.arrived, s.scratch[:n]...)
		default:
			s.ended = true
		}
		return true
	}
}
