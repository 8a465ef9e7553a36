//go:build unix

package natstest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// Freeze has a server do nothing, as one whose network is cut, until Thaw.
func (s *Server) Freeze() error {
	if err := s.process.Process.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	// On a busy machine, the other threads go on until one has taken the signal. Only Linux lists them.
	for {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", s.process.Process.Pid))
		if err != nil || !slices.ContainsFunc(threads, isRunning) {
			return err
		}
	}
}

func isRunning(statusFile string) bool {
	status, err := os.ReadFile(statusFile)
	return err == nil && (bytes.Contains(status, []byte("State:\tR")) || bytes.Contains(status, []byte("State:\tS")))
}

// Thaw has it go on.
func (s *Server) Thaw() error { return s.process.Process.Signal(syscall.SIGCONT) }
