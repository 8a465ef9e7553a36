package condition

import (
	"math"
	"strings"
	"testing"

	"callboard/subscribe/view"
)

// wallAhead gives the robot a scan of one beam, straight ahead.
func wallAhead(e *Env, distance float64) {
	*e.Laser = view.Laser{Ranges: []float64{distance}, Count: 1, MaxRange: 8}
}

func TestCorridorErrors(t *testing.T) {
	for text, want := range map[string]string{
		`corridor(laser) < 1`:        "expected `corridor(laser, w)`",
		`corridor(sonar, 1) < 1`:     "takes `laser`",
		`corridor(laser, "a") < 1`:   "a width in metres",
		`corridor(laser, 0) < 1`:     "more than 0 m, got 0",
		`corridor(laser, -0.5) < 1`:  "more than 0 m, got -0.5",
		`corridor(laser, 1 - 1) < 1`: "more than 0 m, got 0",
	} {
		if _, err := newCompiler(t).Condition(text); err == nil || !strings.Contains(err.Message, want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestCorridorComputedWidth(t *testing.T) {
	for _, text := range []string{`corridor(laser, position.x) < 3`, `let w = position.x; corridor(laser, w) < 3`} {
		p, problem := newCompiler(t).Expression(text)
		if problem != nil {
			t.Fatal(problem)
		}
		e := testEnv()
		wallAhead(e, 2)
		e.Position.X = 1
		if got, err := p.AppendValue(nil, &Machine{}, e); err != nil || string(got) != "true" {
			t.Errorf("%s = %s, %v", text, got, err)
		}
		for _, e.Position.X = range []float64{-1, 0, math.Inf(1), math.NaN()} {
			if _, err := p.AppendValue(nil, &Machine{}, e); err == nil || !strings.Contains(err.Error(), "more than 0 m") {
				t.Errorf("%s with a width of %g: %v", text, e.Position.X, err)
			}
		}
	}
}
