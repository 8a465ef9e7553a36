package proximity

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// source is a robot that reports for 20 s of wall time. Times are in s.
type source struct {
	period, from, until float64                    // defaults 0.1, 0 and 20
	clock               func(wall float64) float64 // default: wall time
	delay               func(wall float64) float64 // on the way
	parked              bool
}

func offset(by float64) func(float64) float64 { return func(wall float64) float64 { return wall + by } }

// drive returns the frames of robots a, b, c… Each pose's X is the wall time at which it was taken.
func drive(s *Stage, timed bool, sources ...source) (frames []*Frame) {
	var all []Report
	random := rand.New(rand.NewPCG(1, 2))
	for i, o := range sources {
		name, arrived := string(rune('a'+i)), 0.0
		all = append(all, Report{Robot: name, Kind: Expected, Arrived: int64(o.from * 1e6)})
		for n := 0.0; o.from+n*cmp.Or(o.period, 0.1) < cmp.Or(o.until, 20); n++ {
			wall := o.from + n*cmp.Or(o.period, 0.1)
			stamp, delay := wall, 0.001+0.02*random.Float64()
			if o.clock != nil {
				stamp = o.clock(wall)
			}
			if o.delay != nil {
				delay += o.delay(wall)
			}
			at, _ := Micros(stamp)
			arrived = max(arrived+1e-5, wall+delay)
			all = append(all, Report{Robot: name, Time: at, Through: at, X: wall, Parked: o.parked, Arrived: int64(arrived * 1e6)})
		}
	}
	slices.SortStableFunc(all, func(a, b Report) int { return cmp.Compare(a.Arrived, b.Arrived) })
	drain := func(now time.Duration) {
		for f := s.Next(now); f != nil; f = s.Next(now) {
			frames = append(frames, f)
		}
	}
	for _, r := range all {
		now := time.Duration(r.Arrived) * time.Microsecond
		if s.offline {
			now /= 1000
		}
		for at, ok := s.Deadline(); ok && at < now; at, ok = s.Deadline() {
			drain(at)
		}
		if !timed {
			r.Arrived = 0
		}
		s.Report(r, now)
		drain(now)
	}
	s.Settle()
	drain(time.Minute)
	return frames
}

func stages(c Config) map[string]*Stage {
	offline := c
	offline.Lateness = time.Second
	s := NewOfflineStage(offline, time.Second)
	s.Tolerate(c.WithDefaults().Lateness)
	return map[string]*Stage{"live": NewStage(c), "offline": s}
}

// together counts the frames whose n poses were taken within some seconds of each other.
func together(frames []*Frame, n int, within float64) (count int) {
	for _, f := range frames {
		apart := func(p Pose) bool { return max(p.X-f.Poses[0].X, f.Poses[0].X-p.X) > within }
		if len(f.Poses) == n && len(f.Unplaced) == 0 && !slices.ContainsFunc(f.Poses, apart) {
			count++
		}
	}
	return count
}

func TestSeparateClocksAreAligned(t *testing.T) {
	step := func(by float64) source {
		return source{clock: func(wall float64) float64 { return 100 + wall + by*float64(int(wall/10)) }}
	}
	for _, by := range []float64{0.4, 1.5, -1.5, 30, -30, 5000, 1.8e9} {
		base, other := source{clock: offset(100)}, source{clock: offset(100 + by)}
		late := other
		late.from = 5
		for name, c := range map[string]struct {
			sources []source
			want    int
		}{
			"two":           {[]source{base, other}, 199},
			"first of more": {[]source{other, base, base}, 199},
			"newcomer":      {[]source{base, late}, 144},
			"stepped":       {[]source{base, base, step(by)}, 175},
			"one of two":    {[]source{base, step(by)}, 170},
		} {
			for mode, s := range stages(Config{}) {
				if got := together(drive(s, true, c.sources...), len(c.sources), 0.11); got < c.want {
					t.Errorf("%s, %s, by %v s: %d ticks compare simultaneous poses, want %d", name, mode, by, got, c.want)
				}
			}
		}
	}
}

func TestSharedClockIsKept(t *testing.T) {
	speed := func(k float64) func(float64) float64 { return func(wall float64) float64 { return k * wall } }
	stall := func(wall float64) float64 {
		if wall < 2 || wall > 8 && wall < 11 {
			return max(2-wall, 0) + max(min(wall-2, 11-wall), 0)
		}
		return 0
	}
	for name, clock := range map[string]func(float64) float64{
		"0.1": speed(0.1), "0.7": speed(0.7), "0.95": speed(0.95), "1": speed(1), "1.1": speed(1.1), "3": speed(3), "50": speed(50),
		"paused": func(wall float64) float64 { return min(wall, 4) + max(wall-7, 0) },
		"reset":  func(wall float64) float64 { return wall - 10*float64(int(wall/10)) },
	} {
		for mode, s := range stages(Config{}) {
			frames := drive(s, true, source{clock: clock}, source{clock: clock, period: 3}, source{clock: clock, from: 7.5}, source{clock: clock, delay: stall})
			for _, f := range frames {
				if i := slices.IndexFunc(f.Poses, func(p Pose) bool { return p.Shift != 0 }); i >= 0 {
					t.Errorf("%s, %s: %+v is shifted", name, mode, f.Poses[i])
					break
				}
			}
			if len(frames) == 0 {
				t.Errorf("%s, %s: no frames", name, mode)
			}
		}
	}
}

