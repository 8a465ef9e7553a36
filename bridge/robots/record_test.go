package robots_test

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// limitStore counts the writes that store a limit which applies.
type limitStore struct{ writes atomic.Int64 }

func (*limitStore) Values() api.Values { return nil }

func (s *limitStore) Write(_ context.Context, changes api.Values) error {
	for _, value := range changes {
		if strings.Contains(value, "holding") {
			s.writes.Add(1)
		}
	}
	return nil
}

// startScanning runs a robot under a rule. The result sends scans at 100 Hz for some time.
func startScanning(t *testing.T, rule config.Rule, store robots.RecordStore) func(distance float32, length time.Duration) {
	b := &base{has: append(slices.Clone(oneBase), server.DeviceInfo{Interf: player.InterfaceLaser, Driver: "sicklms200"})}
	servers := []robots.Server{{Address: "base", Dial: serve(t, b).Dial, Robot: "r0"}}
	r := newRobots(t, robots.Config{Sink: noSink{}, Servers: servers, Rules: []config.Rule{rule}})
	r.Memory().KeepIn(store)
	runUntilCleanup(t, r.Run)
	synctest.Wait()
	return func(distance float32, length time.Duration) {
		const period = 10 * time.Millisecond
		scan := &iface.LaserData{MinAngle: -1, MaxAngle: 1, Resolution: 1, MaxRange: 8, Ranges: []float32{5, distance, 5}}
		for range length / period {
			now := float64(time.Now().UnixMicro()) / 1e6
			b.pub.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, now, &iface.Position2DData{})
			b.pub.Publish(player.Addr{Interf: player.InterfaceLaser}, iface.DataLaserScan, now, scan)
			<-time.After(period)
			synctest.Wait()
		}
	}
}

func TestOnlyLimitsThatScansRestoreShareWrites(t *testing.T) {
	const near = "laser.min < 1"
	for name, c := range map[string]struct {
		rule     config.Rule
		bound    string
		isShared bool
	}{
		"scan":             {rule: config.Rule{When: near}, isShared: true},
		"computed":         {rule: config.Rule{When: near}, bound: "laser.min / 2", isShared: true},
		"computed history": {rule: config.Rule{When: near}, bound: "min_over(laser.min, 1)"},
		"for":              {rule: config.Rule{When: near, For: 0.005}},
		"latch":            {rule: config.Rule{When: near, Latch: true}},
		"ignores blind":    {rule: config.Rule{When: near, Blind: config.BlindIgnore}},
		"history":          {rule: config.Rule{When: near + " || once(laser.min < 0.1, 1)"}},
		"other input":      {rule: config.Rule{When: near + " || position.stall"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c.rule.Name = "near"
				c.rule.Limit = &config.Limit{Turn: new(0.1), Computed: config.Computed{Forward: c.bound}}
				store := new(limitStore)
				scan := startScanning(t, c.rule, store)
				scan(5, 10*time.Second)
				const rises = 25 // in one second
				for range rises {
					scan(0.5, 20*time.Millisecond)
					scan(5, 20*time.Millisecond)
				}
				writes := store.writes.Swap(0)
				if c.isShared && writes > 4 {
					t.Errorf("%d writes in a second, want at most 4", writes)
				}
				if !c.isShared && writes < rises {
					t.Errorf("%d of %d rises were stored", writes, rises)
				}
				scan(0.5, 250*time.Millisecond)
				if store.writes.Load() == 0 {
					t.Error("a limit is not stored after 0.25 s")
				}
			})
		})
	}
}
