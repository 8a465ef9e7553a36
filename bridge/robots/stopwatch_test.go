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

func TestOnlyALongLapStartsTheCPUClock(t *testing.T) {
	if _, known := threadTime(); !known {
		t.Skip("this system does not report the CPU time of a thread")
	}
	w := stopwatch{lap: shortLap}
	defer w.cpu.stop()
	if lap, _ := w.usedTime(); lap != shortLap || w.cpu.isRunning || w.cpuUntil != 0 {
		t.Errorf("a short lap cost %v, and left %+v until %v", lap, w.cpu, w.cpuUntil)
	}
	w.lap = time.Second
	if lap, _ := w.usedTime(); lap != shortLap || !w.cpu.isRunning {
		t.Errorf("the first long lap cost %v, and left %+v", lap, w.cpu)
	}
	if w.cpuUntil < time.Minute {
		t.Errorf("the next reading of a slow device is measured only until %v", w.cpuUntil)
	}
}
