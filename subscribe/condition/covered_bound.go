package condition

import (
	"cmp"
	"slices"

	"github.com/expr-lang/expr/ast"
)

// lowerBound is a predicate on ranges, reduced to its choice of beams and to its lower bounds.
// A nil test is always true.
type lowerBound struct {
	beams node // the beam is chosen, whatever its range
	far   node // it is chosen, and passes the bound
	near  node // it is chosen, and fails the bound; NaN is neither far nor near

	exists        bool // the predicate accepts no range that is near enough
	hasOtherTests bool // of the range, such as an upper bound
}

// opposites are the orderings that hold for all other numbers.
var opposites = map[string]string{"<": ">=", "<=": ">", ">": "<=", ">=": "<"}

// lowerBoundOf takes a predicate or its negation apart.
func (f *coverFinder) lowerBoundOf(test node, negated bool) lowerBound {
	switch n := test.(type) {
	case *ast.VariableDeclaratorNode:
		f.trends[n.Name] = f.trendOf(n.Value)
		bound := f.lowerBoundOf(n.Expr, negated)
		for _, part := range []*node{&bound.beams, &bound.far, &bound.near} {
			if *part != nil {
				*part = f.typed(&ast.VariableDeclaratorNode{Name: n.Name, Value: n.Value, Expr: *part}, Bool)
			}
		}
		return bound
	case *ast.UnaryNode:
		if logicOf(n) == opNot {
			return f.lowerBoundOf(n.Node, !negated)
		}
	case *ast.BinaryNode:
		if logic := logicOf(n); logic != opTest {
			needsBoth := (logic == opAnd) != negated
			return f.combined(f.lowerBoundOf(n.Left, negated), f.lowerBoundOf(n.Right, negated), needsBoth)
		}
		if bound := f.comparisonBound(n, negated); bound.exists {
			return bound
		}
	}
	if call := callNamed(test, partCompareName); call != nil {
		if bound := f.partsBound(call, negated); bound.exists {
			return bound
		}
	}
	if f.trendOf(test) != steady {
		return lowerBound{hasOtherTests: true}
	}
	if negated {
		test = f.typed(&ast.UnaryNode{Operator: "!", Node: test}, Bool)
	}
	return lowerBound{beams: test, far: test, near: test}
}

func (f *coverFinder) comparisonBound(n *ast.BinaryNode, negated bool) lowerBound {
	operator := n.Operator
	if negated {
		operator = opposites[operator]
	}
	if !f.isLowerBound(n.Left, operator, n.Right) {
		return lowerBound{}
	}
	return lowerBound{far: f.joined(operator, n.Left, n.Right), near: f.joined(opposites[operator], n.Left, n.Right), exists: true}
}

func (f *coverFinder) isLowerBound(left node, operator string, right node) bool {
	difference := f.trendOf(left).plus(f.trendOf(right).reversed())
	switch operator {
	case ">", ">=":
		return difference == rising
	case "<", "<=":
		return difference == falling
	}
	return false
}

// partsBound is comparisonBound for two parts of messages, as in # > topic("scan").range_min.
func (f *coverFinder) partsBound(call *ast.CallNode, negated bool) lowerBound {
	left := call.Arguments[0]
	right := call.Arguments[1]
	far := *call.Arguments[2].(*ast.ConstantNode).Value.(*partComparison)
	if negated {
		far.operator = opposites[far.operator]
	}
	if !f.isLowerBound(left, far.operator, right) {
		return lowerBound{}
	}
	near := far
	near.operator = opposites[far.operator]
	compared := func(how *partComparison) node {
		return f.typed(&ast.CallNode{Callee: call.Callee, Arguments: []node{left, right, &ast.ConstantNode{Value: how}}}, Bool)
	}
	return lowerBound{far: compared(&far), near: compared(&near), exists: true}
}

