package client_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// TestOverflowInPush: readings that a server drops while the line stands still are reported,
// though it says nothing of them. Other skips and other backlogs are no overflow.
func TestOverflowInPush(t *testing.T) {
	const period = 2 * time.Millisecond
	for _, tt := range []struct {
		name             string
		pause            time.Duration
		backlog, skipped int
		want             uint64
	}{
		{"a full queue, and a skip", 2500 * time.Millisecond, 1024, 226, 1},
		{"of one reading", 2050 * time.Millisecond, 1024, 1, 1},
		{"all was kept on the way", 2500 * time.Millisecond, 1250, 0, 0},
		{"the device itself has paused", 2500 * time.Millisecond, 0, 1250, 0},
		{"a skip behind less than a queue", time.Second, 400, 100, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			one(t, client.Config{Mode: player.Push}, []player.Addr{laser0}, nil, func(t *testing.T, f *fake, r *running) {
				n := 0
				send := func(count int, apart time.Duration) {
					for range count {
						n++
						f.data(laser0, iface.DataLaserScan, float64(n), laserScan(1))
						time.Sleep(apart)
					}
				}
				send(2000, period)
				time.Sleep(tt.pause)
				send(tt.backlog, time.Microsecond)
				n += tt.skipped
				send(100, period)
				synctest.Wait()
				if got := r.Counters().Overflows; got != tt.want || slices.Contains(r.events.all(), "overflow 0") != (tt.want > 0) {
					t.Errorf("%d overflows; expected %d, and the handler to be told", got, tt.want)
				}
			})
		})
	}
}

// A client that is always too slow sees no pause, but the server's reply waits behind the whole queue.
func TestOverflowShowsInALateReply(t *testing.T) {
	t.Run("even drops", func(t *testing.T) { testOverflowInALateReply(t, []float64{20}) })
	t.Run("uneven drops", func(t *testing.T) { testOverflowInALateReply(t, []float64{10, 20, 30}) })
}

func testOverflowInALateReply(t *testing.T, drops []float64) {
	for queued, want := range map[int]uint64{1100: 1, 500: 0} {
		var holdsReplies atomic.Bool
		prepare := func(f *fake) {
			f.on = func(*fake, player.Message) bool { return holdsReplies.Load() }
		}
		config := client.Config{Mode: player.Push, Clock: func(time.Time, player.ClockReport) {}}
		one(t, config, []player.Addr{laser0}, prepare, func(t *testing.T, f *fake, r *running) {
			stamp := 0.0
			send := func(count int) {
				for range count {
					stamp++
					f.data(laser0, iface.DataLaserScan, stamp, laserScan(1))
					time.Sleep(time.Duration(1+int(stamp)%2*2) * time.Millisecond) // uneven, so that no gap is a pause
				}
			}
			send(2000)
			holdsReplies.Store(true)
			r.AskClock()
			send(queued)
			for i := range 100 { // the rhythm gets used to the drops
				stamp += drops[i%len(drops)]
				send(1)
			}
			synctest.Wait()
			if got := r.Counters().Overflows; got != want {
				t.Errorf("%d overflows behind %d messages, want %d", got, queued, want)
			}
			requests := f.received()
			f.answer(requests[len(requests)-1])
			synctest.Wait()
			stamp += 20
			send(1)
			synctest.Wait()
			if got := r.Counters().Overflows; got != 2*want {
				t.Errorf("%d overflows after the reply, want %d", got, 2*want)
			}
		})
	}
}

// A long link carries more than a queue of messages, without any that wait at the server.
func TestALowerRateOnALongLinkIsNoOverflow(t *testing.T) {
	t.Run("direct", func(t *testing.T) { testLongLink(t, false) })
	t.Run("behind a gateway", func(t *testing.T) { testLongLink(t, true) })
}

func testLongLink(t *testing.T, hasGateway bool) {
	const (
		inFlight = 1300
		apart    = 200 * time.Microsecond
	)
	var holdsReplies atomic.Bool
	prepare := func(f *fake) {
		if hasGateway {
			f.conn = ourServer{f.conn}
		}
		f.on = func(_ *fake, m player.Message) bool {
			crossesLink := !hasGateway || m.Subtype == iface.ReqPlayerProbe
			if crossesLink && !holdsReplies.Load() {
				time.Sleep(inFlight * apart)
			}
			return holdsReplies.Load()
		}
	}
	config := client.Config{Mode: player.Push, Clock: func(time.Time, player.ClockReport) {}}
	one(t, config, []player.Addr{laser0}, prepare, func(t *testing.T, f *fake, r *running) {
		time.Sleep(10 * inFlight * apart) // until the setup is over
		holdsReplies.Store(true)
		stamp := 0.0
		for _, step := range []float64{1, 1, 2, 2, 2} {
			r.AskClock()
			synctest.Wait()
			for i := range inFlight {
				stamp += step
				f.data(laser0, iface.DataLaserScan, stamp, laserScan(1))
				time.Sleep(apart/2 + time.Duration(i%2)*apart) // uneven, so that no gap is a pause
			}
			requests := f.received()
			f.answer(requests[len(requests)-1])
			synctest.Wait()
		}
		if got := r.Counters(); got.Overflows != 0 || got.Readings != 5*inFlight {
			t.Errorf("%d overflows in %d readings, want none in %d", got.Overflows, got.Readings, 5*inFlight)
		}
	})
}

// Neither drops before the queue shows, nor a slow first reply, may hide those that follow.
func TestOverflowInBursts(t *testing.T) {
	const (
		firstReply = 500 * time.Millisecond
		replies    = 5
	)
	var hasReplied, holdsReplies atomic.Bool
	prepare := func(f *fake) {
		f.on = func(*fake, player.Message) bool {
			if !hasReplied.Swap(true) {
				time.Sleep(firstReply)
			}
			return holdsReplies.Load()
		}
	}
	config := client.Config{Mode: player.Push, Clock: func(time.Time, player.ClockReport) {}}
	one(t, config, []player.Addr{laser0}, prepare, func(t *testing.T, f *fake, r *running) {
		time.Sleep(2 * firstReply)
		stamp := 0.0
		send := func(count int, drops float64) {
			for i := range count {
				stamp++
				if i%60 == 59 {
					stamp += drops
				}
				f.data(laser0, iface.DataLaserScan, stamp, laserScan(1))
				time.Sleep(time.Duration(1+i%2*2) * time.Millisecond) // uneven, so that no gap is a pause
			}
		}
		send(2000, 0)
		holdsReplies.Store(true)
		for range replies {
			r.AskClock()
			synctest.Wait()
			send(1200, 20)
			requests := f.received()
			f.answer(requests[len(requests)-1])
			synctest.Wait()
		}
		if got := r.Counters().Overflows; got != replies {
			t.Errorf("%d overflows, want one for each of %d late replies", got, replies)
		}
	})
}
