package robots

import (
	"testing"
	"testing/synctest"
	"time"

	"callboard/internal/testing/systemtest"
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

func TestOnlyLongLapsKeepTheCPUClockRunning(t *testing.T) {
	systemtest.Require(t) // measures CPU time
	if _, known := threadTime(); !known {
		t.Skip("this system does not report the CPU time of a thread")
	}
	const long = 4 * time.Millisecond
	for _, test := range []struct {
		name       string
		lap        time.Duration
		isMeasured bool
		wantCost   time.Duration
		wantUntil  time.Duration
	}{
		{"short", shortLap, false, shortLap, 0},
		{"perhaps a wait for a CPU", long, false, shortLap, long},
		{"measured work", long, true, long, 2 * time.Second},
		{"a slow device's only lap", time.Second, false, shortLap, 100 * time.Second},
	} {
		w := stopwatch{fairness: newFairness(new(Robots)), lap: test.lap}
		if test.isMeasured {
			w.cpu.start()
			w.cpu.readAt -= test.lap
		}
		cost, _ := w.usedTime()
		w.cpu.stop()
		if until := time.Duration(w.fairness.cpuUntil.Load()); cost != test.wantCost || until != test.wantUntil {
			t.Errorf("%s: costs %v, and all connections measure until %v; want %v and %v", test.name, cost, until, test.wantCost, test.wantUntil)
		}
	}
}

func TestTheNextReadingsAfterALongLapAreMeasured(t *testing.T) {
	const lap = 4 * time.Millisecond
	shared := newFairness(new(Robots))
	own := stopwatch{fairness: shared, lap: lap}
	other := stopwatch{fairness: shared}
	own.usedTime()
	own.cpu.stop()
	for _, test := range []struct {
		after              time.Duration
		wantOwn, wantOther bool
	}{
		{lap / 2, true, true},
		{20 * lap, true, false},
		{time.Second, false, false},
	} {
		own.startedAt = test.after
		other.startedAt = test.after
		if own.needsCPUTime() != test.wantOwn || other.needsCPUTime() != test.wantOther {
			t.Errorf("after %v, its connection measures: %t; another: %t", test.after, own.needsCPUTime(), other.needsCPUTime())
		}
	}
}

func TestWorkWithoutAReadingIsTimedFromItsFirstLap(t *testing.T) {
	w := stopwatch{fairness: newFairness(new(Robots)), lane: new(lane), awaitsLap: true}
	w.fairness.began = w.fairness.began.Add(-time.Hour)
	w.lane.meteredUntil.Store(int64(2 * time.Hour))
	w.Start()
	if !w.isMetering || w.startedAt < time.Hour || w.lapAt < w.startedAt {
		t.Errorf("isMetering is %t since %v, and the lap began at %v", w.isMetering, w.startedAt, w.lapAt)
	}
}

func TestShortFirstTestsAreNotCharged(t *testing.T) {
	for _, test := range []struct {
		name         string
		lap          time.Duration
		isInstalling bool
		want         bool
	}{
		{"short tests of readings", quantum / 10, false, true},
		{"short first tests", quantum / 10, true, false},
		{"long first tests", quantum, true, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := stopwatch{fairness: newFairness(new(Robots)), isMetering: true}
			w.SetInstalling(test.isInstalling)
			isCharged := false
			for range 100 {
				time.Sleep(test.lap)
				isCharged = w.Lap() || isCharged
			}
			if isCharged != test.want {
				t.Errorf("%s are charged: %t", test.name, isCharged)
			}
		})
	}
}
