//go:build !386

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
		// Unlike write, sendto skips the file layer.
		if n, _, failed := syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)), syscall.MSG_NOSIGNAL, 0, 0); failed == 0 {
			written = int(n)
		}
	})
	return written
}
