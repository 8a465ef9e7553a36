package client

import (
	"net"
	"syscall"
)

// quickack returns a function that acknowledges what has arrived. It is called after each
// read is handled. The real server sends a round in several small writes and leaves Nagle's
// algorithm on; with delayed acknowledgements each round then takes 40 ms. The option is
// turned off again, or the next read would send its acknowledgement before it returns.
func quickack(conn net.Conn) func() {
	raw := socketOf(conn)
	if raw == nil {
		return func() {}
	}
	set := func(fd uintptr) {
		// A failure costs speed only, and the next read will tell of a broken socket.
		setOption(fd, syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 1)
		setOption(fd, syscall.IPPROTO_TCP, syscall.TCP_QUICKACK, 0)
	}
	return func() { _ = raw.Control(set) }
}
