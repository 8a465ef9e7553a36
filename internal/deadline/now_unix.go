//go:build unix && (!linux || 386)

package deadline

import "syscall"

// WriteNow writes what a socket takes without waiting, and returns how much that was.
func WriteNow(socket syscall.RawConn, b []byte) (written int) {
	_ = socket.Control(func(fd uintptr) { written, _ = syscall.Write(int(fd), b) })
	return max(written, 0)
}
