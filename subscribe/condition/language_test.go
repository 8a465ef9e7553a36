package condition

import (
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"callboard/internal/testing/systemtest"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/builtin"
)

// mayDiffer matches the texts for which the table of differences lists another value than expr's.
var mayDiffer = regexp.MustCompile(`#index|num_sats|custom|\?\.|keys|values|Pairs|(?s)(mean|median|min|max|sort)\s*\(.*(filter|\[\s*\]|/|sqrt|log|inf)|\(.*(reduce|sortBy)\s*\(.*,.*,.*#`)

// hasUntypedLiteral matches nil and bytes, whose types conditions check only at run time.
var hasUntypedLiteral = regexp.MustCompile(`\bnil\b|\b[bB]['"]`)

func isListedFailure(err error) bool {
	return errors.Is(err, errTooManySteps) || err != nil && regexp.MustCompile("got an empty list|wholly beyond|dropped as too near").MatchString(err.Error())
}

// valueText returns the JSON of an expression, or its error.
func valueText(t *testing.T, text string, e *Env) string {
	t.Helper()
	p, problem := newCompiler(t).Expression(text)
	if problem != nil {
		return "refused: " + problem.Message
	}
	value, err := p.AppendValue(nil, &Machine{}, e)
	if err != nil {
		return "failed: " + err.Error()
	}
	return string(value)
}

func TestConditionsOnScans(t *testing.T) {
	e := testEnv()
	e.Laser.Ranges = []float64{0.5, 0.6, 3, 0.7, 0.75, 0.1, 0.2, 8}
	e.Laser.Count = 8
	e.Prev.Laser.Ranges = []float64{0.5, 0.6, 0.7, 0.7, 0.75, 0.1, 0.2, 8}
	e.Sonar.Ranges = []float64{3, 3, 0.1, 3, 3, 3, 3, 0.8}
	e.Sonar.Nearest = 4
	e.GPS.Satellites = 7
	for _, text := range []string{
		`any(1..laser.count-1, abs(laser.ranges[#] - laser.ranges[#-1]) > 1.5)`,
		`any(map(laser.ranges, abs(# - prev.laser.ranges[#index])), # > 2)`,
		`sort(laser.ranges)[5] < 0.8 && sort(laser.ranges)[6] == 3`,
		`min(concat(sonar.ranges[:2], sonar.ranges[7:])) < 0.9 && sonar.nearest in 3..5`,
		`reduce(laser.ranges, #acc + #, 0) > first(laser.ranges)`,
		`(gps.num_sats + 1) % 2 == 0 && laser.ranges[gps.num_sats] == 8`,
		`let n = gps.num_sats; n % 2 == 1`,
		`log(exp(2)) == 2`,
		`any(sonar.ranges[8:], # < 1) || laser.min < 1`,
		`!(mean(laser.ranges[:0]) > 1 && laser.min > 1)`,
		`let r = laser.ranges; 1 + findLastIndex(r, # < 1) == 7 && [2, findLast(r, # < 1)] == [2, 0.2] && findLast(r, false) == nil`,
		`count(laser.ranges, # > mean(laser.ranges)) == 2`,
		`any(laser.ranges, #index == 2 && # == 3)`,
		`any(0..laser.count-3, max(laser.ranges[#:#+3]) < 0.8)`,
		`all(0..3, sector(laser, # * 10, # * 10 + 10) > 0)`,
		`laser.ranges[min(9, laser.count - 1)] == 8`,
		`(find(laser.ranges, # > 9) ?? 1) == 1 && find(laser.ranges, # > 9) != 3 && !(first([true][:0]) == true)`,
		`laser?.ranges?.[0] == 0.5 && (laser.min ?? 9) == 0.5`,
		`3 in 1..1000000000000 && !(2.5 in 1..3)`,
		`let name = robot + "x"; name matches "^" + robot`,
		`min([0/0, 2, 1]) == 1 && sort([2, 0/0, 1], "desc")[:2] == [2, 1]`,
	} {
		for _, text := range []string{text, "let unused = 0; " + text} {
			p, problem := newCompiler(t).Condition(text)
			if problem != nil {
				t.Errorf("%s: %v", text, problem)
			} else if holds, err := p.Test(&Machine{}, e, nil); !holds {
				t.Errorf("%s is false: %v", text, err)
			}
		}
	}
}

