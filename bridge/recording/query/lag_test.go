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
