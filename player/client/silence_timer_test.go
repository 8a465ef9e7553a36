package client_test

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

// The laser stops at each phase of the session's housework.
func TestSilentDeviceIsNoticedWithoutRounds(t *testing.T) {
	const stepsUntilSilent = 22
	for lastScan := 20; lastScan < 27; lastScan++ {
		cfg := client.Config{Mode: player.Push, StillHolding: func() bool { return false }}
		one(t, cfg, []player.Addr{laser0, robot0}, nil, func(t *testing.T, f *fake, r *running) {
			for step := range lastScan + stepsUntilSilent {
				stamp := float64(step) / 10
				if step <= lastScan {
					f.data(laser0, iface.DataLaserScan, stamp, laserScan(1))
				}
				f.data(robot0, iface.DataPosition2DState, stamp, &iface.Position2DData{})
				time.Sleep(100 * time.Millisecond)
			}
			synctest.Wait()
			if got := r.Counters().Silences; got != 1 {
				t.Errorf("%d silences 2.2 s after scan %d, want 1", got, lastScan)
			}
		})
	}
}