func TestUnixTimeFollowsFastSimulation(t *testing.T) {
	frames := drive(NewStage(Config{}), true, source{clock: func(wall float64) float64 { return 5 * wall }}, source{clock: offset(1.8e9), from: 1})
	if got := together(frames, 2, 0.21); got < 900 {
		t.Errorf("%d of %d ticks compare simultaneous poses", got, len(frames))
	}
}

func TestClocksThatAreNotAlignedAreUnplaced(t *testing.T) {
	for _, by := range []float64{1.5, 30} {
		s := stages(Config{})["offline"]
		frames := drive(s, false, source{parked: true}, source{clock: offset(by), parked: true})
		if s.Stats().Unaligned != "a" || len(frames) != 400 || slices.ContainsFunc(frames, func(f *Frame) bool { return len(f.Poses) != 1 || len(f.Unplaced) != 1 }) {
			t.Errorf("by %v s without arrival times: %d frames, %+v", by, len(frames), s.Stats())
		}
	}
	s := NewStage(Config{Reading: true})
	if n := together(drive(s, true, source{}, source{clock: offset(500)}), 2, 99); n > 0 || len(s.Unplaced(time.Minute)) != 1 {
		t.Errorf("with the reading clock: %d ticks have both, and %v are unplaced", n, s.Unplaced(time.Minute))
	}
}

func TestResumeKeepsShifts(t *testing.T) {
	sources := []source{{}, {clock: offset(-30)}}
	before := drive(NewStage(Config{}), true, sources...)
	last, s := before[len(before)-1], NewStage(Config{})
	if after := s.Resume(last); after > 19_900_000-30_000_000 {
		t.Errorf("it needs reports after %d µs, which skips some of b", after)
	}
	if got := together(drive(s, false, sources...), 2, 0.11); got < 199 { // a backlog has no arrival times
		t.Errorf("%d ticks compare simultaneous poses", got)
	}
}

func TestPoseValidity(t *testing.T) {
	jitter := func(wall float64) float64 { return wall + 0.15*float64(int(wall)%2) }
	for name, c := range map[string]struct {
		config Config
		other  source
		want   int // ticks that have it
	}{
		"parked":         {Config{}, source{period: 5, parked: true}, 200},
		"parked, silent": {Config{}, source{until: 2, parked: true}, 200},
		"jitter":         {Config{}, source{period: 1, clock: jitter, delay: func(w float64) float64 { return jitter(w) - w }}, 200},
		"three periods":  {Config{}, source{period: 2, until: 5}, 101},
		"at least 1 s":   {Config{}, source{until: 4.95}, 60},
		"explicit":       {Config{Stale: time.Second}, source{until: 4.95, parked: true}, 60},
	} {
		for mode, s := range stages(c.config) {
			frames := drive(s, true, source{}, c.other)
			if got := together(frames, 2, 99); got != c.want {
				t.Errorf("%s, %s: it is in %d ticks, want %d", name, mode, got, c.want)
			}
			if slices.ContainsFunc(frames, func(f *Frame) bool { return len(f.Poses)+len(f.Unplaced) != 2 }) {
				t.Errorf("%s, %s: it is left out without being unplaced", name, mode)
			}
		}
	}
}

func TestUnplaced(t *testing.T) {
	s, step := NewStage(Config{}), int64(0)
	expect := func(steps int, want string, robots ...string) {
		t.Helper()
		var last, previous *Frame
		for range steps {
			step++
			now := time.Duration(step) * 100 * time.Millisecond
			for _, robot := range robots {
				s.Report(Report{Robot: robot, Time: step * 1e5, Through: step * 1e5}, now)
			}
			for f := s.Next(now); f != nil; f = s.Next(now) {
				last, previous = f, last
			}
		}
		live := s.Unplaced(time.Duration(step) * 100 * time.Millisecond)
		if fmt.Sprint(last.Unplaced) != want || fmt.Sprint(live) != want {
			t.Fatalf("step %d: the frame misses %v and the stage %v, want %s", step, last.Unplaced, live, want)
		}
		if len(live) > 0 && &last.Unplaced[0] != &previous.Unplaced[0] {
			t.Errorf("step %d: frames do not share the list", step)
		}
	}
	s.Report(Report{Robot: "b", Kind: Expected}, 0)
	expect(8, "[]", "a")
	expect(8, "[b]", "a")
	expect(8, "[]", "a", "b")
	s.Report(Report{Robot: "b", Kind: Gone}, 0)
	expect(8, "[b]", "a")
	s.Report(Report{Robot: "b", Kind: Gone, Removed: true}, 0)
	expect(8, "[]", "a")
}

func BenchmarkAlignedPose(b *testing.B) {
	s, names := NewStage(Config{}), make([]string, 1000)
	for i := range names {
		names[i] = fmt.Sprint("r", i)
	}
	for i := 0; b.Loop(); i++ {
		at := int64(1+i/len(names)) * 1e5
		now := time.Duration(at) * time.Microsecond
		s.Report(Report{Robot: names[i%len(names)], Time: at, Through: at, X: float64(i % 997), Arrived: at}, now)
		s.Next(now)
	}
}
