package condition

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// Warning describes a part of a valid expression that is almost certainly a
// mistake. Line and Column count from 1, columns in characters.
type Warning struct {
	Message string
	Line    int
	Column  int
}

// String returns the position and the message.
func (w Warning) String() string { return fmt.Sprintf("%d:%d: %s", w.Line, w.Column, w.Message) }

// Warnings returns up to four likely mistakes in the expression, such as an
// angle in the wrong unit. They do not affect evaluation.
func (p *Program) Warnings() []Warning { return slices.Clone(p.warnings) }

const maxWarnings = 4

// linter finds the warnings of a checked tree.
type linter struct {
	*checker
	condition bool // the tree is a condition, not a selected expression
	known     map[node]quantity
	warnings  []Warning
	whole     node          // nil: it only infers quantities
	wrapped   map[node]bool // see noteWrapped
}

// lint must run before the resolver rewrites names.
func (c *checker) lint(root node, condition bool) []Warning {
	l := linter{checker: c, condition: condition, known: map[node]quantity{}, whole: root, wrapped: map[node]bool{}}
	l.noteWrapped(root)
	ast.Walk(&root, &l)
	return l.warnings
}

// quantityOf returns what is known of an expression's value.
func (l *linter) quantityOf(n node) quantity {
	ast.Walk(&n, l)
	return l.known[n]
}

// Visit inspects a node after its children.
func (l *linter) Visit(at *node) {
	if q := l.infer(*at); q != (quantity{}) {
		l.known[*at] = q
	}
	switch n := (*at).(type) {
	case *ast.BinaryNode:
		l.wildcards(n)
		l.percentAsRemainder(n)
		if n.Operator == "in" {
			l.searchedPair(n)
		}
		if bounds := rangeOf(n.Right); bounds != nil && n.Operator == "in" {
			l.searchedRange(n, bounds)
		} else if list, ok := n.Right.(*ast.ArrayNode); ok {
			for _, element := range list.Nodes {
				l.operands(n.Left, element)
			}
		} else if flipped[n.Operator] != "" || n.Operator == "-" || n.Operator == "+" {
			l.searchResult(n.Left, n.Right)
			l.searchResult(n.Right, n.Left)
			l.operands(n.Left, n.Right)
			l.operands(n.Right, n.Left)
		}
	case *ast.MemberNode:
		l.diagnostics(n)
	case *ast.CallNode:
		l.notePattern(n)
		for _, a := range n.Arguments {
			l.argument(n.Callee.String(), a)
		}
		l.narrowSector(n)
	}
	if l.whole != nil {
		l.inContext(*at)
	}
}

// inContext runs the checks that other parts of the expression can satisfy.
func (l *linter) inContext(n node) {
	operation, isBinary := n.(*ast.BinaryNode)
	if !isBinary {
		l.headingCall(n)
		return
	}
	l.headingPair(operation)
	if reversed := flipped[operation.Operator]; reversed != "" {
		l.headingBound(operation.Left, operation.Operator, operation.Right)
		l.headingBound(operation.Right, reversed, operation.Left)
		l.emptyMaximum(operation.Left, operation.Operator)
		l.emptyMaximum(operation.Right, reversed)
	}
}

func (l *linter) warn(n node, format string, args ...any) {
	e := l.wrong(n, format, args...)
	if len(l.warnings) < maxWarnings && !slices.ContainsFunc(l.warnings, func(w Warning) bool { return w.Message == e.Message }) {
		l.warnings = append(l.warnings, Warning{e.Message, e.Line, e.Column})
	}
}

// diagnostics checks for the statuses of one message on the topic that all nodes share. Types are
// not known yet, so it goes by ROS's name for that topic.
func (l *linter) diagnostics(n *ast.MemberNode) {
	owner := l.topic.parts[n.Node]
	field, named := n.Property.(*ast.StringNode)
	if owner != nil && named && field.Value == "status" && path.Base(owner.topic) == "diagnostics" {
		l.warn(field, "`status` has only the latest message, so any healthy node hides another's error: "+
			"for the latest status of each component, write `%s.%s`", owner.text, componentsField)
	}
}

