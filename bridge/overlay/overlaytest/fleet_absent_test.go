package overlaytest

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/soaktest"
)

// TestFleetBacklog moves a robot along a route of brokers while the client is absent. The
// client then gets every change of every turn, in order.
func TestFleetBacklog(t *testing.T) {
	for name, route := range map[string][]int{"once": {2}, "twice": {2, 3}, "there and back": {2, 1}, "back and on": {2, 1, 3}} {
		t.Run(name, func(t *testing.T) {
			for seed := range soaktest.Count(t, 120) {
				if err := holds(func() { newFleet(Seed(seed), nil).backlog(route, seed&1 != 0, seed&2 != 0) }); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		})
	}
}

// backlog runs one absence. With roams the client returns at another broker, and with first
// the robot also changes before its first move.
func (f *fleet) backlog(route []int, roams, first bool) {
	f.read(false)
	f.rest(1)
	at := f.p.at
	f.p.detach()
	var got, want []float64
	f.p.told = func(m *api.Notify) {
		if *m.Subscriptions[0].State {
			got = append(got, m.Reading.Time)
		}
	}
	pulse := func() {
		for range 3 {
			f.read(true)
			want = append(want, float64(f.reading))
			f.read(false)
		}
		f.rest(1)
	}
	if first {
		pulse()
	}
	for _, to := range route {
		f.step(f.reader, &api.Withdraw{Robot: rover})
		f.give(to)
		f.rest(1)
		pulse()
	}
	if roams {
		at = f.living(at)
	}
	f.p.attach(at)
	if f.rest(5); !slices.Equal(got, want) {
		failf("got readings %v; expected %v", got, want)
	}
}
