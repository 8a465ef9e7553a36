package condition

import (
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"
)

// ClampFalsifies reports whether a true condition can become false only because a value of the
// schema, such as "position.vx", is clamped between low and high. It considers comparisons of that
// value, or of its abs, with constants. If the value is only used otherwise, as in a sum, it assumes
// so for a stop, unless the condition has a temporal function.
func (p *Program) ClampFalsifies(name string, low, high float64) bool {
	isCompared := false
	for i := range p.tests {
		t := &p.tests[i]
		if _, compares := p.outcomeFor(t, name, 0); !compares {
			continue
		}
		isCompared = true
		for _, edge := range []float64{t.lo, t.hi, math.Nextafter(t.lo, math.Inf(-1)), math.Nextafter(t.hi, math.Inf(1))} {
			for _, before := range []float64{edge, -edge} {
				if before < 0 && name == "position.speed" {
					continue // it is a magnitude
				}
				w := clampWalk{program: p, name: name, before: before, after: min(max(before, low), high), seen: map[[2]uint8]bool{}}
				if w.before != w.after && w.falsifies(p.start, p.start) {
					return true
				}
			}
		}
	}
	isRead := slices.ContainsFunc(p.Needs(), func(n Need) bool { return !n.prev && n.Kind.String()+"."+n.Field == name })
	return high == 0 && isRead && !isCompared && p.Operators() == nil
}

// absOperand returns the key of x if a node is abs(x) for a value x of the schema, or else "".
func (b *builder) absOperand(n node) string {
	f, args := calledFunction(n)
	if f == nil || f.Name != "abs" {
		return ""
	}
	member, isMember := args[0].(*ast.MemberNode)
	if !isMember {
		return ""
	}
	a, prev := b.attribute(member)
	if a == nil || isCustom(b.types[member.Node]) {
		return ""
	}
	return schemaValues[attributeNumbers[numbered{a, prev}]].key
}

// outcomeFor returns the test that follows t if the named value is v. compares is false if t tests something else.
func (p *Program) outcomeFor(t *test, name string, v float64) (next uint8, compares bool) {
	if t.kind != testSpan {
		return 0, false
	}
	switch value := p.value(t.value); name {
	case value.key:
	case value.absOf:
		v = math.Abs(v)
	default:
		return 0, false
	}
	if t.lo <= v && v <= t.hi {
		return t.yes, true
	}
	return t.no, true
}

// clampWalk follows the tests for two values at once. Any other test has the same outcome for both.
type clampWalk struct {
	program       *Program
	name          string
	before, after float64
	seen          map[[2]uint8]bool
}

// skipDecided returns the first test from at that the value v does not decide, or an end.
func (w *clampWalk) skipDecided(at uint8, v float64) uint8 {
	for at < endTrue {
		next, compares := w.program.outcomeFor(&w.program.tests[at], w.name, v)
		if !compares {
			break
		}
		at = next
	}
	return at
}

// falsifies reports whether the walk from a can end true before the clamp, and that from b false after it.
func (w *clampWalk) falsifies(a, b uint8) bool {
	a = w.skipDecided(a, w.before)
	b = w.skipDecided(b, w.after)
	if a >= endTrue && b >= endTrue {
		return a == endTrue && b == endFalse
	}
	if w.seen[[2]uint8{a, b}] {
		return false
	}
	w.seen[[2]uint8{a, b}] = true
	tests := w.program.tests
	switch {
	case a == b:
		return w.falsifies(tests[a].yes, tests[a].yes) || w.falsifies(tests[a].no, tests[a].no)
	case b >= endTrue || a < endTrue && a > b: // a test leads only to tests with lower numbers
		return w.falsifies(tests[a].yes, b) || w.falsifies(tests[a].no, b)
	}
	return w.falsifies(a, tests[b].yes) || w.falsifies(a, tests[b].no)
}
