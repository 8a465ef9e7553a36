package client_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/iface"
)

// A gateway's program closes a device, and another opens it at once.
func TestStageModelStaysClosedUntilItsUpdateHasRun(t *testing.T) {
	const step = 100 * time.Millisecond
	for _, interval := range []time.Duration{step, 5 * step} {
		var began time.Time
		var closedAt, openedAt atomic.Int64 // steps
		steps := func() int64 { return int64(time.Since(began) / step) }
		clock := func() float64 { return 1 + float64(steps())*step.Seconds() }
		asStage := func(f *fake) {
			began = time.Now()
			f.clock = clock
			f.drivers = map[player.Addr]string{laser0: "stage"}
			f.on = func(f *fake, m player.Message) bool {
				if m.Interf != player.InterfacePlayer || m.Subtype != player.PlayerDev {
					return false
				}
				var req iface.DeviceReq
				f.decode(m, &req)
				if req.Access == player.AccessOpen {
					openedAt.Store(steps())
				} else {
					closedAt.Store(steps())
				}
				req.DriverName = iface.CString("stage")
				f.ack(m, &req)
				return true
			}
		}
		relayed(t, asStage, func(t *testing.T, f func() *fake, r *running) {
			time.Sleep(time.Second + step/2)
			if err := r.Open(t.Context(), robot0); err != nil {
				t.Fatal(err)
			}
			for range 12 {
				time.Sleep(interval)
				f().data(robot0, 1, clock(), &iface.Position2DData{})
			}
			r.Close(robot0)
			synctest.Wait()
			if err := r.Open(t.Context(), robot0); err != nil {
				t.Fatal(err)
			}
			if got, want := openedAt.Load()-closedAt.Load(), int64(interval/step); got != want {
				t.Errorf("a model with an interval of %v was closed for %d steps, want %d", interval, got, want)
			}
		})
	}
}
