package robots

import (
	"net"
	"unsafe"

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
		// The call does not block. An ordinary one would wake the runtime's monitor thread, which costs more than the call.
		var count uint32
		_, _, errno := unix.RawSyscall(unix.SYS_IOCTL, fd, unix.SIOCINQ, uintptr(unsafe.Pointer(&count)))
		if errno == 0 {
			bytes = uint64(count)
		}
	})
	return bytes
}
