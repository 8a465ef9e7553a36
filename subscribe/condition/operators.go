package condition

import (
	"github.com/expr-lang/expr/ast"
)

func (c *checker) unary(n *ast.UnaryNode) (Type, *Error) {
	t, err := c.value(n.Node)
	if err != nil {
		return t, err
	}
	switch n.Operator {
	case "!", "not":
		if t = c.coerce(n.Node, Bool); t != Bool {
			return t, c.wrong(n, "%s takes true or false, got %s", quoted(n.Operator), t)
		}
	default:
		if !t.number() {
			return t, c.wrong(n, "%s takes a number, got %s", quoted(n.Operator), t)
		}
	}
	return t, nil
}

// asCount makes gps.num_sats an integer. It is a float only so that it can be NaN.
func asCount(n node) node {
	if member, ok := n.(*ast.MemberNode); !ok || member.String() != "gps.num_sats" && member.String() != "prev.gps.num_sats" {
		return n
	}
	count := &ast.BuiltinNode{Name: "int", Arguments: []node{n}}
	count.SetLocation(n.Location())
	return count
}

func (c *checker) binary(n *ast.BinaryNode) (Type, *Error) {
	switch n.Operator {
	case "..":
		return Type{}, c.wrong(n, "`..` is not available: compare with both ends, as in `0.5 < laser.min && laser.min < 1`")
	case "??":
		return Type{}, c.wrong(n, "`??` is not available: a condition is tested only when all its readings exist")
	case "%":
		n.Left = asCount(n.Left)
		n.Right = asCount(n.Right)
	}
	l, err := c.value(n.Left)
	if err != nil {
		return l, err
	}
	r, err := c.value(n.Right)
	if err != nil {
		return r, err
	}
	if c.compareParts(n) {
		return Bool, nil
	}
	c.typePartOperands(n)
	l, r = c.coerceOperands(n, c.types[n.Left], c.types[n.Right])
	mismatch := func(takes string) (Type, *Error) {
		return Type{}, c.wrong(n, "%s takes %s; left is %s, right is %s", quoted(n.Operator), takes, l, r)
	}
	numbers, texts := l.number() && r.number(), l == String && r == String
	switch n.Operator {
	case "&&", "||", "and", "or":
		if l != Bool || r != Bool {
			return mismatch("true or false on both sides")
		}
		return Bool, nil
	case "==", "!=":
		if !numbers && !texts && !(l == Bool && r == Bool) {
			return mismatch("two numbers, two strings or two booleans")
		}
		return Bool, nil
	case "<", "<=", ">", ">=":
		if !numbers && !texts {
			return mismatch("two numbers or two strings")
		}
		return Bool, nil
	case "+":
		if texts {
			return String, nil
		}
		fallthrough
	case "-", "*":
		if !numbers {
			return mismatch("two numbers")
		}
		if l == Int && r == Int {
			return Int, nil
		}
		return Float, nil
	case "/", "**", "^":
		if !numbers {
			return mismatch("two numbers")
		}
		return Float, nil
	case "%":
		if l != Int || r != Int {
			return Type{}, c.wrong(n, "`%%` takes two integers; left is %s, right is %s", l.precise(), r.precise())
		}
		if i, ok := fixedInt(n.Right); ok && i == 0 {
			return Type{}, c.wrong(n.Right, "division by zero")
		}
		return Int, nil
	case "in":
		return c.in(n, l, r)
	case "contains", "startsWith", "endsWith":
		if !texts {
			return mismatch("two strings")
		}
		return Bool, nil
	case "matches":
		return c.matches(n, l, r)
	}
	return Type{}, c.wrong(n, "the operator %s is not available", quoted(n.Operator))
}

// fixedInt returns the value of a whole number that no reading changes.
func fixedInt(n node) (int, bool) {
	switch n := n.(type) {
	case *ast.IntegerNode:
		return n.Value, true
	case *ast.UnaryNode:
		i, ok := fixedInt(n.Node)
		if n.Operator == "-" {
			i = -i
		}
		return i, ok
	case *ast.BinaryNode:
		l, ok := fixedInt(n.Left)
		r, also := fixedInt(n.Right)
		if !ok || !also {
			return 0, false
		}
		switch n.Operator {
		case "+":
			return l + r, true
		case "-":
			return l - r, true
		case "*":
			return l * r, true
		case "%":
			if r != 0 {
				return l % r, true
			}
		}
	}
	return 0, false
}

func (c *checker) in(n *ast.BinaryNode, l, r Type) (Type, *Error) {
	if r.base != baseList {
		return Type{}, c.wrong(n, "`in` takes a list on its right, got %s", r)
	}
	e := r.element()
	if e.base != baseNone && !(e == l || e.number() && l.number()) {
		return Type{}, c.wrong(n, "`in` cannot search for %s in %s", l, r)
	}
	if _, ok := n.Right.(*ast.ArrayNode); !ok {
		if err := c.loopOver(n.Right, n, 1); err != nil {
			return Type{}, err
		}
	}
	return Bool, nil
}

func (c *checker) matches(n *ast.BinaryNode, l, r Type) (Type, *Error) {
	if l != String || r != String {
		return Type{}, c.wrong(n, "`matches` takes a string and a pattern; left is %s, right is %s", l, r)
	}
	pattern, ok := n.Right.(*ast.StringNode)
	if !ok {
		return Type{}, c.wrong(n.Right, "the pattern of `matches` is not constant; expected a string in quotes")
	}
	if c.predicate {
		return Type{}, c.costly(n, "`matches` is too expensive to use in a loop over a list")
	}
	const maxPatterns = 4 // each takes a while to compile
	if c.patterns++; c.patterns > maxPatterns {
		return Type{}, c.costly(n, "more than %d patterns", maxPatterns)
	}
	if why := checkPattern(pattern.Value); why != "" {
		return Type{}, c.wrong(pattern, "%s", why)
	}
	return Bool, nil
}

func (c *checker) conditional(n *ast.ConditionalNode) (Type, *Error) {
	cond, err := c.value(n.Cond)
	if err != nil {
		return cond, err
	}
	if c.coerce(n.Cond, Bool) != Bool {
		return cond, c.wrong(n.Cond, "the test of a conditional is %s; expected true or false", cond)
	}
	a, err := c.value(n.Exp1)
	if err != nil {
		return a, err
	}
	b, err := c.value(n.Exp2)
	a, b = c.coerce(n.Exp1, b), c.coerce(n.Exp2, a)
	switch {
	case err != nil:
		return b, err
	case a == b:
		return a, nil
	case a.number() && b.number():
		return Float, nil
	}
	return b, c.wrong(n.Exp2, "the branches have different types: one is %s, the other %s", a, b)
}

func (c *checker) array(n *ast.ArrayNode) (Type, *Error) {
	var elem Type
	for _, e := range n.Nodes {
		t, err := c.value(e)
		if err != nil {
			return t, err
		}
		switch {
		case t.base == baseList:
			return t, c.wrong(e, "nested lists are not available")
		case elem.base == baseNone:
			elem = t
		case elem == t:
		case elem.number() && t.number():
			elem = Float
		default:
			return t, c.wrong(e, "the list has %s and %s; expected elements of one type", elem, t)
		}
	}
	return list(elem), nil
}
