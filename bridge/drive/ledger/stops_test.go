package ledger

import (
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"callboard/bridge/robots/layout"
	"callboard/player"
)

// fleetServer returns a server whose robots have one base each.
func fleetServer(count int) *Server {
	robots := make([]layout.Robot, count)
	for i := range robots {
		robots[i] = layout.Robot{Name: fmt.Sprint("r", i), Patterns: []string{fmt.Sprint("position2d:", i)}}
	}
	return &Server{Address: "h:6665", Layout: layout.New(robots)}
}

func TestLastRobotClearsASharedStop(t *testing.T) {
	shared := stopList{{Robot: "former", Address: "h:6665"}}
	stored := slices.Clone(shared)
	l := New(Config{Stops: &stored, Logger: slog.New(slog.DiscardHandler)})
	ended := fleetServer(1)
	l.SetServers([]*Server{ended}, nil, true)
	legacy := l.Inherit(Robot{Server: ended})
	server := fleetServer(3)
	l.SetServers([]*Server{server}, []Legacy{legacy}, true)
	for _, r := range server.robots() {
		if !slices.Equal(stored, shared) {
			t.Fatalf("before %s has stopped, the store keeps %v", r.name(), stored)
		}
		if err := l.ClearStops(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	if len(stored) > 0 {
		t.Errorf("after all robots have stopped, the store keeps %v", stored)
	}
}

// BenchmarkStopsOfAFleet owes and clears a stop for each robot. The time for one must not grow with the fleet.
func BenchmarkStopsOfAFleet(b *testing.B) {
	for _, count := range []int{100, 1000} {
		b.Run(fmt.Sprint("robots=", count), func(b *testing.B) {
			l := New(Config{})
			robots := fleetServer(count).robots()
			for b.Loop() {
				for _, r := range robots {
					base := player.Addr{Interf: player.InterfacePosition2D, Index: uint16(r.Index)}
					if err := l.OweStops(b.Context(), r, []player.Addr{base}); err != nil {
						b.Fatal(err)
					}
				}
				for _, r := range robots {
					if err := l.ClearStops(b.Context(), r); err != nil {
						b.Fatal(err)
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/robot")
		})
	}
}
