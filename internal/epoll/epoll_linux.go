package epoll

import (
	"cmp"
	"iter"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Available reports whether the system has epoll.
const Available = true

// Set is an epoll set, for which Run waits as for any file. Its sockets are known by
// keys. A socket that is closed leaves the set by itself.
type Set struct {
	file *os.File
	raw  syscall.RawConn
}

// New returns nil if the system gives no set.
func New() *Set {
	fd, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil
	}
	_ = unix.SetNonblock(fd, true) // so that the runtime waits for it; fd is valid
	s := &Set{file: os.NewFile(uintptr(fd), "epoll")}
	s.raw, _ = s.file.SyscallConn() // the file is open
	return s
}

// Once has key reported once, as soon as a read of the socket would not wait.
func (s *Set) Once(socket syscall.RawConn, key uint64) error {
	err := s.control(unix.EPOLL_CTL_MOD, socket, unix.EPOLLIN|unix.EPOLLONESHOT, key)
	if err == unix.ENOENT {
		err = s.control(unix.EPOLL_CTL_ADD, socket, unix.EPOLLIN|unix.EPOLLONESHOT, key)
	}
	return err
}

// Add has key reported whenever a read of the socket would not wait, until Remove.
func (s *Set) Add(socket syscall.RawConn, key uint64) error {
	return s.control(unix.EPOLL_CTL_ADD, socket, unix.EPOLLIN, key)
}

// Remove takes a socket out, if it is in.
func (s *Set) Remove(socket syscall.RawConn) { _ = s.control(unix.EPOLL_CTL_DEL, socket, 0, 0) }

func (s *Set) control(op int, socket syscall.RawConn, events uint32, key uint64) error {
	var socketClosed, err error
	setClosed := s.raw.Control(func(set uintptr) {
		socketClosed = socket.Control(func(fd uintptr) {
			err = unix.EpollCtl(int(set), op, int(fd), &unix.EpollEvent{Events: events, Fd: int32(key), Pad: int32(key >> 32)})
		})
	})
	return cmp.Or(setClosed, socketClosed, err)
}

// Run calls wake whenever sockets may have become readable, until Close. keys yields
// them until none is; wake must take them all.
func (s *Set) Run(wake func(keys iter.Seq[uint64])) {
	var set uintptr
	events := make([]unix.EpollEvent, 64)
	keys := func(yield func(uint64) bool) {
		for {
			// It does not wait, so the scheduler need not hear of it, which would wake its monitor.
			n, _, failed := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, set, uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)), 0, 0, 0)
			if failed == unix.EINTR {
				continue
			}
			if failed != 0 || n == 0 {
				return
			}
			for _, e := range events[:n] {
				if !yield(uint64(uint32(e.Fd)) | uint64(e.Pad)<<32) {
					return
				}
			}
		}
	}
	_ = s.raw.Read(func(fd uintptr) (done bool) { // it fails when the file is closed
		set = fd
		wake(keys)
		return false
	})
}

// Close ends Run.
func (s *Set) Close() { s.file.Close() }
