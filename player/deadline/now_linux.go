package deadline

import (
	"syscall"
	"unsafe"
)

// WriteNow writes what a socket takes without waiting, and returns how much that was. It
// needs no deadline, and wakes no thread of the scheduler. What is wrong with the socket
// the next ordinary write tells. Nobody else may write meanwhile.
func WriteNow(socket syscall.RawConn, b []byte) (written int) {
	_ = socket.Control(func(fd uintptr) {
		if n, _, failed := syscall.RawSyscall(syscall.SYS_WRITE, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b))); failed == 0 {
			written = int(n)
		}
	})
	return written
}
