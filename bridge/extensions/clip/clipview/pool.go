// Package clipview starts viewers of clips on demand, bounds their number and ends idle ones.
package clipview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"callboard/internal/connlimit"
)

// Max is the number of viewers at a time.
const Max = 4

const (
	idleFor = time.Minute     // without a connection, after which a viewer ends
	keepFor = 2 * time.Second // without a connection, before a viewer may be evicted
)

// ErrFull means that Max viewers are in use.
var ErrFull = fmt.Errorf("%d clips are already open; close one and try again", Max)

var errClosed = errors.New("the clip viewer has ended")

// Serve runs one viewer on a listener until ctx ends.
type Serve func(ctx context.Context, listener net.Listener) error

// Pool holds the running viewers. The zero value is ready.
type Pool struct {
	mu      sync.Mutex
	viewers map[string]*viewer
	closed  bool
	running sync.WaitGroup
}

type viewer struct {
	listener *connlimit.Pipe
	cancel   context.CancelFunc
	done     chan struct{}
	err      error // set before done is closed

	conns int
	used  time.Time // when its last connection was closed
	timer *time.Timer
}

// Dial connects to the viewer with a key. If there is none, it starts serve.
func (p *Pool) Dial(ctx context.Context, key string, serve Serve) (net.Conn, error) {
	v, err := p.acquire(key, serve)
	if err != nil {
		return nil, err
	}
	release := sync.OnceFunc(func() { p.release(v) })
	c, err := v.listener.Dial(ctx)
	if err == nil {
		return conn{c, release}, nil
	}
	defer release()
	select {
	case <-v.done:
		return nil, cmp.Or(v.err, errClosed)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (p *Pool) acquire(key string, serve Serve) (*viewer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	v := p.viewers[key]
	switch {
	case p.closed:
		return nil, errClosed
	case v != nil:
	case len(p.viewers) == Max && !p.evict():
		return nil, ErrFull
	default:
		v = p.start(key, serve)
	}
	v.conns++
	return v, nil
}

func (p *Pool) start(key string, serve Serve) *viewer {
	ctx, cancel := context.WithCancel(context.Background())
	v := &viewer{listener: connlimit.NewPipe(), cancel: cancel, done: make(chan struct{})}
	v.timer = time.AfterFunc(idleFor, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if v.conns == 0 {
			p.end(key, v)
		}
	})
	if p.viewers == nil {
		p.viewers = map[string]*viewer{}
	}
	p.viewers[key] = v
	p.running.Go(func() {
		v.err = errors.Join(serve(ctx, v.listener), v.listener.Close())
		p.mu.Lock()
		defer p.mu.Unlock()
		p.end(key, v)
		close(v.done)
	})
	return v
}

// evict ends the viewer that has been idle longest, and reports whether there was one.
func (p *Pool) evict() bool {
	var key string
	var oldest *viewer
	for k, v := range p.viewers {
		if v.conns == 0 && time.Since(v.used) >= keepFor && (oldest == nil || v.used.Before(oldest.used)) {
			key, oldest = k, v
		}
	}
	if oldest != nil {
		p.end(key, oldest)
	}
	return oldest != nil
}

func (p *Pool) end(key string, v *viewer) {
	v.cancel()
	v.timer.Stop()
	if p.viewers[key] == v {
		delete(p.viewers, key)
	}
}

func (p *Pool) release(v *viewer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	v.conns--
	v.used = time.Now()
	v.timer.Reset(idleFor)
}

// Close ends all viewers and waits for them.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	for key, v := range p.viewers {
		p.end(key, v)
	}
	p.mu.Unlock()
	p.running.Wait()
}

// conn keeps its viewer running until it is closed.
type conn struct {
	net.Conn
	release func()
}

func (c conn) Close() error {
	c.release()
	return c.Conn.Close()
}
