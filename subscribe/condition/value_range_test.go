package condition

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"unicode"

	"callboard/subscribe/internal/temporal"
)

// incompleteHistory has windows that all lack samples.
type incompleteHistory struct {
	fixedHistory
	bounds []temporal.Bounds
}

func (h incompleteHistory) Gap(operator int, _ *Env, _ bool) (temporal.Bounds, bool) {
	return h.bounds[operator], true
}

func compileTerm(t *testing.T, text string) *Program {
	t.Helper()
	c, _ := New(Config{})
	terms, problem := c.terms(text, part{})
	if problem != nil {
		t.Fatalf("%s: %v", text, problem)
	}
	return terms.nodes[0].program
}

// formulasWithRanges returns a term for each operation that passes ranges on.
func formulasWithRanges() (all []string) {
	const (
		x = "max_over(time, 1)"
		y = "min_over(time, 1)"
	)
	numbers := []string{x + " ** 2", x + " ** 3", fmt.Sprintf("max([%s, %s])", x, y), fmt.Sprintf("min([%s, %s, 1])", x, y), "-" + x, "+" + x, fmt.Sprintf("%s > 0 ? %s : 1", x, y)}
	for name := range unaryRanges {
		if unicode.IsLetter(rune(name[0])) && name != "not" {
			numbers = append(numbers, fmt.Sprintf("%s(%s)", name, x))
		}
	}
	for name := range binaryRanges {
		switch {
		case flipped[name] != "":
			all = append(all, fmt.Sprintf("%s %s %s", x, name, y))
		case slices.Contains([]string{"&&", "and", "||", "or"}, name):
			all = append(all, fmt.Sprintf("(!(%s > 0) %s not (%s < 1)) == true", x, name, y))
		case unicode.IsLetter(rune(name[0])):
			numbers = append(numbers, fmt.Sprintf("%s(%s, %s)", name, x, y))
		default:
			numbers = append(numbers, fmt.Sprintf("%s %s %s", x, name, y))
		}
	}
	for _, number := range numbers {
		all = append(all, "("+number+") > 0.7", "("+number+") >= 0", "("+number+") < -1.2")
	}
	return all
}

func TestKnownTermHasOneResultOverItsRanges(t *testing.T) {
	grid := []float64{math.Inf(-1), -2.5, -0.5, 0, 0.5, 2, math.Inf(1)}
	var ranges [][]float64 // each begins with the present value
	for i := range grid {
		for j := i; j < len(grid); j++ {
			ranges = append(ranges, grid[i:j+1])
		}
	}
	ranges = append(ranges, []float64{math.NaN(), 2, math.Inf(1)})
	boundsOf := func(values []float64) temporal.Bounds {
		return temporal.Bounds{Low: values[min(1, len(values)-1)], High: values[len(values)-1]}
	}
	for _, text := range formulasWithRanges() {
		p := compileTerm(t, text)
		e := &Env{}
		known := 0
		for _, xs := range ranges {
			for _, ys := range ranges {
				e.History = incompleteHistory{fixedHistory{xs[0], ys[0]}, []temporal.Bounds{boundsOf(xs), boundsOf(ys)}}
				holds, err := p.Test(nil, e, nil)
				if err != nil || p.dependsOnGap(e, holds) {
					continue
				}
				known++
				expectResultEverywhere(t, p, xs, ys, holds)
			}
		}
		if known == 0 {
			t.Errorf("%s is never known", text)
		}
	}
}

func expectResultEverywhere(t *testing.T, p *Program, xs, ys []float64, want bool) {
	t.Helper()
	values := make(fixedHistory, 2)
	e := &Env{History: values}
	for _, values[0] = range xs {
		for _, values[1] = range ys {
			if got, err := p.Test(nil, e, nil); err == nil && got != want {
				t.Fatalf("%s counts as %t over %v and %v, but is %t at %v", p.Text(), want, xs, ys, got, values)
			}
		}
	}
}

func TestNestedLocalsTakeOneStepEach(t *testing.T) {
	const levels = 40
	text := "let v0 = max_over(time, 1);"
	for i := range levels {
		text += fmt.Sprintf("let v%d = v%d + v%[2]d;", i+1, i)
	}
	p := compileTerm(t, fmt.Sprintf("%s v%d > 1", text, levels))
	e := &Env{History: incompleteHistory{fixedHistory{1}, []temporal.Bounds{temporal.BoundsOf(&temporal.Window{Function: temporal.Max})}}}
	if got := p.resultOverRanges(e); got != isTrue || len(e.ranges) > 2*levels {
		t.Errorf("got %v in %d steps, want true in at most %d", got, len(e.ranges), 2*levels)
	}
}

// Ten samples decide a comparison of their count, wherever it stands. Two do not.
func TestDecidedPartStopsMissingSamples(t *testing.T) {
	const count = "count_over(time > 0, 20)"
	for _, text := range []string{
		count + ` >= {"": 3, "r1": 5}[robot]`,
		"0.4 > [0.5, 0.3][" + count + " >= 3 ? 1 : 0]",
		"any([0.7, 2], # < (" + count + " >= 3 ? 1 : 0.5))",
		"let n = " + count + "; any([0.7, 2], # < (n >= 3 ? 1 : 0.5))",
		"let many = " + count + " >= 3; sin(many ? 1 : 0) > 0.5",
		"(" + count + " not in 0..2) == true",
		"max([" + count + ", 1]) > 3",
	} {
		p := compileTerm(t, text)
		for samples, want := range map[float64]truth{10: isTrue, 2: unknown} {
			e := &Env{History: incompleteHistory{fixedHistory{samples}, []temporal.Bounds{temporal.BoundsOf(&temporal.Window{Function: temporal.Count})}}}
			if got := p.resultOverRanges(e); got != want {
				t.Errorf("%s with %v samples: got %v, want %v", text, samples, got, want)
			}
		}
	}
}

func TestUndecidedUseKeepsAnOperationOpen(t *testing.T) {
	for _, text := range []string{
		"let n = count_over(time > 0, 20); any([n % 2, n >= 3 ? 5 : 0], # == 0)",
		"any([10], count_over(time > 0, 20) <= #)",
		"any([10], let n = count_over(time > 0, 20); n <= #)",
	} {
		e := &Env{History: incompleteHistory{fixedHistory{10}, []temporal.Bounds{temporal.BoundsOf(&temporal.Window{Function: temporal.Count})}}}
		if got := compileTerm(t, text).resultOverRanges(e); got != unknown {
			t.Errorf("%s: got %v, want unknown", text, got)
		}
	}
}
