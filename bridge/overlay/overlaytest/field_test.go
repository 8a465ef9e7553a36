package overlaytest

import (
	"slices"
	"testing"

	"callboard/bridge/overlay/api"
)

// TestField: of robots that wander with their brokers nothing is lost, doubled or out of
// order, and a seed runs the same way twice.
func TestField(t *testing.T) {
	if testing.Short() {
		t.Skip("-short")
	}
	for _, w := range []Field{
		{Brokers: 8, Degree: 2, Life: 10 * api.Second, Seed: 1},
		{Brokers: 20, Degree: 4, Life: 30 * api.Second, Seed: 2},
		{Brokers: 20, Degree: 8, Life: 3 * api.Second, Seed: 3},
	} {
		w.Period, w.Wants, w.Interval, w.Reading, w.Hop, w.Until = api.Second, 3, api.Second/5, 1167, 5*api.Duration(1000), 2000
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

// TestFieldIsTimely: most ways are left before they break, and the others soon after (H6).
func TestFieldIsTimely(t *testing.T) {
	if testing.Short() {
		t.Skip("-short")
	}
	r, err := Wander(Field{Brokers: 20, Degree: 4, Life: 15 * api.Second, Period: api.Second * 3 / 5, Seed: 1, Wants: 4, Interval: api.Second / 10, Hop: 5000, Until: 30_000})
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(r.Live)
	slices.Sort(r.LiveBest)
	if at := len(r.Live) * 99 / 100; r.Live[at] > 2*r.LiveBest[at] || r.Stretch > 1.2 {
		t.Errorf("p99 of the delay is %d ms, the oracle's %d; the stretch is %.2f", r.Live[at]/1000, r.LiveBest[at]/1000, r.Stretch)
	}
}

// TestFieldCrossesOnce: an edge that renews a key for a notification does not part that from
// the same reading's other keys, which it passes on.
func TestFieldCrossesOnce(t *testing.T) {
	w := Field{Brokers: 10, Degree: 4, Life: 2 * api.Second, Period: api.Second / 5, Seed: 40, Wants: 9, Interval: api.Second / 100, Hop: 5000, Until: 30_000}
	if _, err := Wander(w); err != nil {
		t.Error(err)
	}
}

// TestFieldStops: it ends when it is told to, whether notifications come or not.
func TestFieldStops(t *testing.T) {
	w := Field{Brokers: 4, Degree: 2, Life: api.Second, Period: api.Second, Wants: 1, Interval: api.Second, Hop: 1000, Until: 10, Stop: func() bool { return true }}
	if _, err := Wander(w); err == nil {
		t.Error("it ran to its end")
	}
}
