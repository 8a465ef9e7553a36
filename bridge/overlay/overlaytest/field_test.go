package overlaytest

import (
	"slices"
	"testing"

	"callboard/bridge/overlay"
)

// TestField: of robots that wander with their brokers nothing is lost, doubled or out of
// order, and a seed runs the same way twice.
func TestField(t *testing.T) {
	for _, w := range []Field{
		{Brokers: 8, Degree: 2, Life: 10 * overlay.Second, Seed: 1},
		{Brokers: 20, Degree: 4, Life: 30 * overlay.Second, Seed: 2},
		{Brokers: 20, Degree: 8, Life: 3 * overlay.Second, Seed: 3},
	} {
		w.Wants, w.Interval, w.Reading, w.Hop, w.Until = 3, overlay.Second/5, 1167, 5*overlay.Duration(1000), 2000
		r, err := Wander(w)
		if err != nil {
			t.Errorf("%+v: %v", w, err)
			continue
		}
		if len(r.Live) == 0 || len(r.Steady) == 0 || r.Links == 0 || r.Control == 0 || r.Flooding == 0 || r.Gaps > 0 {
			t.Errorf("%+v: %d live, %d steady, %d links, %d gaps", w, len(r.Live), len(r.Steady), r.Links, r.Gaps)
		}
		if w.Brokers > 8 {
			continue
		}
		if again, err := Wander(w); err != nil || again.Data != r.Data || again.LinkStates != r.LinkStates || !slices.Equal(again.Live, r.Live) {
			t.Errorf("%+v runs another way the second time (%v)", w, err)
		}
	}
}

// TestFieldRecovers: where a path stays, a broken way costs little more than the period in
// which five beacons are missed (H3).
func TestFieldRecovers(t *testing.T) {
	r, err := Wander(Field{Brokers: 20, Degree: 4, Life: 15 * overlay.Second, Seed: 1, Wants: 4, Interval: overlay.Second / 10, Hop: 5000, Until: 30_000})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(r.Steady)
	if p99 := r.Steady[len(r.Steady)*99/100]; p99 > overlay.Second*5/4 {
		t.Errorf("p99 of the delay is %d ms", p99/1000)
	}
}

// TestFieldStops: it ends when it is told to, whether notifications come or not.
func TestFieldStops(t *testing.T) {
	w := Field{Brokers: 4, Degree: 2, Life: overlay.Second, Wants: 1, Interval: overlay.Second, Hop: 1000, Until: 10, Stop: func() bool { return true }}
	if _, err := Wander(w); err == nil {
		t.Error("it ran to its end")
	}
}
