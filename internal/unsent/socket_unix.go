//go:build linux || darwin

package unsent

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// setLowWater sets TCP_NOTSENT_LOWAT, and reports whether the system has that option.
func setLowWater(socket syscall.RawConn, bytes int) (isSet bool) {
	err := socket.Control(func(fd uintptr) {
		isSet = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, bytes) == nil
	})
	return err == nil && isSet
}

// isWritable reports whether a write should begin. If not, the poll has also asked the kernel
// to signal the change. After an error the write begins, and reports any lasting problem.
func isWritable(fd uintptr) bool {
	ready, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLOUT}}, 0)
	return err != nil || ready > 0
}
