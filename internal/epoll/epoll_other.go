//go:build !linux

package epoll

import (
	"errors"
	"iter"
	"syscall"
)

// Available reports whether the system has epoll.
const Available = false

// Set is Linux's only.
type Set struct{}

// New returns nil.
func New() *Set { return nil }

func (*Set) Once(syscall.RawConn, uint64) error { return errors.ErrUnsupported }
func (*Set) Add(syscall.RawConn, uint64) error  { return errors.ErrUnsupported }
func (*Set) Remove(syscall.RawConn)             {}
func (*Set) Run(func(keys iter.Seq[uint64]))    {}
func (*Set) Close()                             {}
