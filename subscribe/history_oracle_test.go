package subscribe

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"

	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// atXY reports a velocity too, because the last sample of a parked base would last.
func (r *robot) atXY(time, x, y float64) {
	data := &iface.Position2DData{Pos: iface.Pose2D{Px: x, Py: y}, Vel: iface.Pose2D{Px: 1}}
	r.Arrive(player.Reading{Device: position0, Time: time, Payload: data})
}

// oracleText writes a formula of temporal.json, whose bounds count samples, for 10 Hz.
func oracleText(formula any) string {
	f := formula.([]any)
	switch f[0] {
	case "gt":
		return fmt.Sprintf("position.%v > %v", f[1], f[2])
	case "lt":
		return fmt.Sprintf("position.%v < %v", f[1], f[2])
	case "not":
		return "!(" + oracleText(f[1]) + ")"
	case "and", "or":
		return fmt.Sprintf("(%s %s %s)", oracleText(f[1]), f[0], oracleText(f[2]))
	}
	args, far := oracleText(f[3]), f[2]
	if f[0] == "since" {
		args += ", " + oracleText(f[4])
	}
	if far == nil {
		far = "inf"
	}
	return fmt.Sprintf("%s(%s, %v * 0.1, %v * 0.1)", f[0], args, f[1], far)
}

// oracleReach returns the number of samples after which all windows of a formula have filled.
func oracleReach(formula any) (samples int) {
	f := formula.([]any)
	for _, part := range f[1:] {
		if _, isFormula := part.([]any); isFormula {
			samples = max(samples, oracleReach(part))
		}
	}
	if near, isTemporal := f[1].(float64); isTemporal {
		far, _ := f[2].(float64)
		samples += int(max(near, far))
	}
	return samples
}

// temporal.json holds verdicts on which Reelay and RTAMT agree. They answer from the first sample, as a limit does.
func TestTemporalOracle(t *testing.T) {
	data, err := os.ReadFile("testdata/temporal.json")
	if err != nil {
		t.Fatal(err)
	}
	var oracle struct {
		X, Y  []float64
		Cases []struct {
			Formula  any
			Verdicts string
		}
	}
	if err := json.Unmarshal(data, &oracle); err != nil || len(oracle.Cases) == 0 {
		t.Fatal("no cases: ", err)
	}
	for _, c := range oracle.Cases {
		for _, prefix := range []string{"", "let unused = 1; "} { // closures, then expr's machine
			for _, start := range []float64{0, 1.8e9} {
				text := prefix + oracleText(c.Formula)
				verdicts := func(isLimit bool) (got string) {
					m := newMatcher(t)
					probe, _ := m.NewProbe(compile(t, m, protocol.Subscription{ID: "a", Condition: text}))
					probe.MarkLimit(isLimit)
					m.Install(1, []*Subscription{probe.Subscription})
					r := newRobot(m, "r0")
					for i := range oracle.X {
						r.atXY(start+float64(i)*0.1, oracle.X[i], oracle.Y[i])
						got += strconv.Itoa(len(r.take()))
					}
					return got
				}
				if got := verdicts(true); got != c.Verdicts {
					t.Errorf("%s from %g, as a limit:\n got %s\nwant %s", text, start, got, c.Verdicts)
				}
				got := verdicts(false)
				for i := range got {
					if mayBeUnknown := i < oracleReach(c.Formula) && got[i] == '0'; got[i] != c.Verdicts[i] && !mayBeUnknown {
						t.Errorf("%s from %g:\n got %s\nwant %s", text, start, got, c.Verdicts)
						break
					}
				}
			}
		}
	}
}

type naiveSample struct {
	ms   int
	x, y float64
}

