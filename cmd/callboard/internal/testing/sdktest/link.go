//go:build unix

package sdktest

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

const linkBuffer = 4096 // bytes

// Link is a TCP proxy that limits the rate from a Server to its clients. It buffers little, so
// that a backlog stays in the server's queue. Its methods are safe for concurrent use.
type Link struct {
	URL string

	rate atomic.Int64 // bytes/s; 0: unlimited

	mu          sync.Mutex
	connections []net.Conn
}

// NewLink starts an unlimited Link, which ends with the test.
func NewLink(t testing.TB, to *Server) *Link {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	l := &Link{URL: "ws://" + listener.Addr().String()}
	var running sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		running.Wait()
	})
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { l.relay(t.Context(), client, to.Address) })
		}
	})
	return l
}

// SetRate limits each connection to a number of bytes per second. 0 removes the limit.
func (l *Link) SetRate(bytesPerSecond int) { l.rate.Store(int64(bytesPerSecond)) }

// Disconnect closes the present connections.
func (l *Link) Disconnect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.connections {
		c.Close()
	}
	l.connections = nil
}

func (l *Link) relay(ctx context.Context, client net.Conn, address string) {
	defer client.Close()
	dialer := net.Dialer{Control: limitReceiveBuffer}
	server, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return // the client sees its connection end
	}
	defer context.AfterFunc(ctx, func() { server.Close() })()
	l.mu.Lock()
	l.connections = append(l.connections, client)
	l.mu.Unlock()
	var sending sync.WaitGroup
	sending.Go(func() {
		_, _ = io.Copy(server, client) // any error ends the connection
		server.Close()
	})
	l.copyAtRate(client, server)
	client.Close()
	sending.Wait()
}

func limitReceiveBuffer(_, _ string, socket syscall.RawConn) (err error) {
	controlErr := socket.Control(func(fd uintptr) {
		err = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, linkBuffer)
	})
	if controlErr != nil {
		return controlErr
	}
	return err
}

// copyAtRate returns when either side fails.
func (l *Link) copyAtRate(to io.Writer, from io.Reader) {
	const catchUp = 50 * time.Millisecond // so that late wake-ups do not lower the rate
	buffer := make([]byte, linkBuffer)
	var due time.Time
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		if rate := l.rate.Load(); rate > 0 {
			if earliest := time.Now().Add(-catchUp); due.Before(earliest) {
				due = earliest
			}
			due = due.Add(time.Duration(n) * time.Second / time.Duration(rate))
			<-time.After(time.Until(due))
		}
		if _, err := to.Write(buffer[:n]); err != nil {
			return
		}
	}
}
