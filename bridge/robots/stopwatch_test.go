package robots

import (
	"testing"
	"time"
)

// A dense scan may come long after the subscriptions that make it expensive.
func TestMeteringBeginsWithinALongReading(t *testing.T) {
	for _, test := range []struct {
		name string
		age  time.Duration // of the reading
		want bool
	}{
		{"short", -time.Hour, false},
		{"long", time.Second, true},
	} {
		owner := new(Robots)
		owner.rulebook.Store(new(rulebook))
		w := stopwatch{fairness: newFairness(owner), robot: &robot{session: new(session)}}
		w.startedAt = w.fairness.now() - test.age
		for range 100 {
			w.Lap()
		}
		w.cpu.stop()
		if w.isMetering != test.want {
			t.Errorf("in a %s reading, isMetering is %t", test.name, w.isMetering)
		}
	}
}
