package condition

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

// typedGrammar is like libraryGrammar. R is a loop's list, and X any value. The first three of each are leaves.
var typedGrammar = map[string][]string{
	"X": {"laser.min", "sort(laser.ranges)", "sum(laser.ranges)", "‹L›", "‹N›", "‹B›", "‹L›", "‹N›", "‹B›", "type(‹N›)", "string(‹L›)", "toJSON(‹L›)", "{a: ‹L›}", "[‹L›, ‹N›]",
		"(let x = ‹L›; [x, sort(x), map(x, ‹E›)])", "groupBy(‹L›, ‹P›)", "[sort(laser.ranges)[0], sort(laser.ranges)]"},
	"N": {"laser.min", "2", "sum(laser.ranges)", "‹L›[‹I›]", "sum(‹L›)", "sum(‹R›, ‹E›)", "mean(‹L›)", "median(‹L›)", "min(‹L›)", "max(‹L›)", "min(‹L›, ‹N›)", "len(‹L›)",
		"count(‹R›, ‹P›)", "(1 / ‹N›)", "first(‹L›)", "find(‹L›, ‹P›)", "findLastIndex(‹L›, ‹P›)", "reduce(‹L›, #acc + #)"},
	"B": {"true", "any(laser.ranges, #index > 2)", "all(1..3, # > 0)", "any(‹R›, ‹P›)", "all(‹R›, ‹P›)", "none(‹R›, ‹P›)", "one(‹R›, ‹P›)", "(‹L› == ‹L›)", "(‹N› in ‹L›)", "(‹N› < 1)",

		"({a: map(laser.ranges, 1.5)} == {a: map(laser.ranges, [1.5][0])})", "any(laser.ranges, ‹N› > #)"},
	"L": {"laser.ranges", "sort(laser.ranges)", "map(laser.ranges, -#)", "map(‹R›, ‹E›)", "map(‹R›, ‹E›)", "filter(‹R›, ‹P›)", "filter(‹R›, ‹P›)", "sort(‹R›)", `sort(‹R›, "desc")`,
		`sort(‹R›, robot)`, "‹L›[‹I›:]", "take(‹L›, 2)", "uniq(‹L›)", "concat(‹L›, ‹L›)", "sortBy(‹L›, ‹E›)"},
	"R": {"laser.ranges", "sonar.ranges", "(0..3)", "laser.ranges", "‹L›", "‹L›", "(1..laser.count - 1)", "(true ? 1..3 : laser.ranges)", "[1, 2.5]", "(1..60)"},
	"I": {"0", "-1", "5"},
	"P": {"# < 1", "#index % 2 == 0", "# > 0.1", "‹E› < ‹E›", "‹E› == ‹E›", "‹E› != ‹E›", "(‹P› && ‹P›)", "(‹P› || ‹P›)", "!(‹P›)", "# in [1, 2]", "# < ‹N›", "‹B›", "position.stall"},
	"E": {"#", "#index", "laser.min", "(-‹E›)", "(‹E› * 0)", "(‹E› + ‹E›)", "(‹E› - 0.5)", "(‹E› * ‹E›)", "(‹E› / ‹E›)", "(‹E› ** 2)", "(5 % #index)", "abs(‹E›)", "round(‹E›)", "sqrt(‹E›)", "atan2(‹E›, 1)",
		"deg(‹E›)", "min(‹E›, 1)", "float(‹E›)", "distance(‹E›, 1)", "laser.ranges[#]", "laser.ranges[#index - 1]", "sonar.ranges[#index]", "‹N›", "(# * 9223372036854775807)"},
}

func drawTyped(random *rand.Rand, kind string, depth int) string {
	forms := typedGrammar[kind]
	if depth == 0 {
		forms = forms[:3]
	}
	return placeholder.ReplaceAllStringFunc(forms[random.IntN(len(forms))], func(inner string) string {
		return drawTyped(random, inner[len("‹"):len("‹")+1], depth-1)
	})
}

func drawRanges(random *rand.Rand) []float64 {
	values := []float64{0.05, 0.5, 1, 2, float64(float32(1.1)), 8, -3, 0, math.Copysign(0, -1), math.NaN(), math.Inf(1), math.Inf(-1), 1e300}
	values = values[:1+random.IntN(len(values))]
	ranges := make([]float64, []int{0, 1, 2, 7, 7, 40}[random.IntN(6)])
	for i := range ranges {
		ranges[i] = values[random.IntN(len(values))]
	}
	return ranges
}

