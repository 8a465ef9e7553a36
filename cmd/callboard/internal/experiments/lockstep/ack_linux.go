package lockstep

import "syscall"

// promptAcks says that acknowledge works on this system.
const promptAcks = true

// acknowledge sends a delayed TCP acknowledgement now. libplayerc leaves Nagle's algorithm
// on, so the message after a command would otherwise be held back for 40 ms.
func (s *socket) acknowledge() {
	if raw, err := s.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { // it fails only on a closed socket, which await reports
			_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 1)
		})
	}
}
