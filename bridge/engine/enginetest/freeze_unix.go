//go:build unix

package enginetest

import "syscall"

// Freeze has a server do nothing, as one whose network is cut, until Thaw.
func (s *Server) Freeze() error { return s.process.Process.Signal(syscall.SIGSTOP) }

// Thaw has it go on.
func (s *Server) Thaw() error { return s.process.Process.Signal(syscall.SIGCONT) }
