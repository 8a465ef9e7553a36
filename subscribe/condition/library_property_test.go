package condition

import (
	"regexp"
	"slices"
	"testing"

	"callboard/subscribe/protocol"

	"github.com/expr-lang/expr"
	"pgregory.net/rapid"
)

// libraryGrammar writes expressions by their type: N number, I integer, B boolean, S string, L list of
// numbers, T list of strings, M map. P is a predicate and E an expression of an
// element. The first three of each are leaves. Plain expr cannot judge findLast; see lowering.loop.
var libraryGrammar = map[string][]string{
	"N": {"laser.min", "2.5", "position.x", "‹I›", "(‹N› + ‹N›)", "(‹N› * ‹I›)", "(‹N› - ‹N›)", "abs(‹N›)", "exp(‹N›)", "round(‹N›)", "min(‹N›, ‹N›)", "sum(‹L›)", "sum(‹L›, ‹E›)",
		"max(concat([1], ‹L›))", "mean(concat([1], ‹L›))", "median(concat([1], ‹L›))", "‹L›[‹I›]", "first(‹L›)", "last(‹L›)", "(get(‹L›, ‹I›) ?? ‹N›)", "(find(‹L›, ‹P›) ?? 0.5)",
		"reduce(‹L›, #acc + ‹E›, 0)", "reduce(‹L›, #acc - #)", "(‹B› ? ‹N› : ‹N›)", "float(string(‹N›))", "‹M›.a", "(‹M›?.b ?? 1)", "fromJSON(toJSON(‹N›))"},
	"I": {"1", "laser.count", "-2", "len(‹L›)", "len(‹S›)", "len(‹M›)", "count(‹L›, ‹P›)", "(‹I› % ‹I›)", "(‹I› - ‹I›)", "findIndex(‹L›, ‹P›)",
		"bitand(‹I›, ‹I›)", "bitxor(‹I›, ‹I›)", "bitnot(‹I›)", "bitshr(‹I›, ‹I›)", "indexOf(‹S›, ‹S›)", "max(‹I›, ‹I›)", "len(groupBy(‹L›, ‹P›))", "count([‹B›, ‹B›])"},
	"B": {"true", "position.stall", "false", "(‹N› < ‹N›)", "(‹N› == ‹N›)", "(‹N› != 1)", "(‹I› >= 1)", "(‹S› < ‹S›)", "(‹L› == ‹L›)", "(‹B› && ‹B›)", "(‹B› || ‹B›)", "!‹B›", "(‹N› in ‹L›)",
		"(‹I› in 0..‹I›)", "(‹I› in 1..3)", "(‹S› in ‹T›)", "(‹S› in ‹M›)", "any(‹L›, ‹P›)", "all(‹L›, ‹P›)", "one(‹L›, ‹P›)", "none(‹T›, # contains ‹S›)", "(‹S› matches ‹S›)",
		"hasSuffix(‹S›, ‹S›)", "(first(‹L›) == nil)"},
	"S": {"robot", `"a,b"`, `""`, "(‹S› + ‹S›)", "upper(‹S›)", "trim(‹S›, ‹S›)", "trimPrefix(‹S›, ‹S›)", "replace(‹S›, ‹S›, ‹S›)", "repeat(‹S›, ‹I›)", "join(‹T›, ‹S›)", "string(‹I›)",
		"type(‹N›)", "fromBase64(toBase64(‹S›))", "‹S›[‹I›:]", "‹T›[0]"},
	"L": {"laser.ranges", "sonar.ranges", "[3, 1.5, 3]", "(1..‹I›)", "filter(‹L›, ‹P›)", "map(‹L›, ‹E› + #index)", "sort(‹L›)", `sortBy(‹L›, ‹E›, "desc")`, "reverse(‹L›)", "uniq(‹L›)",
		"concat(‹L›, ‹L›)", "flatten([‹L›, [‹N›]])", "take(‹L›, ‹I›)", "‹L›[‹I›:‹I›]", "‹L›[:‹I›]", "[‹N›, ‹N›]"},
	"T": {"rfid.tags", `["b", "a"]`, `["r1"]`, "split(‹S›, ‹S›)", `splitAfter(‹S›, ",", ‹I›)`, "map(‹L›, string(#))", "sort(‹T›)"},
	"M": {"{a: 1}", "{a: 2.5, b: 0}", "{a: laser.min}", "{a: ‹N›, r1: ‹L›}"},
	"P": {"# < 1", "# >= 2", "true", "# < ‹N›", "‹E› > 1", "# in ‹L›", "# > 1 && ‹B›"},
	"E": {"#", "-#", "1", "# * ‹N›", "abs(# - ‹N›)"},
}

var placeholder = regexp.MustCompile(`‹.›`)

func drawLibrary(t *rapid.T, kind string, depth int) string {
	forms := libraryGrammar[kind]
	if depth == 0 {
		forms = forms[:3]
	}
	form := forms[rapid.Uint32().Draw(t, kind)*2654435761>>8%uint32(len(forms))] // evenly, unlike SampledFrom
	return placeholder.ReplaceAllStringFunc(form, func(inner string) string {
		return drawLibrary(t, inner[len("‹"):len("‹")+1], depth-1)
	})
}

// Random expressions over expr's library have plain expr's value, also if one Env shares their parts.
func TestLibrarySameAsExpr(t *testing.T) {
	c := newCompiler(t)
	e := testEnv()
	e.stamp = 1
	compared := 0
	rapid.Check(t, func(t *rapid.T) {
		for range 20 {
			text := drawLibrary(t, rapid.SampledFrom([]string{"B", "B", "N", "S", "L"}).Draw(t, "type"), rapid.IntRange(1, 4).Draw(t, "depth"))
			p, problem := c.Expression(text)
			if problem != nil && problem.Code == protocol.TooCostly {
				continue
			}
			want, wantErr := expr.Eval(text, plain(e))
			if problem != nil {
				if wantErr == nil && problem.Message != "division by zero" {
					t.Fatalf("%s: %v; plain expr: %v", text, problem, want)
				}
				continue
			}
			got, err := p.AppendValue(nil, &Machine{}, e)
			hasNaN := slices.ContainsFunc(got, func(b byte) bool { return b < ' ' }) // see protocol.Seal
			if isListedFailure(err) || hasNaN || lacksElements(c, text, e) {
				continue
			}
			compared++
			if (err != nil) != (wantErr != nil) || err == nil && string(got) != string(appendAny(nil, want)) {
				t.Fatalf("%s = %s, %v; plain expr: %v, %v", text, got, err, want, wantErr)
			}
			if condition, problem := c.Condition(text); problem == nil {
				if holds, err := condition.Test(&Machine{}, e, nil); holds != (want == true) || (err != nil) != (wantErr != nil) && p.typ == Bool {
					t.Fatalf("the condition %s = %v, %v; plain expr: %v, %v", text, holds, err, want, wantErr)
				}
			}
		}
	})
	if compared == 0 {
		t.Error("nothing was compared")
	}
}

// lacksElements reports whether a term meets an empty list. It is then unknown, and other terms may
// decide the condition. Inside a list, the whole expression is one term.
func lacksElements(c *Compiler, text string, e *Env) bool {
	p, problem := c.Expression("[" + text + "]")
	if problem != nil {
		return true // the brackets exceed a limit
	}
	_, err := p.AppendValue(nil, &Machine{}, e)
	return isListedFailure(err)
}
