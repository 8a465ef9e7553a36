package client_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

func TestWholeRobotFallsSilent(t *testing.T) {
	type span struct{ from, to float64 } // s; nothing is sent
	rng := rand.New(rand.NewPCG(5, 6))
	ticking := func(t float64) float64 { return 1000 + t }
	pause := func(t float64) float64 { return t - min(max(t-60, 0), 100) }
	for _, tt := range []struct {
		name   string
		gap    func() float64 // s between readings
		gaps   []span
		clock  func(t float64) float64
		lasts  float64
		report []string
	}{
		{"10 Hz, twice", func() float64 { return 0.1 }, []span{{60, 160}, {170, 180}}, ticking, 200, []string{"true 62", "false 160", "true 172", "false 180"}},
		{"every 5 s", func() float64 { return 5 }, []span{{61, 160}}, ticking, 200, []string{"true 75", "false 160"}},
		{"replies have no time", func() float64 { return 0.1 }, []span{{60, 160}}, func(float64) float64 { return 0 }, 200, []string{"true 62", "false 160"}},
		{"a pause, then silence", func() float64 { return 0.1 }, []span{{60, 160}, {170, 180}}, pause, 200, []string{"true 172", "false 180"}},
		{"a seek while paused", func() float64 { return 0.1 }, []span{{60, 160}}, func(t float64) float64 { return pause(t) + 500*float64(min(int(t/90), 1)) }, 200, nil},
		{"a slow simulation", func() float64 { return 0.1 }, []span{{60, 160}}, func(t float64) float64 { return pause(t) + t/1000 }, 200, nil},
		{"events only", func() float64 { return rng.ExpFloat64() + 0.001 }, nil, ticking, 3000, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var began time.Time
			var report []string
			cfg := client.Config{WatchGroups: true, Silent: func(a player.Addr, silent bool) {
				if a != robot0 {
					return
				}
				report = append(report, fmt.Sprint(silent, " ", int(time.Since(began).Seconds()+0.2)))
			}}
			prepare := func(f *fake) {
				began = time.Now()
				f.clock = func() float64 { return tt.clock(time.Since(began).Seconds()) }
			}
			one(t, cfg, []player.Addr{laser0, robot0}, prepare, func(t *testing.T, f *fake, _ *running) {
				for at := tt.gap(); at < tt.lasts; at += tt.gap() {
					if !slices.ContainsFunc(tt.gaps, func(s span) bool { return at >= s.from && at < s.to }) {
						time.Sleep(time.Duration(at*1e9) - time.Since(began))
						f.data(laser0, iface.DataLaserScan, at, laserScan(1))
						f.data(robot0, iface.DataPosition2DState, at, &iface.Position2DData{})
					}
				}
				if got := f.accesses(); strings.Contains(got, "-") {
					t.Errorf("a device was closed: %s", got)
				}
			})
			if !slices.Equal(report, tt.report) {
				t.Errorf("reported %q, want %q", report, tt.report)
			}
		})
	}
}

func TestUndecodableMessagesAreSilence(t *testing.T) {
	var silent []player.Addr
	cfg := client.Config{Silent: func(a player.Addr, _ bool) { silent = append(silent, a) }}
	one(t, cfg, []player.Addr{laser0, robot0}, nil, func(_ *testing.T, f *fake, _ *running) {
		for n := range 100 {
			time.Sleep(time.Second / 10)
			var scan any = laserScan(1)
			if n >= 50 {
				scan = &iface.Raw{Body: make([]byte, 4)}
			}
			f.data(laser0, iface.DataLaserScan, float64(n)/10, scan)
			f.data(robot0, iface.DataPosition2DState, float64(n)/10, &iface.Position2DData{})
		}
	})
	if !slices.Equal(silent, []player.Addr{laser0}) {
		t.Errorf("reported %v, want the laser", silent)
	}
}
