package condition

import (
	"math"
	"slices"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// integer checks a node that must be a whole number.
func (c *checker) integer(n node, what string) *Error {
	if _, err := c.value(n); err != nil {
		return err
	}
	return c.needInteger(n, what)
}

// index checks a list index or a slice bound.
func (c *checker) index(at *node, what string) *Error {
	if _, err := c.value(*at); err != nil {
		return err
	}
	return c.needIndex(at, what)
}

// needIndex is index for a node that is checked. It truncates a computed index, such as
// laser.count / 2, as expr does. An angle, a plain distance or a constant fraction is refused.
func (c *checker) needIndex(at *node, what string) *Error {
	n := *at
	isComputed := false
	c.visitTerm(n, func(inner node) {
		operation, isBinary := inner.(*ast.BinaryNode)
		isScaled := isBinary && (operation.Operator == "/" || operation.Operator == "*")
		isComputed = isComputed || isScaled || slices.Contains([]string{"round", "floor", "ceil"}, functionName(inner))
	})
	if !isComputed || c.types[n] != Float || c.useAsInteger(n) {
		return c.needInteger(n, what)
	}
	_, fraction := math.Modf(c.constantOrNaN(n))
	if math.Abs(fraction) > 0 || c.anglePower(n, map[node]int{}) > 0 {
		return c.needInteger(n, what)
	}
	ast.Patch(at, &ast.BuiltinNode{Name: "int", Arguments: []node{n}})
	c.types[*at] = Int
	c.visits++
	return nil
}

// anglePower returns the exponent of radians in a number's unit: 1 for an angle, and 0 for a ratio
// of angles or an unknown unit.
func (c *checker) anglePower(n node, known map[node]int) (power int) {
	n = c.unwrap(n)
	if power, ok := known[n]; ok {
		return power
	}
	defer func() { known[n] = power }()
	switch n := n.(type) {
	case *ast.UnaryNode:
		return c.anglePower(n.Node, known)
	case *ast.BinaryNode:
		left := c.anglePower(n.Left, known)
		right := c.anglePower(n.Right, known)
		switch n.Operator {
		case "*":
			return left + right
		case "/":
			hasUnknownUnit := right == 0 && c.types[n.Right] != Int && math.IsNaN(c.constantOrNaN(n.Right))
			if hasUnknownUnit { // it may be an angle, such as a message's angle_increment
				return left - 1
			}
			return left - right
		}
		return max(left, right)
	}
	switch _, arguments := calledFunction(n); functionName(n) {
	case "round", "floor", "ceil", "abs", "float":
		return c.anglePower(arguments[0], known)
	}
	units := linter{checker: c, known: map[node]quantity{}}
	if units.quantityOf(n).unit == "rad" {
		return 1
	}
	return 0
}

// needInteger is integer for a node that is checked.
func (c *checker) needInteger(n node, what string) *Error {
	if !c.useAsInteger(n) {
		hint := ""
		if _, isLiteral := constant(n); c.types[n] == Float && !isLiteral {
			hint = ": convert it with `int(…)`"
		}
		return c.wrong(n, "%s must be an integer, got %s%s", what, c.types[n].precise(), hint)
	}
	return nil
}

// useAsInteger reports whether a checked node may be an integer. If its type does not say so, its
// value is checked at run time.
func (c *checker) useAsInteger(n node) bool {
	if c.usePart(n, Int) || c.types[n] == Int {
		return true
	}
	if c.integers == nil {
		c.integers = map[node]bool{}
	}
	c.integers[n] = c.types[n].mayBeNumber() && c.mayBeWhole(n, map[node]bool{})
	return c.integers[n]
}

// mayBeWhole reports whether a number is a float only because its source has no declared type, or
// can be NaN, as gps.num_sats can.
func (c *checker) mayBeWhole(n node, seen map[node]bool) bool {
	if t := c.types[n]; seen[n] || t == Int || t == anyValue || t == list(Int) || t == anyList || c.isPart(n) || c.custom.nodes[n] != "" {
		return true
	}
	seen[n] = true
	all := func(nodes ...node) bool {
		return !slices.ContainsFunc(nodes, func(n node) bool { return !c.mayBeWhole(n, seen) })
	}
	switch n := n.(type) {
	case *ast.MemberNode:
		name, named := n.Property.(*ast.StringNode)
		return named && c.types[n.Node].kind == view.KindGPS && name.Value == "num_sats"
	case *ast.IdentifierNode:
		return c.bound[n] != nil && all(*c.bound[n])
	case *ast.VariableDeclaratorNode:
		return all(n.Expr)
	case *ast.PredicateNode:
		return all(n.Node)
	case *ast.UnaryNode:
		return all(n.Node)
	case *ast.BinaryNode:
		return slices.Contains([]string{"+", "-", "*", "??"}, n.Operator) && all(n.Left, n.Right)
	case *ast.ConditionalNode:
		return all(n.Exp1, n.Exp2)
	case *ast.BuiltinNode:
		return slices.Contains([]string{"abs", "min", "max", "sum", "reduce"}, n.Name) && all(n.Arguments...)
	}
	return false
}

// isTruncatedIndex reports whether needIndex has added a call. One in the text has a place of its own.
func isTruncatedIndex(n node) bool {
	call, ok := n.(*ast.BuiltinNode)
	return ok && call.Name == "int" && call.Location() == call.Arguments[0].Location()
}

// runTruncatedIndex fails for NaN, which int turns into 0 on some processors.
func runTruncatedIndex(_ *machine, args []any) any {
	return mustInteger(math.Trunc(mustNumber(args[0])))
}
