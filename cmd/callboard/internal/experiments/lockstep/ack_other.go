//go:build !linux

package lockstep

// promptAcks says that acknowledge works on this system.
const promptAcks = false

func (s *socket) acknowledge() {}
