package robottest

import (
	"cmp"
	"os"
	"runtime/debug"
	"strconv"
	"testing"

	"callboard/internal/testing/soaktest"
)

// usualCount is the number of schedules of each kind in an ordinary test run.
const usualCount = 60

// mostFailures ends the schedules of one kind.
const mostFailures = 30

// The heap is small, so the collector would otherwise take a third of the time.
func TestMain(m *testing.M) {
	debug.SetGCPercent(1600)
	m.Run()
}

func number(t *testing.T, variable string, fallback uint64) uint64 {
	t.Helper()
	n, err := strconv.ParseUint(cmp.Or(os.Getenv(variable), strconv.FormatUint(fallback, 10)), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", variable, err)
	}
	return n
}

func TestSchedules(t *testing.T) {
	count := number(t, "CALLBOARD_SOAK", soaktest.Count(t, usualCount))
	first := soaktest.FirstSeed(t)
	t.Run("fleet", func(t *testing.T) { runFleetSchedules(t, first, count) })
	for i, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			reached := map[string]int{}
			failures := 0
			for seed := first; seed < first+count && failures < mostFailures; seed++ {
				s := draw(k, seed)
				marks, err := run(s, nil)
				if err != nil {
					failures++
					t.Errorf("seed %d: %v\n%v\n(CALLBOARD_KIND=%d CALLBOARD_SEED=%d go test -run TestSeed -v shows its steps)", seed, err, s.faults, i, seed)
				}
				for mark, n := range marks {
					reached[mark] += n
				}
			}
			for _, mark := range k.marks {
				if reached[mark] == 0 && count >= usualCount && !t.Failed() {
					t.Errorf("no schedule reached: %s", mark)
				}
			}
		})
	}
}

func TestSeed(t *testing.T) {
	if os.Getenv("CALLBOARD_SEED") == "" {
		t.Skip("CALLBOARD_SEED is not set")
	}
	s := draw(kinds[number(t, "CALLBOARD_KIND", 0)%uint64(len(kinds))], number(t, "CALLBOARD_SEED", 0))
	t.Logf("pace %g, streams %t, rule %q for %g, faults %v", s.pace, s.streams, s.rules[0][obstacleRule].When, s.rules[0][obstacleRule].For, s.faults)
	t.Logf("%d scanners, clocks %+v", s.scanners, s.clocks)
	if _, err := run(s, t.Logf); err != nil {
		t.Fatal(err)
	}
}
