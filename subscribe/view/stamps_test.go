package view_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/view"
)

func TestStamps(t *testing.T) {
	for _, c := range []struct {
		name   string
		stamps []float64
		want   string // steady times; ! marks a reset
	}{
		{"repeated", []float64{5, 5, 6, 6}, "5 5 6 6"},
		{"jitter", []float64{5, 7, 6.999, 7.1}, "5 7 7 7.1"},
		{"jitter at the start", []float64{5, 4.999, 5.1}, "5 5 5.1"},
		{"jitter near zero", []float64{0.1, 0.2, 0.199}, "0.1 0.2 0.2"},
		{"the threshold", []float64{5, 8.3, 7.3, 7.29}, "5 8.3 8.3 7.29!"},
		{"small steps add up", []float64{5, 10, 9.6, 9.2, 8.8, 8.9}, "5 10 10 10 8.8! 8.9"},
		{"early restart", []float64{0.5, 0.8, 0.1, 0.2}, "0.5 0.8 0.1! 0.2"},
		{"short loop", []float64{100, 100.5, 100, 100.5, 100}, "100 100.5 100! 100.5 100!"},
		{"negative", []float64{-9, -5, -5.5, -7}, "-9 -5 -5 -7!"},
		{"NaN hides no reset", []float64{math.NaN(), 9, math.NaN(), 3}, "NaN 9 NaN 3!"},
		{"infinity", []float64{5, math.Inf(1), 6}, "5 +Inf 6!"},
	} {
		var s view.Stamps
		var got []string
		for _, stamp := range c.stamps {
			steady, reset := s.Take(stamp)
			got = append(got, fmt.Sprint(steady)+map[bool]string{true: "!"}[reset])
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("%s: %s, expected %s", c.name, got, c.want)
		}
	}
}

// BenchmarkPass measures little more than keeping the robot's clock.
func BenchmarkPass(b *testing.B) {
	r := view.NewRobot(func(*view.Arrival) {})
	d := &player.Device{Addr: player.Addr{Interf: player.InterfacePosition2D}}
	for time := 0.0; b.Loop(); time += 0.1 {
		r.Pass(d, iface.DataPosition2DState, time)
	}
}
