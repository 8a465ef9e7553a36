package query_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/recording/query"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

func TestEpisodesOfLaggingScannersAreUnited(t *testing.T) {
	const step, start = 0.125, 10.0 // s
	// A pattern has a character for each step from start on: a digit is the range in dm, and a dot is far.
	for name, c := range map[string]struct {
		leading, lagging string
		lag              int     // steps
		hold, to         float64 // s
		want             []string
	}{
		"touching":            {leading: "......44....", lagging: "....22......", lag: 2, want: []string{"10.5-11 {2 4}"}},
		"same stamps":         {leading: "....44......", lagging: "....22......", lag: 3, want: []string{"10.5-10.75 {2 4}"}},
		"from the first scan": {leading: "4...........", lagging: "2...........", want: []string{"10-10.125 {2 4}"}},
		"second begins":       {leading: "............", lagging: "28..........", want: []string{"10-10.25 {2 8}"}},
		"contained":           {leading: "....4444....", lagging: ".....2......", lag: 3, want: []string{"10.5-11 {2 4}"}},
		"apart":               {leading: "......44....", lagging: "....2.......", lag: 2, want: []string{"10.5-10.625 {2 2}", "10.75-11 {4 4}"}},
		"in reverse order":    {leading: "......4.....", lagging: "....2.......", lag: 4, want: []string{"10.5-10.625 {2 2}", "10.75-10.875 {4 4}"}},
		"only one matches":    {leading: "............", lagging: "....22..3...", lag: 2, want: []string{"10.5-10.75 {2 2}", "11-11.125 {3 3}"}},
		"ongoing":             {leading: "......444444", lagging: "....22......", lag: 2, want: []string{"10.5-11.375 {2 4} ongoing"}},
		"for":                 {leading: "....4444....", lagging: "..2222......", lag: 2, hold: 0.25, want: []string{"10.5-11 {2 4}"}},
		"for, only lagging":   {leading: "............", lagging: "..22222.....", lag: 3, hold: 0.25, want: []string{"10.5-10.875 {2 2}"}},
		"for, under the lag":  {leading: "............", lagging: "..222.......", lag: 3, hold: 0.25, want: []string{"10.5-10.625 {2 2}"}},
		"cut by the end":      {leading: "......44....", lagging: "....22......", lag: 2, to: 10.875, want: []string{"10.5-10.875 {2 4} ongoing"}},
		"other after the end": {leading: ".......444..", lagging: ".....2222...", lag: 3, to: 10.75, want: []string{"10.625-10.75 {2 2} ongoing"}},
	} {
		t.Run(name, func(t *testing.T) {
			near := protocol.Subscription{ID: "near", Condition: "laser.min < 1", For: c.hold, Select: map[string]string{"dm": "round(laser.min * 10)"}}
			config := query.Config{Subscriptions: []protocol.Subscription{near}, Spans: true, Coverage: true}
			if c.to != 0 {
				config.To = &c.to
			}
			q, err := query.New(config)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			r := q.NewRun().NewRobot("r0", query.Sink{Episode: func(e query.Episode) {
				text := fmt.Sprintf("%g-%g %v", e.Start, e.End, e.Values["dm"])
				if e.Ongoing {
					text += " ongoing"
				}
				got = append(got, text)
			}})
			scanners := []*player.Device{device(player.InterfaceLaser), {Addr: player.Addr{Interf: player.InterfaceLaser, Index: 1}}}
			r.Up("", scanners, false)
			scan := func(d *player.Device, pattern string, i int) {
				distance := float32(2)
				if i >= 0 && pattern[i] != '.' {
					distance = float32(pattern[i]-'0') / 10
				}
				payload := &iface.LaserData{MinAngle: -0.5, MaxAngle: 0.5, Resolution: 1, MaxRange: 8, Ranges: []float32{distance, distance}}
				r.Arrive(player.Reading{Device: d, Subtype: iface.DataLaserScan, Time: start + step*float64(i), Payload: payload})
			}
			for i := range len(c.leading) {
				scan(scanners[0], c.leading, i)
				scan(scanners[1], c.lagging, i-c.lag)
			}
			r.End()
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestLateScanEndsEpisodeAtItsStampAfterAWait(t *testing.T) {
	type interval struct{ from, to float64 } // s, the stamps at which a scanner is near
	for name, c := range map[string]struct {
		wait             float64 // s
		lag              int     // steps; 10 are over input.MaxLag
		leading, lagging interval
		want             []string
	}{
		"only the late one": {wait: 0.2, lag: 10, lagging: interval{12, 14},
			want: []string{"12.25-14, blind 1.75"}},
		"it begins first": {wait: 0.25, lag: 24, leading: interval{18.25, 22}, lagging: interval{16.25, 18.75},
			want: []string{"16.5-22, blind 5.50"}},
		"it begins first and arrives last": {wait: 0.25, lag: 24, leading: interval{18.25, 21.25}, lagging: interval{16.25, 18.75},
			want: []string{"16.5-21.25, blind 4.75"}},
		"it lasts longer": {wait: 0.25, lag: 10, leading: interval{16.5, 18.25}, lagging: interval{16.25, 18.75},
			want: []string{"16.5-18.75, blind 2.25"}},
		"apart": {wait: 0.25, lag: 10, leading: interval{17.5, 18}, lagging: interval{16.25, 17.25},
			want: []string{"16.5-17.25, blind 0.75", "17.75-18, blind 0.25"}},
		"not stale": {wait: 0.25, lag: 3, leading: interval{16.375, 18.25}, lagging: interval{16.25, 18.75},
			want: []string{"16.5-18.75, blind 0.00"}},
	} {
		t.Run(name, func(t *testing.T) {
			near := nearScan
			near.For = c.wait
			scanners := newScanners(2)
			var got []string
			r := startRobot(t, near, scanners, query.Sink{Episode: func(e query.Episode) {
				got = append(got, fmt.Sprintf("%g-%g, blind %.2f", e.Start, e.End, e.Blind))
			}})
			scan := func(d *player.Device, step int, nearAt interval) {
				time := 10 + scanPeriod*float64(step)
				r.Arrive(scanAt(d, time, nearAt.from <= time && time < nearAt.to))
			}
			for step := range 130 {
				scan(scanners[0], step, c.leading)
				scan(scanners[1], step-min(step/2, c.lag), c.lagging) // a lag from the start would be another clock
			}
			r.End()
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("episodes (-want +got):\n%s", diff)
			}
		})
	}
}
