//go:build !linux

package client

import (
	"net"
	"syscall"
)

// rawReader is not needed: connections are read in the ordinary way.
type rawReader struct{}

func newRawReader(net.Conn) *rawReader { return nil }

func socketOf(net.Conn) syscall.RawConn { return nil }

func (*rawReader) look([]byte) (int, error) { return 0, net.ErrClosed }

func (*rawReader) read([]byte) (int, error) { return 0, net.ErrClosed }
