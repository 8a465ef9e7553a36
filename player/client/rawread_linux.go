package client

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// rawReader reads a socket by system calls that the scheduler does not hear of:
// they never block, and in a process that was idle hearing of one wakes the
// runtime's monitor, on the processor that others need for the reading.
type rawReader struct {
	conn    net.Conn
	raw     syscall.RawConn
	attempt func(fd uintptr) bool // made once: it allocates
	glance  func(fd uintptr)      // likewise
	b       []byte                // to read into
	n       int
	failed  syscall.Errno
}

// socketOf returns a connection's socket, nil if it is not one of its own.
func socketOf(conn net.Conn) syscall.RawConn {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil
	}
	return raw
}

// newRawReader returns nil for a connection that is no socket of its own.
func newRawReader(conn net.Conn) *rawReader {
	raw := socketOf(conn)
	if raw == nil {
		return nil
	}
	r := &rawReader{conn: conn, raw: raw}
	r.attempt, r.glance = r.try, func(fd uintptr) { r.try(fd) }
	return r
}

// try reads once, and reports whether that was all there is to do for now.
func (r *rawReader) try(fd uintptr) bool {
	for {
		n, _, failed := syscall.RawSyscall(syscall.SYS_READ, fd, uintptr(unsafe.Pointer(unsafe.SliceData(r.b))), uintptr(len(r.b)))
		if failed != syscall.EINTR {
			r.n, r.failed = int(n), failed
			return failed != syscall.EAGAIN
		}
	}
}

// look is read without waiting, whatever the deadline is: 0 and no error if nothing has arrived.
func (r *rawReader) look(b []byte) (int, error) {
	r.b = b
	return r.outcome(r.raw.Control(r.glance))
}

// read is as net.Conn's Read. b is not empty.
func (r *rawReader) read(b []byte) (int, error) {
	r.b = b
	return r.outcome(r.raw.Read(r.attempt))
}

// outcome returns what has become of a read.
func (r *rawReader) outcome(err error) (int, error) {
	r.b = nil
	switch {
	case err != nil, r.failed == syscall.EAGAIN:
		return 0, err
	case r.failed != 0:
		return 0, &net.OpError{Op: "read", Net: "tcp", Source: r.conn.LocalAddr(), Addr: r.conn.RemoteAddr(), Err: os.NewSyscallError("read", r.failed)}
	case r.n == 0:
		return 0, io.EOF
	}
	return r.n, nil
}
