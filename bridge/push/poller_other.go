//go:build !linux

package push

import (
	"errors"
	"syscall"
)

const hasPoller = false

// poller is Linux's only: elsewhere each session keeps its goroutine.
type poller struct{}

func newPoller() *poller                          { return nil }
func (*poller) arm(syscall.RawConn, uint64) error { return errors.ErrUnsupported }
func (*poller) run(func(uint64))                  {}
func (*poller) close()                            {}
