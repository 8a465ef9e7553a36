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
		if t = c.coerce(n.Node, Bool); !t.mayBe(Bool) {
			return t, c.wrong(n, "%s takes true or false, got %s", quoted(n.Operator), t)
		}
		return Bool, nil
	default:
		if t == anyValue {
			return Float, nil
		}
		if !t.number() {
			return t, c.wrong(n, "%s takes a number, got %s", quoted(n.Operator), t)
		}
	}
	return t, nil
}

func (c *checker) binary(n *ast.BinaryNode) (Type, *Error) {
	l, err := c.value(n.Left)
	if err != nil {
		return l, err
	}
	r, err := c.value(n.Right)
	if err != nil {
		return r, err
	}
	switch {
	case n.Operator == "??":
		return c.withDefault(n)
	case n.Operator == "%" || n.Operator == "..":
		return c.integerOperator(n)
	case c.compareParts(n):
		return Bool, nil
	}
	c.noteNilTest(n)
	c.typePartOperands(n)
	l, r = c.coerceOperands(n, c.types[n.Left], c.types[n.Right])
	mismatch := func(takes string) (Type, *Error) {
		return Type{}, c.wrong(n, "%s takes %s; left is %s, right is %s", quoted(n.Operator), takes, l, r)
	}
	numbers := l.mayBeNumber() && r.mayBeNumber()
	texts := l.mayBe(String) && r.mayBe(String)
	switch n.Operator {
	case "&&", "||", "and", "or":
		if !l.mayBe(Bool) || !r.mayBe(Bool) {
			return mismatch("true or false on both sides")
		}
		return Bool, nil
	case "==", "!=":
		if !l.mayBe(r) {
			return mismatch("two numbers, two strings or two booleans")
		}
		return Bool, nil
	case "<", "<=", ">", ">=":
		if !numbers && !texts {
			return mismatch("two numbers or two strings")
		}
		return Bool, nil
	case "+":
		if texts && numbers {
			return anyValue, nil
		}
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

// integerOperator checks % and .., whose operands are checked.
func (c *checker) integerOperator(n *ast.BinaryNode) (Type, *Error) {
	if !c.useAsInteger(n.Left) || !c.useAsInteger(n.Right) {
		hint := ""
		if n.Operator == ".." {
			hint = ". For an interval, write `0.5 <= x <= 1.5`"
		} else if c.types[n.Left].mayBeNumber() && c.types[n.Right].mayBeNumber() {
			hint = ". For other numbers, write `" + remainderText(n.Left, n.Right) + "`"
		}
		return Type{}, c.wrong(n, "%s takes two integers; left is %s, right is %s%s", quoted(n.Operator), c.types[n.Left].precise(), c.types[n.Right].precise(), hint)
	}
	if n.Operator == ".." {
		return list(Int), nil
	}
	if i, ok := fixedInt(n.Right); ok && i == 0 {
		return Type{}, c.wrong(n.Right, "division by zero")
	}
	return Int, nil
}

// withDefault checks a ?? b, whose operands are checked.
func (c *checker) withDefault(n *ast.BinaryNode) (Type, *Error) {
	c.allowAbsence(n.Left)
	left := c.coerce(n.Left, c.types[n.Right])
	right := c.coerce(n.Right, left)
	t, ok := commonType(left, right)
	if !ok {
		return t, c.wrong(n, "the default after `??` is %s, but the value is %s; put `a ?? b` in brackets inside a comparison", right, left)
	}
	return t, nil
}

// noteNilTest lets a field of custom be absent if it is compared with nil.
func (c *checker) noteNilTest(n *ast.BinaryNode) {
	if _, isNil := n.Right.(*ast.NilNode); isNil {
		c.allowAbsence(n.Left)
	}
	if _, isNil := n.Left.(*ast.NilNode); isNil {
		c.allowAbsence(n.Right)
	}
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
	if r.mayBe(anyMap) || r == keyedPart {
		return Bool, nil
	}
	if r.base != baseList {
		return Type{}, c.wrong(n, "`in` takes a list or a map on its right, got %s", r)
	}
	if !r.element().mayBe(l) {
		return Type{}, c.wrong(n, "`in` cannot search for %s in %s", l, r)
	}
	if _, isLiteral := n.Right.(*ast.ArrayNode); !isLiteral && rangeOf(n.Right) == nil {
		return Bool, c.loop(n, 1)
	}
	return Bool, nil
}

func (c *checker) matches(n *ast.BinaryNode, l, r Type) (Type, *Error) {
	if !l.mayBe(String) || !r.mayBe(String) {
		return Type{}, c.wrong(n, "`matches` takes a string and a pattern; left is %s, right is %s", l, r)
	}
	pattern, ok := n.Right.(*ast.StringNode)
	if !ok {
		return Bool, nil // it is checked at run time
	}
	const maxPatterns = 4 // each takes a while to compile
	if c.patterns++; c.patterns > maxPatterns {
		return Type{}, c.costly(n, "more than %d patterns", maxPatterns)
	}
	if why := checkPattern(pattern.Value); why != "" {
		return Type{}, c.wrong(pattern, "%s%s", why, c.globHint(n, pattern.Value))
	}
	return Bool, nil
}

func (c *checker) conditional(n *ast.ConditionalNode) (Type, *Error) {
	cond, err := c.value(n.Cond)
	if err != nil {
		return cond, err
	}
	if !c.coerce(n.Cond, Bool).mayBe(Bool) {
		return cond, c.wrong(n.Cond, "the test of a conditional is %s; expected true or false", cond)
	}
	a, err := c.value(n.Exp1)
	if err != nil {
		return a, err
	}
	b, err := c.value(n.Exp2)
	if err != nil {
		return b, err
	}
	a = c.coerce(n.Exp1, b)
	b = c.coerce(n.Exp2, a)
	if t, ok := commonType(a, b); ok {
		return t, nil
	}
	return b, c.wrong(n.Exp2, "the branches have different types: one is %s, the other %s", a, b)
}

func (c *checker) array(n *ast.ArrayNode) (Type, *Error) {
	untypedAs := Float
	for _, e := range n.Nodes {
		t, err := c.value(e)
		if err != nil {
			return t, err
		}
		if !t.number() {
			untypedAs = t
		}
	}
	t := c.coerceElements(n, untypedAs)
	for _, e := range n.Nodes {
		if untypedAs == Float && c.usePart(e, scalarPart) { // each keeps its own type, as in [.key, .value]
			t = anyList
		}
	}
	return t, nil
}

// coerceElements is coerce for each element of a checked list. It returns the type of the list.
func (c *checker) coerceElements(n *ast.ArrayNode, want Type) Type {
	t := list(Type{})
	for _, e := range n.Nodes {
		t, _ = commonType(t, list(c.coerce(e, want)))
	}
	c.types[n] = t
	return t
}