// describeEvaluation returns an expression's JSON, its failure, its steps, and the values of its
// outermost units with their Go types.
func describeEvaluation(p *Program, laser, sonar []float64) (description string, isTyped bool) {
	e := testEnv()
	e.stamp = 1
	e.Laser.Ranges = laser
	e.Laser.Count = len(laser)
	e.Sonar.Ranges = sonar
	encoded, err := p.AppendValue(nil, &Machine{}, e)
	description = fmt.Sprintf("%q, %v", encoded, err)
	if e.machine == nil {
		return description, false
	}
	description += fmt.Sprintf(", %v steps", min(e.machine.steps, e.machine.allowance))
	for _, known := range e.machine.frames[0].known {
		description += fmt.Sprintf(", %#v", boxedValue(known.value))
	}
	for _, shared := range e.machine.shared {
		if _, isFloatList := shared.value.(*floatList); isFloatList {
			isTyped = true
		}
	}
	return description, isTyped
}

func TestTypedLoopsSameAsExpr(t *testing.T) {
	typed := newCompiler(t)
	boxing := newCompiler(t)
	boxing.alwaysBoxes = true
	random := rand.New(rand.NewPCG(1, 2))
	const expressions = 1500
	typedRuns := 0
	for range expressions {
		text := drawTyped(random, "X", 2+random.IntN(4))
		got, problem := typed.Expression(text)
		want, wantProblem := boxing.Expression(text)
		if fmt.Sprint(problem) != fmt.Sprint(wantProblem) {
			t.Fatalf("%s: %v; without typed loops: %v", text, problem, wantProblem)
		}
		if problem != nil {
			continue
		}
		for range 4 {
			laser := drawRanges(random)
			sonar := drawRanges(random)
			gotResult, isTyped := describeEvaluation(got, laser, sonar)
			wantResult, _ := describeEvaluation(want, laser, sonar)
			if gotResult != wantResult {
				t.Fatalf("%s\nlaser %v, sonar %v\n got %.500s\nwant %.500s", text, laser, sonar, gotResult, wantResult)
			}
			if isTyped {
				typedRuns++
			}
		}
	}
	if typedRuns < expressions/2 {
		t.Errorf("only %d evaluations had a typed list", typedRuns)
	}
}

func TestTypedLoopsKeepStepLimit(t *testing.T) {
	boxing := newCompiler(t)
	boxing.alwaysBoxes = true
	const text = "sort(map(1..laser.count * 1000, # / 2))[5]"
	got, _ := newCompiler(t).Expression(text)
	want, _ := boxing.Expression(text)
	for beams, isTooCostly := range map[int]bool{8: false, 9: true} {
		ranges := make([]float64, beams)
		gotResult, _ := describeEvaluation(got, ranges, nil)
		wantResult, _ := describeEvaluation(want, ranges, nil)
		if gotResult != wantResult || strings.Contains(gotResult, "too many steps") != isTooCostly {
			t.Errorf("%d beams: got %s, want %s", beams, gotResult, wantResult)
		}
	}
}

func TestTypedLoopsDoNotBox(t *testing.T) {
	e := testEnv()
	e.Laser.Ranges = make([]float64, 1000)
	for i := range e.Laser.Ranges {
		e.Laser.Ranges[i] = 1 + float64(i%7)/3
	}
	for _, text := range []string{
		"sort(laser.ranges)[5] < 0",
		"mean(filter(laser.ranges, # < laser.max_range)) < 0",
		"min(map(laser.ranges, # * cos(#index * laser.resolution))) < 0",
		"sum(laser.ranges) < 0",
		"any(1..999, abs(laser.ranges[#] - laser.ranges[# - 1]) > 9)",
	} {
		p, problem := newCompiler(t).Condition(text)
		if problem != nil {
			t.Fatal(problem)
		}
		allocations := testing.AllocsPerRun(3, func() {
			if _, err := p.Test(&Machine{}, e, nil); err != nil {
				t.Fatal(err)
			}
		})
		if allocations > 100 {
			t.Errorf("%s: %v allocations", text, allocations)
		}
	}
}