// combined returns the bound of a && b, or of a || b.
func (f *coverFinder) combined(a, b lowerBound, needsBoth bool) lowerBound {
	bound := lowerBound{exists: a.exists && b.exists, hasOtherTests: a.hasOtherTests || b.hasOtherTests}
	operator := "||"
	if needsBoth {
		operator = "&&"
		bound.exists = a.exists || b.exists
	}
	bound.beams = f.joined(operator, a.beams, b.beams)
	bound.far = f.joined(operator, a.far, b.far)
	bound.near = f.joined(operator, a.near, b.near)
	if needsBoth && a.exists && b.exists { // either bound drops a range
		bound.near = f.joined("&&", bound.beams, f.joined("||", a.near, b.near))
	}
	return bound
}

// joined returns a test of two operands. Beside && and ||, nil stands for true.
func (f *coverFinder) joined(operator string, left, right node) node {
	switch {
	case left != nil && right != nil:
		return f.typed(&ast.BinaryNode{Operator: operator, Left: left, Right: right}, Bool)
	case operator == "&&":
		return cmp.Or(left, right)
	}
	return nil
}

// trend says how an expression changes as the range # grows.
type trend uint8

const (
	steady trend = iota
	rising
	falling
	irregular // also if it reads other ranges, as # - prev.laser.ranges[#index] does
)

func (t trend) reversed() trend {
	switch t {
	case rising:
		return falling
	case falling:
		return rising
	}
	return t
}

func (t trend) plus(other trend) trend {
	if t != steady && other != steady && t != other {
		return irregular
	}
	return cmp.Or(t, other)
}

// scanLayout has the fields of range sensors that do not depend on what they see.
var scanLayout = []string{"count", "index", "angle_min", "angle_max", "resolution"}

func (f *coverFinder) trendOf(n node) trend {
	n = withoutConversion(withoutCoverCheck(n))
	if isRangeSensor(f.types[n]) || isTopicRanges(n) {
		return irregular
	}
	switch n := n.(type) {
	case *ast.PointerNode:
		return map[string]trend{"": rising, "index": steady, "acc": irregular}[n.Name]
	case *ast.IdentifierNode:
		return f.trends[n.Value]
	case *ast.MemberNode:
		if a, _ := f.attribute(n); a != nil && slices.Contains(scanLayout, a.Name) {
			return steady
		}
	case *ast.UnaryNode:
		if n.Operator == "-" {
			return f.trendOf(n.Node).reversed()
		}
	case *ast.BinaryNode:
		return f.arithmeticTrend(n)
	}
	switch _, arguments := calledFunction(n); functionName(n) {
	case "float", "sqrt", "round", "floor", "ceil":
		return f.trendOf(arguments[0])
	case "abs":
		if isElement(arguments[0]) {
			return rising
		}
	}
	for _, child := range childSlots(n) {
		if f.trendOf(*child) != steady {
			return irregular
		}
	}
	return steady
}

func (f *coverFinder) arithmeticTrend(n *ast.BinaryNode) trend {
	left := f.trendOf(n.Left)
	right := f.trendOf(n.Right)
	isPower := (n.Operator == "**" || n.Operator == "^") && f.isPositive(n.Right) || n.Operator == "*" && isElement(n.Right)
	switch {
	case n.Operator == "+", left == steady && right == steady:
		return left.plus(right)
	case n.Operator == "-":
		return left.plus(right.reversed())
	case (n.Operator == "*" || n.Operator == "/") && f.isPositive(n.Right), isPower && isElement(n.Left):
		return left
	case n.Operator == "*" && f.isPositive(n.Left):
		return right
	}
	return irregular
}

func (f *coverFinder) isPositive(n node) bool {
	value, isFixed := f.fixed(n)
	return isFixed && value > 0
}

func isElement(n node) bool {
	pointer, ok := withoutConversion(n).(*ast.PointerNode)
	return ok && pointer.Name == ""
}

func usesElement(n node) bool { return ast.Find(n, isElement) != nil }
