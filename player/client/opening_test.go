package client_test

import (
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"callboard/internal/testing/systemtest"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
)

// readingEvents notes each reading as "reading".
func readingEvents() *events {
	e := newEvents()
	e.show = func(player.Header, any) string { return "reading" }
	return e
}

// blockingLaser serves a laser, and answers nothing while block runs.
func blockingLaser(t *testing.T, block func(player.Message)) func(net.Conn) {
	return func(conn net.Conn) {
		f := newFake(t, conn, laser0)
		f.on = func(f *fake, m player.Message) bool {
			block(m)
			f.answer(m)
			if m.Interf == laser0.Interf {
				f.data(laser0, iface.DataLaserScan, 1, &iface.LaserData{})
			}
			return true
		}
		f.serve()
	}
}

func asksToOpen(m player.Message) bool {
	return m.Interf == player.InterfacePlayer && m.Subtype == player.PlayerDev
}

// startBuffered connects through pipes that, like sockets, accept writes while
// the server does not read.
func startBuffered(t *testing.T, serve func(net.Conn)) *running {
	l := server.NewPipeListener("slow", 0)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go serve(conn)
		}
	}()
	return start(t, client.Config{Dial: l.Dial, Handler: readingEvents()})
}

// elapse advances the time of a synctest bubble.
func elapse(t *testing.T, d time.Duration) {
	select {
	case <-time.After(d):
	case <-t.Context().Done():
	}
}

func TestOpenTimeout(t *testing.T) {
	for _, seconds := range []time.Duration{13, 59, 61} {
		synctest.Test(t, func(t *testing.T) {
			r := startBuffered(t, blockingLaser(t, func(m player.Message) {
				if asksToOpen(m) {
					elapse(t, seconds*time.Second)
				}
			}))
			defer r.stop(t)
			elapse(t, time.Second)
			if got := r.Opening(); len(got) != 1 || got[0].Addr != laser0 || time.Since(got[0].Since) != time.Second {
				t.Errorf("Opening is %v, want the laser since 1 s", got)
			}
			elapse(t, seconds*time.Second)
			if err := r.events.lastDown(); seconds > 60 {
				if err == nil || !strings.Contains(err.Error(), "while opening laser:0; the open timeout is 1m0s") {
					t.Errorf("%d s: got %v, want a timeout", seconds, err)
				}
			} else if err != nil || !slices.Contains(r.events.all(), "reading") || len(r.Opening()) > 0 {
				t.Errorf("%d s: %q, %v, opening %v; want a reading", seconds, r.events.all(), err, r.Opening())
			}
		})
	}
}

func TestOpenBlocksServerOverTCP(t *testing.T) {
	systemtest.Require(t) // races a deadline in real time
	address := listen(t, blockingLaser(t, func(m player.Message) {
		if asksToOpen(m) {
			elapse(t, 650*time.Millisecond) // 13 s at the scale of the timeouts
		}
	}))
	r := start(t, client.Config{Address: address, Handler: readingEvents(), Idle: 250 * time.Millisecond, RequestTimeout: 250 * time.Millisecond})
	defer r.stop(t)
	r.events.until(t, "reading", 1)
}

func TestOpenOnTwoPortsOfOneProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		thread := make(chan struct{}, 1)
		serve := blockingLaser(t, func(m player.Message) {
			thread <- struct{}{}
			if asksToOpen(m) {
				elapse(t, 13*time.Second)
			}
			<-thread
		})
		a, b := startBuffered(t, serve), startBuffered(t, serve)
		defer a.stop(t)
		defer b.stop(t)
		elapse(t, 10*time.Minute)
		for _, r := range []*running{a, b} {
			if n := r.Counters(); n.Connects > 10 || n.Readings == 0 {
				t.Errorf("%d connections and %d readings, want a stable session", n.Connects, n.Readings)
			}
		}
	})
}

// The answers arrive during a retry for some delays, and between two for others.
func TestOpenOfThreadedDriver(t *testing.T) {
	for delay := 13 * time.Second; delay < time.Minute; delay += 2300 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			ready := time.Now().Add(delay)
			r := startBuffered(t, func(conn net.Conn) {
				f := newFake(t, conn, ranger0)
				f.stopped.Store(true)
				f.on = func(f *fake, m player.Message) bool {
					if m.Interf == ranger0.Interf {
						time.AfterFunc(time.Until(ready), func() { f.answer(m) })
					}
					return m.Interf == ranger0.Interf
				}
				f.serve()
			})
			defer r.stop(t)
			elapse(t, delay-time.Millisecond)
			before := r.Opening()
			elapse(t, 2*time.Millisecond)
			if len(before) != 1 || len(r.Opening()) != 0 || !slices.Contains(r.events.all(), "changed ranger:0 geometry true config true") {
				t.Errorf("%v: opening %v, then %v; events %q", delay, before, r.Opening(), r.events.all())
			}
		})
	}
}

// By default everything is opened but what sends images and the like.
func TestDevicesOpenedByDefault(t *testing.T) {
	devices := []player.Addr{laser0, addr(player.InterfaceCamera, 0), addr(player.InterfaceStereo, 0), addr(player.InterfacePointcloud3D, 0),
		addr(player.InterfaceAudio, 0), addr(player.InterfaceSimulation, 0), addr(player.InterfaceGPS, 0), addr(777, 0)}
	one(t, client.Config{}, devices, nil, func(t *testing.T, f *fake, r *running) {
		f.opens(t, "+laser:0 +gps:0")
	})
}
