package lockstep

import (
	"testing"
	"time"
)

func TestPaceNeitherDriftsNorBursts(t *testing.T) {
	start := time.Unix(1000, 0)
	pace := NewPace(100 * time.Millisecond)
	for _, step := range []struct {
		endedMS, dueMS int64
		warns          bool
	}{{0, 100, false}, {130, 200, false}, {400, 425, false}, {430, 525, false}, {3000, 3025, true}} {
		pace.Stepped(start.Add(time.Duration(step.endedMS) * time.Millisecond))
		if due := pace.due.Sub(start).Milliseconds(); due != step.dueMS || (pace.Warning() != "") != step.warns {
			t.Errorf("%+v: due at %d ms, with warning %q", step, due, pace.Warning())
		}
	}
}

func TestOnlyRegularDelaysWarn(t *testing.T) {
	const interval = 100 * time.Millisecond
	for _, c := range []struct {
		quick, slow int
		warns       bool
	}{{0, 0, false}, {1, 4, false}, {100, 6, false}, {10, 5, true}} {
		var times responseTimes
		for range c.quick {
			times.add(time.Millisecond, interval)
		}
		for range c.slow {
			times.add(8*interval, interval)
		}
		if got := times.warning("it", interval); (got != "") != c.warns {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
