package joined

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/player"
)

// Conn is a connection to several ports. Only one goroutine at a time may write.
type Conn struct {
	net.Conn // the client's end of a pipe, from which it reads

	addresses []string   // by port
	sockets   []net.Conn // by port
	unsent    []byte     // the beginning of a message
	isLeaving atomic.Bool
	running   sync.WaitGroup

	mu      sync.Mutex
	router  *router
	failure error // why the pipe was closed
}

// arrival is a port's next message, the home port's banner, or the end of a port.
type arrival struct {
	port    int
	message player.Message
	banner  []byte
	err     error
}

// Dial connects to a home port and the ports that it borrows from. It dials the home port last.
func Dial(ctx context.Context, dial func(context.Context, string) (net.Conn, error), address string, p Ports) (*Conn, error) {
	c := &Conn{addresses: append([]string{address}, p.Addresses()...), router: newRouter(p)}
	for port, at := range slices.Backward(c.addresses) {
		socket, err := dial(ctx, at)
		if err != nil {
			return nil, errors.Join(c.blame(port, err), c.each(net.Conn.Close))
		}
		c.sockets = slices.Insert(c.sockets, 0, socket)
	}
	clientEnd, ownEnd := net.Pipe()
	c.Conn = clientEnd
	arrivals := make(chan arrival)
	ended := make(chan struct{})
	for port, socket := range c.sockets {
		c.running.Go(func() { readPort(port, socket, arrivals, ended) })
	}
	c.running.Go(func() {
		err := c.merge(arrivals, ownEnd)
		c.mu.Lock()
		c.failure = err
		c.mu.Unlock()
		close(ended)
		ownEnd.Close()
	})
	return c, nil
}

// blame adds the address to the error of a port other than the home port.
func (c *Conn) blame(port int, err error) error {
	if port == home {
		return err
	}
	return fmt.Errorf("its devices at %s: %w", c.addresses[port], err)
}

// readPort passes on what a port sends, until it fails or ended is closed.
func readPort(port int, socket net.Conn, to chan<- arrival, ended <-chan struct{}) {
	in := bufio.NewReader(socket)
	next := arrival{port: port, banner: make([]byte, player.BannerSize)}
	_, next.err = io.ReadFull(in, next.banner)
	for {
		select {
		case to <- next:
		case <-ended:
			return
		}
		if next.err != nil {
			return
		}
		next = arrival{port: port}
		next.message, next.err = readMessage(in)
	}
}

func readMessage(in *bufio.Reader) (m player.Message, err error) {
	var head [player.HeaderSize]byte
	if _, err := io.ReadFull(in, head[:]); err != nil {
		return m, err
	}
	if m.Header, err = player.ParseHeader(head[:]); err != nil {
		return m, err
	}
	var body bytes.Buffer // grows with what arrives, not with what is announced
	_, err = io.CopyN(&body, in, int64(m.Size))
	m.Body = body.Bytes()
	return m, err
}

// merge writes what the client gets, until a port ends. After CloseWrite, it waits for all ports.
func (c *Conn) merge(arrivals <-chan arrival, out io.Writer) error {
	for open := len(c.sockets); ; {
		next := <-arrivals
		if next.err == nil {
			next.err = c.deliver(next, out)
		}
		if next.err == nil {
			continue
		}
		open--
		if open == 0 || !c.isLeaving.Load() || !errors.Is(next.err, io.EOF) {
			return c.blame(next.port, next.err)
		}
	}
}

func (c *Conn) deliver(next arrival, out io.Writer) error {
	if next.banner != nil {
		if next.port != home {
			return nil
		}
		_, err := out.Write(next.banner)
		return err
	}
	c.mu.Lock()
	messages, err := c.router.receive(next.port, next.message)
	c.mu.Unlock()
	for _, m := range messages {
		if _, err := out.Write(encode(m)); err != nil {
			return err
		}
	}
	return err
}

// Read returns the messages of all ports, and then the error that has ended one of them.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != io.EOF {
		return n, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return n, c.failure
}

// Write sends each message to its port, once it is complete.
func (c *Conn) Write(b []byte) (int, error) {
	c.unsent = append(c.unsent, b...)
	for len(c.unsent) >= player.HeaderSize {
		h, err := player.ParseHeader(c.unsent)
		if err != nil {
			return 0, err
		}
		end := player.HeaderSize + int(h.Size)
		if end > len(c.unsent) {
			break
		}
		if err := c.send(player.Message{Header: h, Body: c.unsent[player.HeaderSize:end]}); err != nil {
			return 0, err
		}
		c.unsent = c.unsent[end:]
	}
	return len(b), nil
}

func (c *Conn) send(m player.Message) error {
	c.mu.Lock()
	ports := c.router.route(&m)
	c.mu.Unlock()
	for _, port := range ports {
		if _, err := c.sockets[port].Write(encode(m)); err != nil {
			return c.blame(port, err)
		}
	}
	return nil
}

func (c *Conn) each(do func(net.Conn) error) (err error) {
	for _, socket := range c.sockets {
		err = errors.Join(err, do(socket))
	}
	return err
}

// eachWith calls a method that not every socket has.
func eachWith[T any](c *Conn, do func(T) error) error {
	return c.each(func(socket net.Conn) error {
		if able, ok := socket.(T); ok {
			return do(able)
		}
		return errors.ErrUnsupported
	})
}

// Home returns the connection to the home port, for questions to the kernel.
func (c *Conn) Home() net.Conn { return c.sockets[home] }

// Close closes all ports, and waits for the connection's goroutines.
func (c *Conn) Close() error {
	err := errors.Join(c.Conn.Close(), c.each(net.Conn.Close))
	c.running.Wait()
	return err
}

// CloseWrite ends the sending on all ports.
func (c *Conn) CloseWrite() error {
	type halfCloser interface{ CloseWrite() error }
	c.isLeaving.Store(true)
	return eachWith(c, halfCloser.CloseWrite)
}

// SetLinger is as for a net.TCPConn.
func (c *Conn) SetLinger(seconds int) error {
	return eachWith(c, func(tcp interface{ SetLinger(int) error }) error { return tcp.SetLinger(seconds) })
}

// SetKeepAliveConfig is as for a net.TCPConn.
func (c *Conn) SetKeepAliveConfig(config net.KeepAliveConfig) error {
	type keepAliver interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}
	return eachWith(c, func(tcp keepAliver) error { return tcp.SetKeepAliveConfig(config) })
}

// SetReadDeadline implements net.Conn. Unlike a pipe's, it succeeds after a port has ended, so that Read reports why.
func (c *Conn) SetReadDeadline(t time.Time) error {
	_ = c.Conn.SetReadDeadline(t) // it fails only if Read no longer waits
	return nil
}

// SetWriteDeadline implements net.Conn.
func (c *Conn) SetWriteDeadline(t time.Time) error {
	return c.each(func(socket net.Conn) error { return socket.SetWriteDeadline(t) })
}

// SetDeadline implements net.Conn.
func (c *Conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}