func TestEmptyListsAndFailures(t *testing.T) {
	const none = "filter(laser.ranges, # > 9)"
	infinity := string(view.AppendFloat(nil, math.Inf(1)))
	nan := string(view.AppendFloat(nil, math.NaN()))
	e := testEnv()
	e.Sonar.Ranges = nil
	for text, want := range map[string]string{
		"mean(" + none + ")":                           nan,
		"median(" + none + ")":                         nan,
		"min(" + none + ")":                            infinity,
		"-max(map(sort(" + none + ")[:3], # * 2))":     infinity,
		"let v = " + none + "; min(filter(v, true))":   infinity,
		"min(filter(sonar.ranges, # > 9))":             "failed: `min` got an empty list; test its `len` first",
		"mean(sonar.ranges)":                           "failed: `mean` got an empty list; test its `len` first",
		"max(filter([0/0], # < 9))":                    "failed: `max` got an empty list; test its `len` first",
		"any(laser.ranges[4:], # < 1)":                 "failed: the slice from 4 is wholly beyond its list of 4 elements",
		"min(filter(laser.ranges[9:12], true))":        "failed: the slice from 9 is wholly beyond its list of 4 elements",
		"laser.ranges[-9:-4]":                          "failed: the slice from -9 is wholly beyond its list of 4 elements",
		"any(sonar.ranges[8:], true) || laser.min > 1": "failed: the slice from 8 is wholly beyond its list of 0 elements",
		"any(sonar.ranges[8:], true) && laser.min > 1": "false",
		"laser.ranges[9:-1]":                           "failed: the slice from 9 is wholly beyond its list of 4 elements",
		"laser.ranges[:-4]":                            "failed: the slice from 0 is wholly beyond its list of 4 elements",
		"min(" + none + "[:-1])":                       infinity,
		"min(mean(" + none + "), 2)":                   "2",
		"max(sqrt(-laser.max), 2, sqrt(-laser.max))":   "2",
		"min([0/0], [3, 2])":                           "2",
		"min([5, [0/0, 2]])":                           "2",
		"min(0/0, [0/0])":                              nan,
		"laser.ranges[3:-3]":                           "[]",
		"min(" + none + ", " + none + ")":              infinity,
		"mean(" + none + ", " + none + ")":             nan,
		"median([" + none + "])":                       nan,
		"min(" + none + ", 3)":                         "3",
		"min([0/0, 1], [2])":                           "1",
		"min(sonar.ranges, 3)":                         "failed: `min` got an empty list; test its `len` first",
		"mean([sonar.ranges])":                         "failed: `mean` got an empty list; test its `len` first",
		"min(concat(" + none + ", sonar.ranges))":      "failed: `min` got an empty list; test its `len` first",
		`keys({"a b": 1, "a": 2})`:                     `["a","a b"]`,
		"1 in {a: 1}":                                  "failed: a key has the type int; expected a string",
		"1 / (sum(" + none + ") * -2)":                 infinity,
		"1 / -sum(" + none + ")":                       infinity,
		"take(laser.ranges, -1)":                       "failed: `take` got -1; expected 0 elements or more",
		"map([10], reduce([1, 2], #acc + #, #))":       "[13]",
		"laser.ranges[3:99]":                           "[1]",
		"find(laser.ranges, # > 9) < 1":                "failed: " + errNil.Error(),
		"laser.ranges[findIndex(laser.ranges, false)]": "failed: " + errNil.Error(),
		"first(sonar.ranges)":                          "null",
		`fromJSON("[1")`:                               "failed: `fromJSON` failed: unexpected end of JSON input",
		`fromJSON('"a"') * 2`:                          "failed: invalid operation: string * int",
		`upper(fromJSON("1"))`:                         "failed: a value has the type float; expected string",
		`any(fromJSON("1"), true)`:                     "failed: a value has the type float; expected a list",
		`laser.ranges[fromJSON("1.5")]`:                "failed: a value is 1.5; expected an integer",
		`robot matches robot + "("`:                    "failed: `matches` failed: invalid regular expression: missing closing )",
		"reduce(sonar.ranges, #acc + #)":               "failed: reduce of empty array with no initial value",
		`{b: [1, {c: robot}], a: nil}`:                 `{"a":null,"b":[1,{"c":"r1"}]}`,
		"laser.min in 0.5..1":                          "refused: `..` takes two integers; left is a floating-point number, right is an integer. For an interval, write `0.5 <= x <= 1.5`",
		"position.pos.px":                              "refused: `position` has no `pos`: did you mean `position.x`?",
		"prev.position2d.vel.pa":                       "refused: `prev` has no `position2d`: did you mean `prev.position.vyaw`?",
		"laser.ranges[laser.count/2]":                  "8",
		"laser.ranges[laser.bearing]":                  "refused: a list index must be an integer, got a floating-point number: convert it with `int(…)`",
		"power.valid & 8 != 0":                         "refused: write `&&` instead of `&`; for bits, use `bitand` and `bitor`",
		`robot matches "(?i)[b-𞤀b-𞤀b-𞤀b-𞤀]"`:           "refused: the pattern has too many large character classes",
		"position.pa":                                  "refused: `position` has no `pa`: did you mean `yaw`?",
		"laser.ranges_count":                           "refused: `laser` has no `ranges_count`: did you mean `count`?",
	} {
		if got := valueText(t, text, e); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestNumberInABranchIsNoTruth(t *testing.T) {
	const choice = `(false ? fromJSON("true") : last(laser.ranges))`
	for _, text := range []string{choice, "!" + choice, `any(laser.ranges, false ? fromJSON("true") : avg_over(time, 1))`} {
		p, problem := newCompiler(t).Condition(text)
		if problem != nil {
			t.Fatal(problem)
		}
		e := testEnv()
		e.History = fixedHistory{1}
		if holds, err := p.Test(&Machine{}, e, nil); holds || err == nil {
			t.Errorf("%s = %v, %v; want a failure", text, holds, err)
		}
	}
}

func TestPlayerNamesSuggestFieldsThatExist(t *testing.T) {
	for kind, names := range playerFields {
		for name, field := range names {
			if i := findInterface(kind); i.attribute(field) == nil || i.attribute(name) != nil {
				t.Errorf("%s.%s suggests %s", kind, name, field)
			}
		}
	}
}

func TestRangeOfWholeNumbersWarns(t *testing.T) {
	for text, warns := range map[string]bool{
		"laser.min in 1..2": true, "any(laser.ranges, # in 1..2)": true, "custom.heat not in 20..30": true, "sector(laser, 0, 9) in 1..2": true,
		"sonar.nearest in 3..5": false, "round(laser.min) in 1..2": false, "any(fiducial.ids, # in 1..2)": false, "gps.num_sats in 4..9": false,
	} {
		p, problem := newCompiler(t).Condition(text)
		if problem != nil {
			t.Fatal(problem)
		}
		if got := strings.Contains(fmt.Sprint(p.Warnings()), "only for whole numbers"); got != warns {
			t.Errorf("%s: %v", text, p.Warnings())
		}
	}
}

func TestComparingASearchWithMinusOneWarns(t *testing.T) {
	p, _ := newCompiler(t).Condition("findIndex(laser.ranges, # < 0.1) != -1")
	if !strings.Contains(fmt.Sprint(p.Warnings()), "gives nil") {
		t.Error(p.Warnings())
	}
}

func TestEveryFunctionIsComplete(t *testing.T) {
	for _, f := range functionTable() {
		_, isBuiltin := builtin.Index[f.Name]
		if f.reads == nil || f.check == nil || f.run.call == nil && !f.run.isLookup && !isBuiltin {
			t.Errorf("%s lacks its inputs, check or implementation", f.Name)
		}
	}
	for _, name := range builtin.Names {
		if (findFunction(name) == nil) == (refused[name] == "") {
			t.Errorf("expr's %s must be either available or refused", name)
		}
	}
}

// definitionNames are the variables that the examples of expr's language definition assume.
const definitionNames = `
let user = {Name: "Ann Lee"}; let author = {User: nil}; let array = [1, 2, 3, 4, 5];
let tweets = [{Size: 300, Content: "a"}]; let users = [{Name: "Jo", Age: 30}, {Name: "Al", Age: 9}];
let posts = [{Author: "a", Comments: [{Author: "a"}]}]; let participants = [{Winner: true}]; let accounts = [{Balance: 2}];
`

// Each example gives expr's value, or uses something in the table of differences.
func TestLanguageDefinition(t *testing.T) {
	systemtest.DisableCache()
	directory, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/expr-lang/expr").Output()
	if err != nil {
		t.Fatal(err)
	}
	definition, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(directory)), "docs", "language-definition.md"))
	if err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	writeDifferences(&table)
	listed := regexp.MustCompile(`\b(now|date|duration|timezone|log2|merge|keys|values|toPairs|fromPairs)\(|\$env`)
	compared := 0
	for _, block := range regexp.MustCompile("(?s)```expr\n(.*?)```").FindAllStringSubmatch(string(definition), -1) {
		examples := strings.Split(strings.TrimSpace(block[1]), "\n")
		if strings.Contains(block[1], "let ") || strings.Contains(block[1], "`") {
			examples = []string{block[1]}
		}
		for _, example := range examples {
			if name := strings.TrimSuffix(listed.FindString(example), "("); name != "" || strings.HasPrefix(example, "//") {
				if !strings.Contains(table.String(), name) {
					t.Errorf("the table of differences lacks %s", name)
				}
				continue
			}
			want, err := expr.Eval(definitionNames+example, nil)
			if err != nil {
				t.Errorf("%s: plain expr: %v", example, err)
			} else if got := valueText(t, definitionNames+example, testEnv()); got != string(appendAny(nil, want)) {
				t.Errorf("%s = %s; plain expr: %v", example, got, want)
			}
			compared++
		}
	}
	if compared < 80 {
		t.Errorf("only %d examples were compared", compared)
	}
}

