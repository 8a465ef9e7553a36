package query_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/recording/query"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

const scanPeriod = 0.125 // s

var nearScan = protocol.Subscription{ID: "near", Condition: "laser.min < 1"}

func newScanners(count int) (all []*player.Device) {
	for i := range count {
		all = append(all, &player.Device{Addr: player.Addr{Interf: player.InterfaceLaser, Index: uint16(i)}})
	}
	return all
}

func scanAt(d *player.Device, time float64, isNear bool) player.Reading {
	distance := float32(2)
	if isNear {
		distance = 0.3
	}
	payload := &iface.LaserData{MinAngle: -0.5, MaxAngle: 0.5, Resolution: 1, MaxRange: 8, Ranges: []float32{distance, distance}}
	return player.Reading{Device: d, Subtype: iface.DataLaserScan, Time: time, Payload: payload}
}

func startRobot(t *testing.T, sub protocol.Subscription, devices []*player.Device, sink query.Sink) *query.Robot {
	t.Helper()
	q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{sub}, Spans: true, Coverage: true})
	if err != nil {
		t.Fatal(err)
	}
	r := q.NewRun().NewRobot("r0", sink)
	r.Up("", devices, false)
	return r
}

// intervalsOf returns the start and end of each episode.
func intervalsOf(t *testing.T, sub protocol.Subscription, devices []*player.Device, scans []player.Reading) (all [][2]float64) {
	t.Helper()
	r := startRobot(t, sub, devices, query.Sink{Span: func(_ int, from, to float64) { all = append(all, [2]float64{from, to}) }})
	for _, scan := range scans {
		r.Arrive(scan)
	}
	r.End()
	return all
}

func unite(intervals [][2]float64) (all [][2]float64) {
	slices.SortFunc(intervals, func(a, b [2]float64) int { return cmp.Compare(a[0], b[0]) })
	for _, next := range intervals {
		if last := len(all) - 1; last >= 0 && next[0] <= all[last][1] {
			all[last][1] = max(all[last][1], next[1])
		} else {
			all = append(all, next)
		}
	}
	return all
}

// scenario describes random scans. The first scanner neither lags nor stalls.
type scenario struct {
	steps    int
	maxStall int  // steps for which a scanner withholds its scans; 0 for no stalls
	isInSync bool // the stamps lag only after a stall
}

func (c scenario) generate(seed uint64) (scanners []*player.Device, scans []player.Reading) {
	random := rand.New(rand.NewPCG(seed, 0))
	scanners = newScanners(2 + random.IntN(2))
	lags := make([]float64, len(scanners))
	isNear := make([]bool, len(scanners))
	for i := range scanners {
		lags[i] = float64(min(i, 1)*(1+random.IntN(31))) / 32
		isNear[i] = random.IntN(3) == 0
	}
	if c.isInSync {
		clear(lags)
	}
	backlogs := make([][]player.Reading, len(scanners))
	resumesAt := make([]int, len(scanners))
	for step := range c.steps {
		for i, d := range scanners {
			backlogs[i] = append(backlogs[i], scanAt(d, 10+scanPeriod*float64(step)-lags[i], isNear[i]))
			mayStall := c.maxStall > 0 && i > 0 && step > max(0, resumesAt[i])
			if mayStall && random.IntN(20) == 0 {
				resumesAt[i] = min(step+1+random.IntN(c.maxStall), c.steps-1)
			}
			if step >= resumesAt[i] {
				scans = append(scans, backlogs[i]...)
				backlogs[i] = nil
			}
			if random.IntN(8) == 0 || isNear[i] && random.IntN(4) == 0 {
				isNear[i] = !isNear[i]
			}
		}
	}
	return scanners, scans
}

func unionOfSingleScanners(t *testing.T, scanners []*player.Device, scans []player.Reading) [][2]float64 {
	t.Helper()
	var singles [][2]float64
	for i := range scanners {
		alone := nearScan
		alone.Devices = []string{fmt.Sprint("laser:", i)}
		singles = append(singles, intervalsOf(t, alone, scanners, scans)...)
	}
	return unite(singles)
}

