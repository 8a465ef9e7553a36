package query_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
	"callboard/subscribe/query"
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
	r := q.NewRobot("r0", sink)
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

func TestEpisodesEqualUnionOfSingleScanners(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		scanners := newScanners(2 + random.IntN(2))
		lags := make([]float64, len(scanners))
		isNear := make([]bool, len(scanners))
		for i := range scanners {
			lags[i] = float64(min(i, 1)*(1+random.IntN(31))) / 32
			isNear[i] = random.IntN(3) == 0
		}
		var scans []player.Reading
		for step := range 100 {
			for i, d := range scanners {
				scans = append(scans, scanAt(d, 10+scanPeriod*float64(step)-lags[i], isNear[i]))
				if random.IntN(8) == 0 || isNear[i] && random.IntN(4) == 0 {
					isNear[i] = !isNear[i]
				}
			}
		}
		var singles [][2]float64
		for i := range scanners {
			alone := nearScan
			alone.Devices = []string{fmt.Sprint("laser:", i)}
			singles = append(singles, intervalsOf(t, alone, scanners, scans)...)
		}
		want := unite(singles)
		if got := intervalsOf(t, nearScan, scanners, scans); len(want) == 0 || !slices.Equal(got, want) {
			t.Fatalf("seed %d, lags %v:\n got %v\nwant %v", seed, lags, got, want)
		}
	}
}

func TestPendingPartsStayBounded(t *testing.T) {
	const limit = 16
	for name, c := range map[string]struct {
		hold        float64 // s
		nearInEight int     // scans of the leading scanner
		silentFrom  int     // its first missing scan
	}{
		"short episodes":        {nearInEight: 3, silentFrom: 1000},
		"one long episode":      {nearInEight: 8, silentFrom: 1000},
		"silent while it holds": {nearInEight: 8, silentFrom: 10},
		"for":                   {hold: scanPeriod, nearInEight: 3, silentFrom: 1000},
	} {
		t.Run(name, func(t *testing.T) {
			sub := nearScan
			sub.For = c.hold
			scanners := newScanners(2)
			r := startRobot(t, sub, scanners, query.Sink{})
			for step := range 1000 {
				time := 10 + scanPeriod*float64(step)
				if step < c.silentFrom {
					r.Arrive(scanAt(scanners[0], time, step%8 < c.nearInEight))
				}
				r.Arrive(scanAt(scanners[1], time-0.25, step%8 < 3))
				if pending := r.PendingParts(); pending > limit {
					t.Fatalf("%d parts are pending after %d steps, expected at most %d", pending, step, limit)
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