// naiveValues computes every function from all samples, at time now with bounds a and b in ms.
func naiveValues(all []naiveSample, now, a, b int) map[string]float64 {
	nan, last := math.NaN(), all[len(all)-1]
	v := map[string]float64{"avg": nan, "min": nan, "max": nan, "delta": nan, "moved": nan, "elapsed": nan,
		"historically": 1, "age": float64(now-last.ms) / 1000}
	var window []float64
	sum := 0.0
	for i, s := range all {
		if s.ms >= now-b && !math.IsNaN(s.x) {
			window, sum = append(window, s.x), sum+s.x
		}
		if s.ms <= now-b && !math.IsNaN(s.x) {
			v["delta"], v["moved"] = last.x-s.x, math.Hypot(last.x-s.x, last.y-s.y)
		}
		if s.y > 5 {
			if v["elapsed"] = float64(now-s.ms) / 1000; i == len(all)-1 {
				v["elapsed"] = 0
			}
			if s.ms >= now-b {
				v["count"]++
			}
		}
		if s.ms < now-b || s.ms > now-a {
			continue
		}
		if !(s.x > 0) {
			v["historically"] = 0
		}
		if s.y > 5 {
			v["once"] = 1
			if !slices.ContainsFunc(all[i+1:], func(s naiveSample) bool { return !(s.x > 0) }) {
				v["since"] = 1
			}
		}
	}
	if len(window) > 0 && now-all[0].ms >= b {
		v["avg"], v["min"], v["max"] = sum/float64(len(window)), slices.Min(window), slices.Max(window)
	}
	return v
}

// The run has irregular and repeated times, NaN, infinity and resets. Scans ask for
// values between samples, and the history is sometimes rebuilt as on a standby.
func TestTemporalAgreesWithNaive(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		a := random.IntN(4) * 100
		b := a + random.IntN(6)*random.IntN(6)*100
		bounds := fmt.Sprintf("let a = %d / 1000; let b = %d / 1000; ", a, b)
		selected := map[string]string{
			"avg": "avg_over(position.x, b)", "min": "min_over(position.x, b)", "max": "max_over(position.x, b)",
			"delta": "delta(position.x, b)", "moved": "moved(b)", "count": "count_over(position.y > 5, b)",
			"once": "once(position.y > 5, a, b) ? 1 : 0", "historically": "historically(position.x > 0, a, b) ? 1 : 0",
			"since": "since(position.x > 0, position.y > 5, a, b) ? 1 : 0", "elapsed": "elapsed(position.y > 5)", "age": "age(position)",
		}
		for name, text := range selected { // JSON has no NaN or infinity
			selected[name] = bounds + "let v = " + text + "; v != v ? -999 : max(-888, min(888, v))"
		}
		r := watching(t, protocol.Subscription{Condition: "true", Select: selected})
		var got map[string]float64
		r.config.Emit = func(m *Matched) {
			if err := json.Unmarshal(m.Matches[0].Subscriptions[0].Values, &got); err != nil {
				t.Fatal(err)
			}
		}
		var all []naiveSample
		now := 0
		for step := range 300 {
			now += []int{0, 1, 50, 100, 100, 100, 99, 700}[random.IntN(8)]
			if len(all) > 0 && random.IntN(80) == 0 {
				now, all = all[len(all)-1].ms-1001-random.IntN(3000), nil // more than jitter
			}
			if random.IntN(20) == 0 {
				r.SetHistories(r.Histories())
			}
			if got = nil; len(all) > 0 && random.IntN(3) == 0 {
				r.sees(laser0, float64(now)/1000, 1+float64(step)/100) // an identical scan would be a duplicate
			} else {
				s := naiveSample{now, float64(random.IntN(30)) / 4, float64(random.IntN(8))}
				if n := random.IntN(40); n < 4 {
					s.x = []float64{math.NaN(), math.NaN(), math.NaN(), math.Inf(1)}[n]
				}
				all = append(all, s)
				r.atXY(float64(now)/1000, s.x, s.y)
			}
			r.EmitPostponed() // a scan may wait for a position with its stamp
			wanted := naiveValues(all, now, a, b)
			for name := range selected {
				want := max(-888, min(888, wanted[name]))
				if math.IsNaN(want) {
					want = -999
				}
				if v, ok := got[name]; !ok || v != want {
					t.Fatalf("seed %d, step %d, %s%s at %d ms = %v, want %v; samples %v", seed, step, bounds, name, now, v, want, all)
				}
			}
		}
	}
}
