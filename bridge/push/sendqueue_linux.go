package push

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// sendQueue returns how many written bytes the other side has not acknowledged,
// and how many of those have not been sent.
func sendQueue(socket syscall.RawConn) (n, unsent int64, ok bool) {
	if socket == nil {
		return 0, 0, false
	}
	err := socket.Control(func(fd uintptr) {
		queued, err := unix.IoctlGetInt(int(fd), unix.SIOCOUTQ)
		held, heldErr := unix.IoctlGetInt(int(fd), unix.SIOCOUTQNSD)
		n, unsent, ok = int64(queued), int64(held), err == nil && heldErr == nil
	})
	return n, unsent, ok && err == nil
}
