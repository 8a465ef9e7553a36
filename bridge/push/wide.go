package push

import (
	"bufio"
	"net"
	"sync"

	"callboard/internal/deadline"
	"callboard/subscribe/protocol"
)

// A connection becomes wide when it has carried a large body of a task: it gets larger
// buffers. With the small ones, which notifications want, a process would be woken for
// every few bodies. All in bytes.
const (
	wideFrom       = 2 << 10
	wideSendBuffer = 512 << 10
	wideReadBuffer = 128 << 10
)

// wideReaders are as readers, for wide connections.
var wideReaders = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, wideReadBuffer) }}

// maxWide is how many connections of a server are wide at most: no limit counts their buffers.
const maxWide = 128

// carries looks at a message that goes over the connection, either way.
func (s *session) carries(m any) {
	if len(protocol.Body(m)) < wideFrom || s.raw.wide.Load() {
		return
	}
	if s.server.wide.Add(1) > maxWide || s.raw.wide.Swap(true) {
		s.server.wide.Add(-1)
	} else if tcp, ok := deadline.Unwrap(s.raw.Conn).(*net.TCPConn); ok {
		_ = tcp.SetWriteBuffer(wideSendBuffer) // it costs speed only
	}
}

// fitBuffer exchanges the reader's buffer, which is empty, if the connection has become
// wide. One that cannot be parked would keep it for good, and does without.
func (c *rawConn) fitBuffer() {
	if c.parks && c.wide.Load() && c.in.Size() < wideReadBuffer {
		c.dropBuffer()
		c.takeBuffer()
	}
}