// expensive are accepted conditions that try to take much time or memory.
var expensive = []string{
	`len(1..1000000000000) > 0`,
	`len(-9000000000000000000..9000000000000000000) > 0`,
	`count(1..9000, let i = #; count(1..9000, # < i) > 0) > 0`,
	`repeat(repeat("x", 1000000), 1000000) == ""`,
	`reduce(1..60, #acc + #acc, "x") == ""`,
	`let a = reduce(1..60, [#acc, #acc], 1); a == a`,
	`len(flatten(reduce(1..60, [#acc, #acc], [1]))) > 0`,
	`toJSON(reduce(1..9000, ({a: #acc}), 1)) == ""`,
	`string(reduce(1..60, ({a: #acc, b: #acc}), 1)) == ""`,
	`len(reduce(1..60, concat(#acc, #acc), [1])) > 0`,
	`len(uniq(1..9000)) > 0`,
	`let s = repeat("a", 9000); replace(s, "", s) == ""`,
	`let s = repeat("a", 9000); join(split(s, ""), s) == ""`,
	`let s = repeat("é", 9000); trim(s, s) == ""`,
	`let s = repeat("a", 50000); any(1..9000, s matches "(a|b){90}c" + string(#))`,
	`let s = repeat("a", 50000); any(1..9000, s contains string(#))`,
	`let r = 1..9000; any(r, -# in r)`,
	`let r = 1..9000; any(r, len(sort(r)) == -#)`,
	`let s = repeat("a", 50000); len(groupBy(1..5000, s)) == 0`,
	`let a = +reduce(1..20, [#acc, #acc], 1); a == a`,
	`let a = false || reduce(1..20, [#acc, #acc], 1); a == a`,
	`let s = +get([repeat("a", 20000), 1], 0); any(1..100, s + s == 1)`,
	`"" matches "(?i)[b-\\x{1e000}]" + robot`,
	`"" matches "[" + repeat("\\pL", 60) + "]"`,
	`let empty = []; count(1..14000, first(empty) == 1) > 0`,
}

