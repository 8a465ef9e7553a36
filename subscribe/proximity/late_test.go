package proximity

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// delivery is a pose whose X and value are its own time in µs.
type delivery struct {
	robot string
	stamp int64
	at    time.Duration
}

// deliver returns the frames of a live stage. periods has those of the robots, in µs.
func deliver(all []delivery, periods map[string]int64) (frames []*Frame) {
	slices.SortStableFunc(all, func(a, b delivery) int { return int((a.at - b.at).Microseconds()) })
	s := NewStage(Config{})
	drain := func(now time.Duration) {
		for f := s.Next(now); f != nil; f = s.Next(now) {
			frames = append(frames, f)
		}
	}
	for _, d := range all {
		for at, ok := s.Deadline(); ok && at < d.at; at, ok = s.Deadline() {
			drain(at)
		}
		value := Value{Argument: 1, Number: float64(d.stamp), Until: Forever, Due: DueAfter(d.stamp, float64(periods[d.robot])/1e6)}
		values := &Values{Time: d.stamp, List: []Value{value}}
		s.Report(Report{Robot: d.robot, Time: d.stamp, Through: d.stamp, X: float64(d.stamp), Values: values}, d.at)
		drain(d.at)
	}
	return frames
}

func TestDelayedRobotIsCurrentOrUnknown(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		periods := map[string]int64{"a": 100_000, "b": rapid.SampledFrom([]int64{20_000, 100_000, 250_000, 1_000_000}).Draw(t, "period")}
		phase := rapid.Int64Range(0, 9).Draw(t, "phase") * 10_000
		heldFrom := 5*time.Second + time.Duration(rapid.IntRange(0, 999).Draw(t, "start"))*time.Millisecond
		heldUntil := heldFrom + time.Duration(rapid.IntRange(0, 2000).Draw(t, "delay"))*time.Millisecond
		var all []delivery
		for stamp := int64(0); stamp < 10e6; stamp += periods["a"] {
			all = append(all, delivery{"a", stamp, time.Duration(stamp) * time.Microsecond})
		}
		for stamp := phase; stamp < 10e6; stamp += periods["b"] {
			at := time.Duration(stamp) * time.Microsecond
			if heldFrom <= at && at < heldUntil {
				at = heldUntil
			}
			all = append(all, delivery{"b", stamp, at})
		}
		for _, f := range deliver(all, periods) {
			f = f.Punctual()
			latest := float64(f.Time - (f.Time-phase)%periods["b"])
			i, isPlaced := f.Find("b", -1)
			value, _ := f.ValueOf("b", -1, 1)
			switch {
			case f.Time < 1e6:
			case isPlaced && f.Poses[i].X != latest, value != nil && value.Number != latest:
				t.Fatalf("tick %d has %v and %+v, but b's latest pose is of %v", f.Time, f.Poses, value, latest)
			case !isPlaced && !slices.Contains(f.Unplaced, "b"):
				t.Fatalf("tick %d does not miss b", f.Time)
			}
		}
	})
}

func TestJitterMakesNoRobotLate(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	periods := map[string]int64{"a": 20_000, "b": 100_000, "c": 1_000_000}
	var all []delivery
	for _, robot := range []string{"a", "b", "c"} {
		var arrived time.Duration
		for nominal := int64(0); nominal < 60e6; nominal += periods[robot] {
			stamp := nominal + random.Int64N(min(periods[robot], 80_000))
			arrived = max(arrived, time.Duration(stamp+random.Int64N(80_000))*time.Microsecond)
			all = append(all, delivery{robot, stamp, arrived})
		}
	}
	for _, f := range deliver(all, periods) {
		if f.Punctual() != f {
			t.Fatalf("tick %d is late: %+v, %+v", f.Time, f.Poses, f.Fleet.Members)
		}
	}
}