// searchResult checks for findIndex(…) != -1, which is always true.
func (l *linter) searchResult(x, y node) {
	f, _ := calledFunction(x)
	if q := l.known[y]; f != nil && (f.Name == "findIndex" || f.Name == "findLastIndex") && q.fixed && q.value == -1 {
		l.warn(x, "`%s` gives nil if no element matches, not -1: compare it with `nil`, or use `any`", f.Name)
	}
}

// searchedRange checks x in 1..2, which holds for 1 and 2, but for nothing between them.
func (l *linter) searchedRange(n, bounds *ast.BinaryNode) {
	x := n.Left
	f, _ := calledFunction(x)
	isRounded := f != nil && slices.Contains([]string{"round", "floor", "ceil"}, f.Name)
	q := l.known[x]
	isCounted := q.name != "" && q.unit == "" && l.custom.nodes[x] == ""
	if l.types[x] != Int && !isRounded && !isCounted {
		l.warn(bounds, "`in %s` is true only for whole numbers: for an interval, write `%s`", bounds, l.intervalTest(n, bounds.Left, bounds.Right))
	}
}

// operands checks two numbers that are compared, added or subtracted.
func (l *linter) operands(x, y node) {
	switch a, b := l.known[x], l.known[y]; {
	case a.limit > 0 && looksLikeDegrees(b, a.limit):
		unit := "radians"
		if a.unit == "rad/s" {
			unit = "radians per second"
		}
		l.warn(y, "`%s` is in %s, but %g looks like degrees: write `deg(%[3]g)`", a.name, unit, b.value)
	case a.unit == "deg" && b.unit == "rad":
		l.warn(y, "`%s` is in degrees, but `%s` is in radians", a.name, b.name)
	case a.name == "time" && l.condition && !l.ages:
		name, isTime := strings.CutSuffix(b.name, ".time")
		if i := findInterface(name); isTime && i != nil && l.named == i.Kind.Set() {
			l.warn(x, "`time` always equals `%[1]s.time` here, because the condition is tested only on %[1]s readings: "+
				"to detect a silent device, write `age(%[1]s)`; for a gap once readings resume, `%[1]s.time - prev.%[1]s.time`", name)
		}
	}
}

// argument checks the unit of a function's argument.
func (l *linter) argument(function string, n node) {
	q := l.known[n]
	// A constant beyond a full turn has been converted, as in pi * 57.3.
	inRadians := q.unit == "rad" && (!q.fixed || q.value != 0 && math.Abs(q.value) <= 2*math.Pi)
	switch function {
	case "sector":
		switch {
		case inRadians && q.name == "deg(…)":
			l.warn(n, "`sector` takes degrees, but `deg` converts to radians: remove `deg`")
		case inRadians:
			l.warn(n, "`sector` takes degrees, but `%s` is in radians: multiply it by `180 / pi`", q.name)
		case looksLikeRadians(q):
			l.warn(n, "`sector` takes degrees, but %g looks like radians: write `%.0f`", q.value, q.value/radians(1))
		}
	case "deg":
		if inRadians || q.unit == "rad/s" {
			l.warn(n, "`deg` converts degrees to radians, but `%s` is already in radians: to get degrees, multiply it by `180 / pi`", q.name)
		}
	case "sin", "cos", "angle_diff":
		switch {
		case looksLikeDegrees(q, 2*math.Pi):
			l.warn(n, "`%s` takes radians, but %g looks like degrees: write `deg(%[2]g)`", function, q.value)
		case q.unit == "deg":
			l.warn(n, "`%s` takes radians, but `%s` is in degrees: write `deg(%[2]s)`", function, q.name)
		}
	}
}

// looksLikeDegrees reports whether q is a bare constant beyond limit. The margin
// allows for a rounded π, such as 3.2 or 6.3.
func looksLikeDegrees(q quantity, limit float64) bool {
	return q.bare() && math.Abs(q.value) > limit*1.02 && !math.IsInf(q.value, 0)
}

// looksLikeRadians reports whether q is a bare constant that rounds ±π/4, ±π/2,
// ±3π/4 or ±π.
func looksLikeRadians(q quantity) bool {
	size := math.Abs(q.value)
	return q.bare() && size > 0.5 && size < 3.2 && math.Abs(math.Remainder(size, math.Pi/4)) < 0.007
}