func TestExpensiveConditionsFail(t *testing.T) {
	for _, text := range expensive {
		p, problem := newCompiler(t).Condition(text)
		if problem != nil {
			t.Errorf("%s: %v", text, problem)
		} else if _, err := p.Test(&Machine{}, testEnv(), nil); !errors.Is(err, errTooManySteps) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if got := valueText(t, `reduce(1..60, [#acc, #acc], 1)`, testEnv()); got != "failed: "+errTooManySteps.Error() {
		t.Errorf("a result of 2^60 elements: %.80s", got)
	}
}

func TestLongScansRaiseTheAllowance(t *testing.T) {
	e := testEnv()
	e.Laser.Ranges = make([]float64, 100_000)
	if got := valueText(t, `len(filter(laser.ranges, # * 2 + 1 < 3))`, e); got != "100000" {
		t.Error(got)
	}
}

// No accepted condition exceeds the stated steps, or 100 bytes for each.
func FuzzLimits(f *testing.F) {
	for _, text := range expensive {
		f.Add(text)
	}
	c := newCompiler(f)
	f.Fuzz(func(t *testing.T, text string) {
		p, problem := c.Expression(text)
		if problem != nil {
			return
		}
		e := testEnv()
		allowed := baseSteps + stepsPerInput*p.meteredInputs().size(e)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := p.AppendValue(nil, &Machine{}, e)
		runtime.ReadMemStats(&after)
		if made := after.TotalAlloc - before.TotalAlloc; made > uint64(100*allowed) {
			t.Errorf("%s made %d bytes for at most %d steps", text, made, allowed)
		}
		if isFuzzing() {
			checkTime(t, c, text, allowed)
		}
		if err == nil && e.machine != nil && e.machine.steps > float64(allowed) {
			t.Errorf("%s took %g steps of %d", text, e.machine.steps, allowed)
		}
	})
}

func isFuzzing() bool { return flag.Lookup("test.fuzzworker").Value.String() == "true" }

// checkTime allows 5 times the stated 100 ns for a step, and 50 ms for compiling. It takes the least
// of several runs. An ordinary test run does not call it, because the machine may be busy.
func checkTime(t *testing.T, c *Compiler, text string, steps int) {
	limit := 50*time.Millisecond + time.Duration(steps)*500*time.Nanosecond
	for range 10 {
		began := time.Now()
		p, _ := c.Expression(text)
		_, _ = p.AppendValue(nil, &Machine{}, testEnv())
		if time.Since(began) < limit {
			return
		}
	}
	t.Errorf("%s takes over %v", text, limit)
}

// BenchmarkExpensive measures the time until each fails.
func BenchmarkExpensive(b *testing.B) {
	within := []string{`count(1..16000, abs(#) * 2 < 0) > 0`, `len(sort(reverse(1..5000))) == 0`, `len(uniq(1..440)) == 0`, `toJSON(1..9000) == ""`}
	for i, text := range append(within, expensive...) {
		p, _ := newCompiler(b).Condition(text)
		e := testEnv()
		b.Run(fmt.Sprint(i), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				_, _ = p.Test(&Machine{}, e, nil)
			}
		})
	}
}

func TestEqualSubexpressionsAreComputedOnce(t *testing.T) {
	c := newCompiler(t)
	e := testEnv()
	e.stamp = 1
	holds := func(text string) bool {
		p, problem := c.Condition(text)
		if problem != nil {
			t.Fatal(problem)
		}
		truth, _ := p.Test(&Machine{}, e, nil)
		return truth
	}
	const near = "mean(filter(laser.ranges, # < 1.5))"
	if !holds(near + " == 0.75") {
		t.Fatal("the first value is wrong")
	}
	e.Laser.Ranges[0] = 0 // only a new computation sees this
	if !holds("let k = 2; k * "+near+" == 1.5") || !holds("mean(filter(laser.ranges, # < 1.6)) == 0.5") {
		t.Error("exactly the equal subexpression must keep its value")
	}
	e.stamp++
	if !holds(near + " == 0.5") {
		t.Error("the next reading has the old value")
	}
	p, _ := c.Condition(near + " < 0.3")
	if plan := p.Plan("", false); len(plan.Accesses) != 1 || plan.Exact || !plan.Accesses[0].NaN {
		t.Errorf("the index must find the comparison, and also its failure: %+v", plan)
	}
}