func TestEpisodesEqualUnionOfSingleScanners(t *testing.T) {
	for name, c := range map[string]scenario{
		"steady lag":        {steps: 100},
		"stalls":            {steps: 150, maxStall: 45},
		"long stalls":       {steps: 300, maxStall: 250},
		"no lag until then": {steps: 150, maxStall: 45, isInSync: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(100) {
				scanners, scans := c.generate(seed)
				want := unionOfSingleScanners(t, scanners, scans)
				if got := intervalsOf(t, nearScan, scanners, scans); len(want) == 0 || !slices.Equal(got, want) {
					t.Fatalf("seed %d:\n got %v\nwant %v", seed, got, want)
				}
			}
		})
	}
}

func TestBacklogAfterReportedEpisodesLosesNothing(t *testing.T) {
	for name, c := range map[string]scenario{
		"long stalls":       {steps: 300, maxStall: 250},
		"no lag until then": {steps: 150, maxStall: 45, isInSync: true},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(50) {
				scanners, scans := c.generate(seed)
				got := intervalsOf(t, nearScan, scanners, scans)
				covered := unite(got) // sorts got
				for i := 1; i < len(got); i++ {
					if got[i][0] < got[i-1][1] && got[i][0] < got[i][1] {
						t.Fatalf("seed %d: %v overlaps %v", seed, got[i], got[i-1])
					}
				}
				for _, want := range unionOfSingleScanners(t, scanners, scans) {
					if !slices.ContainsFunc(covered, func(e [2]float64) bool { return e[0] <= want[0] && want[1] <= e[1] }) {
						t.Fatalf("seed %d: %v is missing from %v", seed, want, covered)
					}
				}
			}
		})
	}
}

// A scanner stalls while it matches, and its backlog shows that it soon cleared. The other has an episode each second.
func TestBacklogGivesExactEpisodesOrWarning(t *testing.T) {
	for name, c := range map[string]struct {
		stall   int     // s
		hold    float64 // s
		isExact bool
	}{
		"episodes wait":    {stall: 40, isExact: true},
		"too many of them": {stall: query.MaxWaitingParts + 40},
		"for":              {stall: 40, hold: scanPeriod},
	} {
		t.Run(name, func(t *testing.T) {
			sub := nearScan
			sub.For = c.hold
			q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{sub}, Spans: true})
			if err != nil {
				t.Fatal(err)
			}
			scanners := newScanners(2)
			r := q.NewRun().NewRobot("r0", query.Sink{})
			r.Up("", scanners, false)
			var backlog []player.Reading
			for step := range 8 * c.stall {
				time := 10 + scanPeriod*float64(step)
				r.Arrive(scanAt(scanners[0], time, step%8 == 6))
				scan := scanAt(scanners[1], time, step == 2 || step == 3)
				if step <= 3 {
					r.Arrive(scan)
				} else {
					backlog = append(backlog, scan)
				}
			}
			for _, scan := range backlog {
				r.Arrive(scan)
			}
			r.End()
			warnings := strings.Join(q.ResetWarnings([]*query.Robot{r}), "\n")
			if strings.Contains(warnings, "a device stalled") == c.isExact {
				t.Errorf("warnings: %q", warnings)
			}
			if got := r.Tally().Conditions[0]; c.isExact && (got.Spans != 41 || got.Held != 5.25) {
				t.Errorf("%d episodes of %g s in all, expected 41 of 5.25 s", got.Spans, got.Held)
			}
		})
	}
}

