package stageload

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/player/server"

	"golang.org/x/sync/errgroup"
)

// stepLength is Stage's default, in simulated time.
const stepLength = 100 * time.Millisecond

// fleet is robots with a Player server each, and a common clock.
type fleet struct {
	robots  []*robot
	servers errgroup.Group
	steps   atomic.Int64
	hasSent atomic.Bool
}

// start serves the robots until ctx ends.
func (f *fleet) start(ctx context.Context, c Config, listen func() (net.Listener, error)) error {
	scans, err := newScans(c.Beams)
	if err != nil {
		return err
	}
	for i := range c.Robots {
		listener, err := listen()
		if err != nil {
			return err
		}
		r := &robot{scans: scans, y: 2 * float64(i), listener: &tap{Listener: listener}}
		s, err := server.New(server.Config{Listener: r.listener, Drivers: []server.Driver{r}, Clock: f.replyClock, Version: "3.1.1"})
		if err != nil {
			return errors.Join(err, listener.Close())
		}
		f.servers.Go(func() error { return s.Run(ctx) })
		f.robots = append(f.robots, r)
	}
	return nil
}

func (f *fleet) now() float64 { return float64(f.steps.Load()+1) * stepLength.Seconds() }

// replyClock lets each reply take a step until readings are sent, because a broker opens Stage's devices
// only after its clock has moved.
func (f *fleet) replyClock() float64 {
	if !f.hasSent.Load() {
		f.steps.Add(1)
	}
	return f.now()
}

// step sends the readings of all robots, and returns the number of scans that match.
func (f *fleet) step() (matching int, err error) {
	f.hasSent.Store(true)
	step := int(f.steps.Add(1))
	for i, r := range f.robots {
		isNear := (i+step)%Cycle == 0
		if isNear {
			matching++
		}
		if err := r.send(f.now(), isNear); err != nil {
			return 0, err
		}
	}
	return matching, nil
}

// tap is a listener that can write to its oldest open connection; a broker also makes short ones, to find out which
// simulation it is. Readings bypass the server's queues, so that one thread writes them all, as in Stage, and they
// cost the sender little.
type tap struct {
	net.Listener

	mu   sync.Mutex
	open []*tappedConn
}

type tappedConn struct {
	net.Conn
	tap *tap
}

func (t *tap) Accept() (net.Conn, error) {
	conn, err := t.Listener.Accept()
	if err != nil {
		return nil, err
	}
	tapped := &tappedConn{Conn: conn, tap: t}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.open = append(t.open, tapped)
	return tapped, nil
}

func (c *tappedConn) Close() error {
	c.tap.mu.Lock()
	c.tap.open = slices.DeleteFunc(c.tap.open, func(other *tappedConn) bool { return other == c })
	c.tap.mu.Unlock()
	return c.Conn.Close()
}

func (t *tap) oldest() net.Conn {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.open) == 0 {
		return nil
	}
	return t.open[0]
}

func (t *tap) write(messages []byte) error {
	conn := t.oldest()
	if conn == nil {
		return errors.New("the broker has not connected to a robot")
	}
	// The server leaves the deadline of its last reply in place.
	if err := conn.SetWriteDeadline(time.Time{}); err != nil {
		return err
	}
	_, err := conn.Write(messages)
	return err
}
