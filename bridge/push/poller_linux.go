package push

import (
	"cmp"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

const hasPoller = true

// poller tells which sockets can be read. It is an epoll set, for which one
// goroutine waits as for any file.
type poller struct {
	fd   int
	file *os.File
}

// newPoller returns nil if the system gives none.
func newPoller() *poller {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil
	}
	_ = unix.SetNonblock(fd, true) // so that the runtime waits for it; fd is valid
	return &poller{fd: fd, file: os.NewFile(uintptr(fd), "epoll")}
}

// arm has key reported once, as soon as a read of the socket would not wait. A socket
// that is closed leaves the set by itself.
func (p *poller) arm(socket syscall.RawConn, key uint64) (err error) {
	closed := socket.Control(func(fd uintptr) {
		event := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLONESHOT, Fd: int32(key), Pad: int32(key >> 32)}
		if err = unix.EpollCtl(p.fd, unix.EPOLL_CTL_MOD, int(fd), &event); err == unix.ENOENT {
			err = unix.EpollCtl(p.fd, unix.EPOLL_CTL_ADD, int(fd), &event)
		}
	})
	return cmp.Or(closed, err)
}

// run reports keys until close.
func (p *poller) run(report func(key uint64)) {
	set, err := p.file.SyscallConn()
	if err != nil {
		return
	}
	events := make([]unix.EpollEvent, 64)
	_ = set.Read(func(fd uintptr) (done bool) { // it fails when the file is closed
		for {
			n, err := unix.EpollWait(int(fd), events, 0)
			if n <= 0 && err != unix.EINTR {
				return false
			}
			for _, e := range events[:max(n, 0)] {
				report(uint64(uint32(e.Fd)) | uint64(e.Pad)<<32)
			}
		}
	})
}

func (p *poller) close() { p.file.Close() }
