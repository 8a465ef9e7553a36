package joined

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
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

	addresses []string         // by port
	sockets   []net.Conn       // by port
	unsent    []byte           // the beginning of a message
	failures  map[string]error // by address: of the ports that did not answer
	missing   []Borrowed       // their devices
	isLeaving atomic.Bool
	running   sync.WaitGroup

	bannerWait time.Duration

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

// Dial connects to a home port, and to those of the ports that it borrows from which answer. The
// connection ends when a further one does. timeout applies to connecting, and again to the banner.
func Dial(ctx context.Context, dial Dialer, address string, p Ports, timeout time.Duration) (*Conn, error) {
	dialing, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	socket, err := dial(dialing, address)
	if err != nil {
		return nil, err
	}
	c := &Conn{addresses: []string{address}, sockets: []net.Conn{socket}}
	connectedAt := time.Now()
	banner, err := awaitBanner(ctx, socket, timeout)
	c.bannerWait = time.Since(connectedAt)
	others := greeter{dial: dial, patience: timeout / 2}
	if err == nil { // the process is not blocked now, so a silent port is at fault itself
		c.join(ctx, others, p)
	} else {
		c.router = newRouter(Ports{})
	}
	c.start(context.WithoutCancel(ctx), others, arrival{banner: banner, err: err})
	return c, nil
}

// join adds the other ports that answer.
func (c *Conn) join(ctx context.Context, others greeter, p Ports) {
	sockets, failures := others.greetAll(ctx, p.Addresses())
	c.failures = failures
	answering := Ports{Lent: p.Lent}
	for _, b := range p.Borrowed {
		if failures[b.Address] == nil {
			answering.Borrowed = append(answering.Borrowed, b)
		} else {
			c.missing = append(c.missing, b)
		}
	}
	for _, at := range answering.Addresses() {
		c.addresses = append(c.addresses, at)
		c.sockets = append(c.sockets, sockets[at])
	}
	c.router = newRouter(answering)
	for _, b := range c.missing {
		c.router.missing = append(c.router.missing, b.AtHome())
	}
}

// start begins to read the ports that have answered, and to retry the others. first has the home port's banner.
func (c *Conn) start(ctx context.Context, others greeter, first arrival) {
	ctx, cancel := context.WithCancel(ctx)
	clientEnd, ownEnd := net.Pipe()
	c.Conn = clientEnd
	arrivals := make(chan arrival)
	for port, socket := range c.sockets {
		c.running.Go(func() { readPort(port, socket, arrivals, ctx.Done()) })
	}
	for address := range c.failures {
		c.running.Go(func() {
			others.await(ctx, address)
			select {
			case arrivals <- arrival{err: fmt.Errorf("reconnecting, because its devices at %s have become reachable", address)}:
			case <-ctx.Done():
			}
		})
	}
	c.running.Go(func() {
		err := cmp.Or(writeBanner(ownEnd, first.banner), first.err)
		if err == nil {
			err = c.merge(arrivals, ownEnd)
		}
		c.mu.Lock()
		c.failure = err
		c.mu.Unlock()
		cancel()
		ownEnd.Close()
	})
}

// Unreachable returns why each port that the connection lacks did not answer, by address.
func (c *Conn) Unreachable() map[string]error { return c.failures }

// Missing returns the devices of those ports.
func (c *Conn) Missing() []Borrowed { return c.missing }

// BannerWait returns how long Dial has waited for the home port's banner.
func (c *Conn) BannerWait() time.Duration { return c.bannerWait }

// Commanded returns a device of each other port that has been sent a command.
func (c *Conn) Commanded() []Borrowed {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Values(c.router.commanded))
}

// Drop closes another port, which ends the connection.
func (c *Conn) Drop(address string) { c.sockets[slices.Index(c.addresses, address)].Close() }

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
	send := func(next arrival) (isOpen bool) {
		select {
		case to <- next:
			return next.err == nil
		case <-ended:
			return false
		}
	}
	for {
		m, err := player.ReadMessage(in, player.MaxBody)
		if !send(arrival{port: port, message: m, err: err}) {
			return
		}
	}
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

// writeBanner passes on even a part of a banner, so that the client can say what is wrong with it.
func writeBanner(out io.Writer, banner []byte) error {
	if len(banner) == 0 {
		return nil
	}
	_, err := out.Write(banner)
	return err
}

func (c *Conn) deliver(next arrival, out io.Writer) error {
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
