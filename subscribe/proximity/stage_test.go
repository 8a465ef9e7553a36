package proximity

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const silent = -1

// play runs robots a, b, c… for 100 steps of 0.1 s of wall time. Each clock returns its
// robot's timestamp at a step, in tenths of a second. The result names, for each
// step, the robots whose pose of that step shared a frame with a's, and how long that took.
func play(clocks ...func(step int) int) (met [100]string, waited [100]time.Duration, stats Stats) {
	s := NewStage(Config{})
	const period = 100 * time.Millisecond
	drain := func(now time.Duration) {
		for f := s.Next(now); f != nil; f = s.Next(now) {
			if _, ok := f.Find("a", 0); !ok || met[int(f.Poses[0].X)] != "" {
				continue
			}
			step := int(f.Poses[0].X)
			waited[step] = now - time.Duration(step)*period
			for _, p := range f.Poses {
				if int(p.X) == step {
					met[step] += p.Robot
				}
			}
		}
	}
	for step := range met {
		now := time.Duration(step) * period
		for at, ok := s.Deadline(); ok && at < now; at, ok = s.Deadline() {
			drain(at)
		}
		for i, clock := range slices.Backward(clocks) {
			if c := int64(clock(step)); c != silent {
				s.Report(Report{Robot: string(rune('a' + i)), Time: c * 1e5, Through: c * 1e5, X: float64(step)}, now)
				drain(now)
			}
		}
	}
	return met, waited, s.Stats()
}

func TestOneFaultyClock(t *testing.T) {
	steady := func(step int) int { return 1000 + step }
	random := rand.New(rand.NewPCG(3, 4))
	for name, c := range map[string]struct {
		clock func(int) int
		late  bool
	}{
		"silent":         {func(int) int { return silent }, false},
		"frozen":         {func(int) int { return 1019 }, false},
		"slightly ahead": {func(s int) int { return 1006 + s }, false},
		"ahead":          {func(s int) int { return 1300 + s }, false},
		"far ahead":      {func(s int) int { return 1e9 + s }, false},
		"behind":         {func(s int) int { return 994 + s }, true},
		"reset":          {func(s int) int { return s }, true},
		"random":         {func(int) int { return 2000 + random.IntN(1e9) }, false},
	} {
		for _, steps := range []int{1, 30} {
			met, waited, stats := play(steady, steady, func(step int) int {
				if step >= 20 && step < 20+steps {
					return c.clock(step)
				}
				return steady(step)
			})
			for step := range met {
				if met[step] != "abc" && (met[step] != "ab" || step < 20 || step > 30+steps) || waited[step] > 270*time.Millisecond {
					t.Errorf("%s for %d steps: step %d has %q after %v", name, steps, step, met[step], waited[step])
					break
				}
			}
			if waited[99] != 0 || len(stats.Adrift) > 0 || steps > 1 && (stats.Late > 0) != c.late || stats.Late > 0 && stats.LastLate != "c" {
				t.Errorf("%s for %d steps: waits %v at the end, %+v", name, steps, waited[99], stats)
			}
		}
	}
}

func TestAllClocksJump(t *testing.T) {
	for _, by := range []int{-1000, -30, -5, 50, 1e6} {
		clock := func(step int) int { return 1000 + step + step/50*by }
		met, _, stats := play(clock, clock, clock)
		if i := slices.IndexFunc(met[:], func(m string) bool { return m != "abc" }); i >= 0 || stats.Late > 0 {
			t.Errorf("by %d: step %d of %v, %+v", by, i, met, stats)
		}
	}
}

func TestUnrelatedClockIsReported(t *testing.T) {
	steady := func(step int) int { return step }
	met, _, stats := play(steady, steady, func(step int) int { return 1e9 + step })
	if met[0] != "ab" || met[99] != "ab" || !slices.Equal(stats.Adrift, []string{"c"}) {
		t.Errorf("%v, %+v", met, stats)
	}
}

// Reports come from other brokers too, so no sequence may hang the stage or leak.
func TestArbitraryReports(t *testing.T) {
	for seed := range uint64(300) {
		random, s, now := rand.New(rand.NewPCG(seed, 0)), NewStage(Config{}), time.Duration(0)
		drain := func() {
			for frames := 0; s.Next(now) != nil; frames++ {
				if frames > 10_000 {
					t.Fatalf("seed %d: endless frames", seed)
				}
			}
			if at, ok := s.Deadline(); ok && at <= now {
				t.Fatalf("seed %d: the deadline has passed", seed)
			}
		}
		for range 200 {
			now += time.Duration(random.IntN(2e8))
			at := now.Microseconds() + int64(random.Uint64())>>[]int{0, 30, 39, 44, 63}[random.IntN(5)]
			s.Report(Report{Robot: string(rune('a' + random.IntN(4))), Kind: ReportKind(max(0, random.IntN(12)-6)), Time: at, Through: at, Parked: seed%3 == 0, Arrived: now.Microseconds() * int64(seed%2)}, now)
			drain()
		}
		for _, robot := range "abcd" {
			s.Report(Report{Robot: string(robot), Kind: Gone, Removed: true}, now)
		}
		now += time.Second
		if drain(); len(s.lines)+len(s.robots)+len(s.expected)+len(s.members) > 0 {
			t.Fatalf("seed %d: %d timelines remain", seed, len(s.lines))
		}
	}
}
