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
	for queued, want := range map[int]uint64{1100: 1, 500: 0} {
		var holdsReplies atomic.Bool
		prepare := func(f *fake) {
			f.on = func(*fake, player.Message) bool { return holdsReplies.Load() }
		}
		config := client.Config{Mode: player.Push, Clock: func(time.Time, float64) {}}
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
				stamp += float64(10 + i%3*10)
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
