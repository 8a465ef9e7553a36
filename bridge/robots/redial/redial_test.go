package redial

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const longestBackoff = 15 * time.Second

// port is a server whose client has backed off completely.
type port struct {
	listening atomic.Bool
	connected atomic.Bool
	dials     atomic.Int64
	lost      chan struct{}
}

func dialPorts(t *testing.T, count int) []*port {
	var scheduler Scheduler
	var ports []*port
	for i := range count {
		p := &port{lost: make(chan struct{})}
		ports = append(ports, p)
		server := scheduler.Server(fmt.Sprintf("lab:%d", 7000+i))
		go func() {
			for t.Context().Err() == nil {
				p.dials.Add(1)
				if p.listening.Load() {
					server.Connected()
					p.connected.Store(true)
					select {
					case <-p.lost:
					case <-t.Context().Done():
					}
					p.connected.Store(false)
				}
				server.Wait(t.Context(), longestBackoff)
			}
		}()
	}
	return ports
}

func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func expectReturn(t *testing.T, ports []*port, within time.Duration) {
	t.Helper()
	for _, p := range ports {
		p.listening.Store(true)
	}
	advance(within)
	for i, p := range ports {
		if !p.connected.Load() {
			t.Fatalf("port %d of %d is not connected after %v", i, len(ports), within)
		}
	}
}

func TestReturningPortsAreFoundAmongAbsentOnes(t *testing.T) {
	for _, c := range []struct{ absent, from, count int }{
		{12, 0, 12}, {100, 57, 1}, {1000, 0, 1000}, {1000, 0, 1}, {1000, 501, 16}, {1000, 900, 100},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ports := dialPorts(t, c.absent)
				advance(20 * time.Second)
				expectReturn(t, ports[c.from:c.from+c.count], time.Second)
			})
		})
	}
}

func TestRestartedServerIsProbedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one := dialPorts(t, 1000)[617:618]
		expectReturn(t, one, longestBackoff)
		one[0].listening.Store(false)
		one[0].lost <- struct{}{}
		advance(20 * time.Second)
		expectReturn(t, one, roundInterval)
	})
}

func TestAbsentServersCostFewDials(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ports := dialPorts(t, 1000)
		advance(30 * time.Second)
		var redials int64
		for _, p := range ports {
			redials += p.dials.Load() - 1
		}
		if redials > 30*128 {
			t.Errorf("%d dials in 30 s, expected at most 128 a second", redials)
		}
	})
}

func TestCrashLoopBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := dialPorts(t, 1)[0]
		close(p.lost)
		p.listening.Store(true)
		advance(time.Minute)
		if dials := p.dials.Load(); dials > 10 {
			t.Errorf("%d sessions in a minute, expected at most 10", dials)
		}
	})
}
