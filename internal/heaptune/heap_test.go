package heaptune

import (
	"testing"
	"time"
)

func TestHeapPacer(t *testing.T) {
	var p heapPacer
	began := time.Unix(1e9, 0)
	for _, step := range []struct {
		at   time.Duration
		live uint64 // MiB
		want int
	}{
		{0, 8, 200}, {time.Second, 200, 50}, {2 * time.Second, 10, 2900}, {3 * time.Second, 100, 200}, // the peak of 300 holds
		{7 * time.Second, 16, 100}, {8 * time.Second, 1, 700},
	} {
		if got := p.percent(step.live<<20, began.Add(step.at)); got != step.want {
			t.Errorf("%d MiB at %v: %d %%, expected %d", step.live, step.at, got, step.want)
		}
	}
}
