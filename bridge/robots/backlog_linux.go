package robots

import (
	"net"

	"golang.org/x/sys/unix"
)

// unreadBytes returns the bytes that wait in a connection's socket. A closed one has none.
func unreadBytes(conn net.Conn) (bytes uint64) {
	tcp, isSocket := conn.(*net.TCPConn)
	if !isSocket {
		return 0
	}
	socket, err := tcp.SyscallConn()
	if err != nil {
		return 0
	}
	_ = socket.Control(func(fd uintptr) { // it fails only if the socket is closed
		if count, err := unix.IoctlGetUint32(int(fd), unix.SIOCINQ); err == nil {
			bytes = uint64(count)
		}
	})
	return bytes
}
