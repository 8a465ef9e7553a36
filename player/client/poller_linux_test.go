package client_test

import (
	"context"
	"errors"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

const scanAt1 = "DATA 1 of laser:0 at 1"

// polled is a client that a poller reads for, and its server.
type polled struct {
	*running
	server *fake
}

func (c polled) scan() { c.server.data(laser0, iface.DataLaserScan, 1, laserScan(1)) }

// startPolled starts clients, each with a server of its own, and waits until they are up.
func startPolled(t *testing.T, p *client.Poller, n int, change func(i int, c *client.Config)) (all []polled) {
	for i := range n {
		served := make(chan *fake, 1)
		cfg := client.Config{Poller: p, Holding: func() bool { return false }, BackoffMin: time.Hour, BackoffMax: time.Hour}
		cfg.Address = listen(t, func(conn net.Conn) {
			f := newFake(t, conn, laser0, odd)
			served <- f
			f.serve()
		})
		if change != nil {
			change(i, &cfg)
		}
		r := start(t, cfg)
		t.Cleanup(func() { r.stop(t) })
		r.events.until(t, "up laser:0", 1)
		all = append(all, polled{r, <-served})
	}
	return all
}

// untilLent waits until a poller has so many sessions.
func untilLent(t *testing.T, p *client.Poller, n int) {
	t.Helper()
	untilLentAre(t, p, n, n)
}

func untilLentAre(t *testing.T, p *client.Poller, least, most int) {
	t.Helper()
	limit := time.Now().Add(10 * time.Second)
	for n := p.Lent(); n < least || n > most; n = p.Lent() {
		if time.Now().After(limit) {
			t.Fatalf("%d sessions are lent, expected %d to %d", n, least, most)
		}
		runtime.Gosched()
	}
}

// TestPollerReadsInBursts: what has arrived together is read in one burst, by 16 reads at most.
// Sessions beyond those read by themselves.
func TestPollerReadsInBursts(t *testing.T) {
	for _, tt := range []struct{ sessions, least, most int }{{10, 10, 10}, {40, 16, 30}} {
		var gate sync.Mutex
		var handed, longest atomic.Int64
		p := poll(t, func(read func()) {
			gate.Lock()
			defer gate.Unlock()
			before := handed.Load()
			read()
			longest.Store(max(longest.Load(), handed.Load()-before))
		}, time.Hour)
		all := startPolled(t, p, tt.sessions, func(_ int, c *client.Config) { c.Raw = func([]byte) { handed.Add(1) } })
		untilLent(t, p, tt.sessions)
		gate.Lock()
		for _, c := range all {
			c.scan()
		}
		gate.Unlock()
		for _, c := range all {
			c.events.until(t, scanAt1, 1)
		}
		untilLentAre(t, p, tt.least, tt.most) // more than 16 if some have arrived late
		gate.Lock()
		if longest.Load() < 2 {
			t.Errorf("%d sessions: the longest burst had %d readings", tt.sessions, longest.Load())
		}
		gate.Unlock()
	}
}

// TestPollerHeldUp: a Handler that hangs stops no other session, and its own reads by itself
// afterwards.
func TestPollerHeldUp(t *testing.T) {
	p := poll(t, burstAtOnce, 500*time.Millisecond)
	hangs, goOn := make(chan struct{}), make(chan struct{})
	all := startPolled(t, p, 2, func(i int, c *client.Config) {
		if i == 0 {
			c.Raw = func([]byte) { close(hangs); <-goOn }
		}
	})
	release := sync.OnceFunc(func() { close(goOn) })
	defer release()
	untilLent(t, p, 2)
	all[0].scan()
	<-hangs
	all[1].scan()
	all[1].events.until(t, scanAt1, 1)
	untilLent(t, p, 1) // the one that hangs
	for n := range 100 {
		all[1].scan()
		all[1].events.until(t, scanAt1, n+2)
	}
	release()
	untilLent(t, p, 0)
}

// TestPollerLetsGo: a session that is lent answers a call, tells how it has ended, and
// outlasts its poller.
func TestPollerLetsGo(t *testing.T) {
	p := client.NewPoller(burstAtOnce)
	p.SetLimit(time.Hour)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { p.Run(ctx) })
	for !p.Runs() {
		runtime.Gosched()
	}
	all := startPolled(t, p, 2, func(_ int, c *client.Config) {
		c.Relay, c.Open = relay{newEvents()}, func(a player.Addr) bool { return a == laser0 }
	})
	untilLent(t, p, 2)
	if err := all[0].Open(ctx, odd); err != nil {
		t.Errorf("Open: %v", err)
	}

	conn := all[0].server.conn.(*net.TCPConn)
	conn.SetLinger(0)
	conn.Close()
	all[0].events.until(t, "down", 1)
	if err := all[0].events.lastDown(); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("ended with %v, expected a reset", err)
	}

	cancel()
	running.Wait()
	untilLent(t, p, 0)
	all[1].scan()
	all[1].events.until(t, scanAt1, 1)
}

// TestPollerAllocatesNothing: not for a burst either.
func TestPollerAllocatesNothing(t *testing.T) {
	p := poll(t, burstAtOnce, time.Hour)
	h := &tally{want: 1, all: make(chan struct{}), up: make(chan struct{})}
	address, more := streamer(t, laserBatch(t, 1))
	r := start(t, client.Config{Address: address, Poller: p, Handler: h})
	defer r.stop(t)
	<-h.up
	untilLent(t, p, 1)
	if got := testing.AllocsPerRun(10, func() { more <- struct{}{}; <-h.all }); got > 0 {
		t.Errorf("%v allocations for each burst", got)
	}
}
