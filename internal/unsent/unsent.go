// Package unsent keeps a connection's backlog out of the kernel. The kernel would hold
// megabytes in the order of writing, which is minutes on a slow link. A backlog that stays
// in the program can still be reordered or replaced.
package unsent

import (
	"net"
	"sync/atomic"
	"syscall"

	"callboard/internal/deadline"
)

// Bytes is about how much written data may wait in the kernel: a quarter of a second at
// 120 kbit/s. Data in flight does not count, so a long, fast link stays full.
const Bytes = 4 << 10

// Limit returns a connection whose Write first waits until less than Bytes are unsent.
// If the system or the connection cannot do that, it returns conn itself.
func Limit(conn net.Conn) net.Conn {
	switch inner := deadline.Unwrap(conn).(type) {
	case selfLimitingConn:
		inner.LimitUnsent(Bytes)
	case *net.TCPConn:
		socket, err := inner.SyscallConn()
		if err == nil && setLowWater(socket, Bytes) {
			return &limitedConn{Conn: conn, socket: socket}
		}
	}
	return conn
}

// selfLimitingConn is a simulated connection, whose own Write can wait.
type selfLimitingConn interface {
	net.Conn
	LimitUnsent(bytes int)
}

// limitedConn waits before it writes. TCP_NOTSENT_LOWAT alone does not block a write that
// fits into the last unsent packet, and Linux lets that packet grow to 64 KiB.
type limitedConn struct {
	net.Conn
	socket    syscall.RawConn
	unchecked atomic.Int64 // bytes written since the last wait
}

// NetConn returns the wrapped connection.
func (c *limitedConn) NetConn() net.Conn { return c.Conn }

func (c *limitedConn) Write(b []byte) (int, error) {
	if c.unchecked.Load() >= Bytes/2 {
		if err := c.socket.Write(isWritable); err != nil {
			return 0, err
		}
		c.unchecked.Store(0)
	}
	n, err := c.Conn.Write(b)
	c.unchecked.Add(int64(n))
	return n, err
}