func TestPendingPartsStayBounded(t *testing.T) {
	const few = 16
	const waiting = query.MaxWaitingParts
	for name, c := range map[string]struct {
		hold        float64 // s
		nearInEight int     // scans of the leading scanner
		silentFrom  int     // its first missing scan
		limit       int
	}{
		"short episodes":        {nearInEight: 3, silentFrom: math.MaxInt, limit: few},
		"one long episode":      {nearInEight: 8, silentFrom: math.MaxInt, limit: few},
		"silent while it holds": {nearInEight: 8, silentFrom: 10, limit: waiting},
		"silent while false":    {silentFrom: 10, limit: waiting},
		"for":                   {hold: scanPeriod, nearInEight: 3, silentFrom: math.MaxInt, limit: few},
	} {
		t.Run(name, func(t *testing.T) {
			sub := nearScan
			sub.For = c.hold
			scanners := newScanners(2)
			r := startRobot(t, sub, scanners, query.Sink{})
			for step := range 20 * waiting {
				time := 10 + scanPeriod*float64(step)
				if step < c.silentFrom {
					r.Arrive(scanAt(scanners[0], time, step%8 < c.nearInEight))
				}
				r.Arrive(scanAt(scanners[1], time-0.25, step%8 < 3))
				if pending := r.PendingParts(); pending > c.limit {
					t.Fatalf("%d parts are pending after %d steps, expected at most %d", pending, step, c.limit)
				}
			}
		})
	}
}

func TestUnitedEpisodeKeepsBlindTimeAndEndsAtReset(t *testing.T) {
	scanners := newScanners(2)
	var got []query.Episode
	r := startRobot(t, nearScan, append(scanners, base), query.Sink{Episode: func(e query.Episode) { got = append(got, e) }})
	for step := range 161 {
		time := 10 + scanPeriod*float64(step)
		if step < 40 {
			r.Arrive(scanAt(scanners[0], time, step >= 32))
			r.Arrive(scanAt(scanners[1], time-0.125, false))
		}
		r.Arrive(position(base, time, 0))
	}
	r.Arrive(position(base, 1, 0))
	r.Arrive(scanAt(scanners[0], 1, false))
	r.End()
	if len(got) != 1 || got[0].Start != 14 || got[0].End != 30 || got[0].Blind < 10 || got[0].Ongoing {
		t.Errorf("%+v, expected one episode from 14 to 30 s that is mostly blind", got)
	}
}

func TestStepOfOneClockLeavesNoOverlap(t *testing.T) {
	scanners := newScanners(2)
	var scans []player.Reading
	for step := range 64 {
		time := 10 + scanPeriod*float64(step)
		scans = append(scans, scanAt(scanners[0], time, step >= 8 && step < 32))
		if step >= 16 {
			time += 3
		}
		scans = append(scans, scanAt(scanners[1], time, step == 10))
	}
	if got := intervalsOf(t, nearScan, scanners, scans); !slices.Equal(got, [][2]float64{{11, 14}}) {
		t.Errorf("%v, expected one episode from 11 to 14 s", got)
	}
}

func TestFirstAndLastFollowStampsBetweenResets(t *testing.T) {
	scanners := newScanners(2)
	r := startRobot(t, nearScan, scanners, query.Sink{})
	expect := func(first, last float64) {
		t.Helper()
		r.Flush()
		if c := r.Tally().Conditions[0]; c.First != first || c.Last != last {
			t.Errorf("first %g and last %g, expected %g and %g", c.First, c.Last, first, last)
		}
	}
	r.Arrive(scanAt(scanners[0], 10, true))
	r.Arrive(scanAt(scanners[1], 9.75, true))
	expect(9.75, 10)
	r.Arrive(scanAt(scanners[0], 20, false))
	r.Arrive(scanAt(scanners[0], 9.5, true))
	expect(9.75, 9.5)
}

func TestFirstAndLastIncludeBacklog(t *testing.T) {
	scanners := newScanners(2)
	r := startRobot(t, nearScan, scanners, query.Sink{})
	r.Arrive(scanAt(scanners[1], 10, false))
	for step := range 40 {
		r.Arrive(scanAt(scanners[0], 10+scanPeriod*float64(step), step == 32))
	}
	r.Arrive(scanAt(scanners[1], 11, true))
	r.End()
	if c := r.Tally().Conditions[0]; c.First != 11 || c.Last != 14 {
		t.Errorf("first %g and last %g, expected 11 and 14", c.First, c.Last)
	}
}
