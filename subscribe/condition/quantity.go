package condition

import (
	"math"

	"github.com/expr-lang/expr/ast"
)

// quantity is what is known about a number, or the elements of a list, without
// a reading. The zero value means that nothing is known.
type quantity struct {
	name  string  // the field or function it comes from
	unit  string  // as in the schema
	limit float64 // the largest plausible magnitude of an angle or turn rate; else 0
	fixed bool    // it is a constant
	value float64 // of a constant
}

// angleLimits holds the largest plausible magnitude by unit. Angles get a full
// turn because some drivers report 0 to 2π.
var angleLimits = map[string]float64{"rad": 2 * math.Pi, "rad/s": 4 * math.Pi}

// bare reports whether q is a constant without a unit.
func (q quantity) bare() bool { return q.fixed && q.unit == "" }

// infer returns the quantity of a node from those of its children.
func (l *linter) infer(n node) quantity {
	if value := l.bound[n]; value != nil {
		return l.known[*value]
	}
	if value, ok := constant(n); ok {
		return quantity{fixed: true, value: value}
	}
	switch n := n.(type) {
	case *ast.IdentifierNode:
		if n.Value == "pi" {
			return quantity{name: "pi", unit: "rad", fixed: true, value: math.Pi}
		}
		if v := findVariable(n.Value); v != nil {
			return quantity{name: v.Name, unit: v.Unit}
		}
	case *ast.MemberNode:
		if a, prev := (&builder{types: l.types}).attribute(n); a != nil {
			name := attributeKey(l.types[n.Node].kind.String(), a.Name, prev)
			return quantity{name: name, unit: a.Unit, limit: angleLimits[a.Unit]}
		}
		return l.known[n.Node]
	case *ast.SliceNode:
		return l.known[n.Node]
	case *ast.UnaryNode:
		q := l.known[n.Node]
		if n.Operator == "-" {
			q.value = -q.value
		}
		return q
	case *ast.BinaryNode:
		return combine(n.Operator, l.known[n.Left], l.known[n.Right])
	case *ast.BuiltinNode:
		switch n.Name {
		case "abs", "min", "max", "mean", "median", "filter", "sort", "reverse", "take", "first", "last", "find", "findLast", "get", "float", "round", "floor", "ceil":
			if q := l.known[n.Arguments[0]]; !q.fixed {
				return q
			}
		}
	case *ast.CallNode:
		switch name := n.Callee.String(); name {
		case "avg_over", "min_over", "max_over":
			return l.known[n.Arguments[0]]
		case "delta":
			return combine("-", l.known[n.Arguments[0]], l.known[n.Arguments[0]])
		case "deg":
			q := l.known[n.Arguments[0]]
			return quantity{name: "deg(…)", unit: "rad", fixed: q.fixed, value: radians(q.value)}
		case "angle_diff", "atan2":
			return quantity{name: name + "(…)", unit: "rad", limit: math.Pi}
		}
	}
	return quantity{}
}

// combine returns the quantity of `a op b`. A scaled reading has no known unit,
// because the factor may be a conversion.
func combine(op string, a, b quantity) quantity {
	if a.fixed && b.fixed {
		return fold(op, a, b)
	}
	if op != "+" && op != "-" {
		return quantity{}
	}
	if a.fixed {
		a, b = b, a
	}
	switch {
	case a.limit > 0 && b.fixed:
		a.limit += math.Abs(b.value)
	case a.limit > 0 && b.limit > 0:
		a.limit += b.limit
	case !b.fixed:
		return quantity{}
	}
	return a
}

// fold is combine for two constants.
func fold(op string, a, b quantity) quantity {
	q := a
	if a.bare() {
		q = b
	}
	switch {
	case op == "+":
		q.value = a.value + b.value
	case op == "-":
		q.value = a.value - b.value
	case op == "*":
		q.value = a.value * b.value
	case op == "/" && b.bare():
		q.value = a.value / b.value
	default:
		return quantity{}
	}
	return q
}
