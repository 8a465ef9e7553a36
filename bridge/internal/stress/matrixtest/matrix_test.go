package matrixtest

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"log/slog"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/benchtest"
	"callboard/internal/testing/soaktest"
	"callboard/internal/testing/systemtest"
)

// sampleOneIn is the share of the cells that run under -short.
const sampleOneIn = 70

// alwaysSampled has a cell for each kind of memory that an interruption could lose.
var alwaysSampled = []string{
	"one/door/active/zeroed",
	"one/door/ending/reset-odometry",
	"one/driver-error/exited/crash",
	"one/for/imminent/clock-back",
	"one/hysteresis/between/reconnect",
	"one/lane/active/clock-forward",
	"one/lane/active/restart",
	"one/obstacle/clear/scanner-removed",
	"one/obstacle/hung/rename",
	"one/obstacle/late/crash",
	"one/rest/ending/reconnect",
	"pair/emergency/imminent/broker-stalled",
	"pair/lane/owner/new-standby",
	"pair/stop-all/imminent/broker-stalled",
	"pair/wall/hung/new-standby",
}

func TestMain(m *testing.M) {
	benchtest.ServeIfAsked(bridge.Config{Logger: slog.New(slog.NewTextHandler(os.Stderr, nil))})
	os.Exit(m.Run())
}

// isInMatrix leaves out cells that mostly repeat one with a single broker, unless
// CALLBOARD_MATRIX_ALL is set. The random cells draw them too.
func (c cell) isInMatrix() bool {
	s := c.situation
	if c.topology == one || slices.Contains(alwaysSampled, c.String()) || os.Getenv("CALLBOARD_MATRIX_ALL") != "" {
		return true
	}
	isBasic := s.name == "clear" || strings.HasPrefix(s.name, "active")
	if c.topology == witness {
		return isBasic && !s.usesGateway && (s.recipe == "obstacle" || s.recipe == "lane")
	}
	meetsEveryInterruption := strings.HasPrefix(s.name, "active") && slices.Contains([]string{"obstacle", "emergency", "lane", "wall", "driver-error"}, s.recipe)
	in := c.steps[0]
	if s.String() == "obstacle/clear" || s.String() == "lane/owner" {
		return true
	}
	if c.topology == pair {
		return meetsEveryInterruption || in.name == "crash" || in.name == "new-standby"
	}
	ruleCrossesLink := len(s.routes) > 1 || s.publishes != nil
	endsLink := slices.Contains([]string{"restart", "crash", "peer-crash", "cut-link"}, in.name)
	return meetsEveryInterruption || ruleCrossesLink && endsLink
}

// isInSample depends only on the name, so new cells do not displace others.
func (c cell) isInSample() bool {
	return slices.Contains(alwaysSampled, c.String()) || crc32.ChecksumIEEE([]byte(c.String()))%sampleOneIn == 0
}

func TestMatrix(t *testing.T) {
	t.Parallel()
	for _, top := range simulated {
		for _, s := range situations {
			for _, c := range cellsOf(top, s) {
				if c.isInMatrix() && (c.isInSample() || !systemtest.IsShort(t)) {
					t.Run(c.String(), c.check)
				}
			}
		}
	}
}

// drawCell returns a cell with two or three different interruptions.
func drawCell(seed uint64) cell {
	random := rand.New(rand.NewPCG(seed, 0))
	// Short times are the likeliest to find a broker that has not recovered yet.
	upTo := func(seconds float64) float64 { return seconds * math.Pow(random.Float64(), 2) }
	c := cell{topology: simulated[random.IntN(len(simulated))], situation: situations[random.IntN(len(situations))]}
	choices := cellsOf(c.topology, c.situation)
	for _, i := range random.Perm(len(choices))[:2+random.IntN(2)] {
		c.steps = append(c.steps, step{choices[i].steps[0].interruption, upTo(3), period + upTo(5)})
	}
	return c
}

// TestRandomCells draws cells for the duration CALLBOARD_MATRIX_FOR, and at least one.
func TestRandomCells(t *testing.T) {
	budget, err := time.ParseDuration(cmp.Or(os.Getenv("CALLBOARD_MATRIX_FOR"), "0s"))
	if err != nil {
		t.Fatalf("CALLBOARD_MATRIX_FOR: %v", err)
	}
	began := time.Now()
	first := soaktest.FirstSeed(t)
	seed := first
	for ; seed == first || time.Since(began) < budget; seed++ {
		c := drawCell(seed)
		if t.Run(fmt.Sprint(seed), c.check) {
			continue
		}
		t.Logf("seed %d: %s; repeat with: CALLBOARD_SOAK_FROM=%[1]d go test ./bridge/internal/stress/matrixtest -run TestRandomCells", seed, c)
		for _, s := range c.steps {
			t.Logf("  %s after %.3f s, with an outage of %.3f s", s.name, s.pause, s.outage)
		}
	}
	t.Logf("%d cells", seed-first)
}

// The stall hides part of the step, which the odometry then shows little by little.
func TestStallJustAfterAStepForward(t *testing.T) {
	named := func(name string) interruption {
		return interruptions[slices.IndexFunc(interruptions, func(in interruption) bool { return in.name == name })]
	}
	c := cell{topology: pair}
	c.situation, _ = findSituation("hysteresis/late")
	c.steps = []step{{named("clock-forward"), 2.803, 0.999}, {named("broker-stalled"), 0.032, 4.783}}
	c.check(t)
}

// The new side must not wait for other brokers to report a robot of its own.
func TestTakeoverJustAfterARobotLeft(t *testing.T) {
	for _, names := range [][]string{{"reconnect", "crash"}, {"rename", "switch"}} {
		c := cell{topology: witness}
		c.situation, _ = findSituation("slow-near-robots/published-clear")
		for _, name := range names {
			i := slices.IndexFunc(interruptions, func(in interruption) bool { return in.name == name })
			c.steps = append(c.steps, step{interruptions[i], 0.008, 0.12})
		}
		t.Run(c.String(), c.check)
	}
}
