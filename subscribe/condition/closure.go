package condition

import (
	"math"
	"slices"
	"strconv"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// builder turns checked parts into closures over the views, which neither box
// numbers nor allocate. Its direct methods return nil for what they do not know,
// which then runs in expr's machine. It must agree with expr on everything
// that it knows, NaN included: a property test holds it to that.
type builder struct {
	compiler *Compiler
	types    map[node]Type
	integers map[node]bool // see checker
	units    map[node]*unit

	mayFail bool // a closure that it has built may call Env.fail
	inLoop  bool // closures are not metered, so those in a predicate must take constant time

	inTypedLoop bool // see typedLoop: closures may read #index and an integer #, but may call no unit

	// Operands of the condition's tests.
	values   []*Value
	texts    []string
	closures []boolFunc
}

type (
	boolFunc  = func(*Env) bool
	intFunc   = func(*Env) int
	floatFunc = func(*Env) float64
	textFunc  = func(*Env) string
	listFunc  = func(*Env) []float64
	textsFunc = func(*Env) []string
	viewFunc  = func(*Env) view.View
)

func (b *builder) directBool(n node) boolFunc {
	if read := readOf(n); read != nil {
		return partClosure(b, read, datum.truth)
	}
	if call := fleetLookup(n); call != nil {
		return func(e *Env) bool { return call.truth(e.Nearest) }
	}
	if i, ok := recalled(n); ok {
		return func(e *Env) bool { return e.History.Value(i, e) != 0 }
	}
	switch n := n.(type) {
	case *ast.BoolNode:
		v := n.Value
		return func(*Env) bool { return v }
	case *ast.UnaryNode:
		if x := b.bool(n.Node); x != nil {
			return func(e *Env) bool { return !x(e) }
		}
	case *ast.BinaryNode:
		return b.boolBinary(n)
	case *ast.ConditionalNode:
		if !b.choosesTruth(n) {
			return nil
		}
		c, x, y := b.bool(n.Cond), b.bool(n.Exp1), b.bool(n.Exp2)
		if c != nil && x != nil && y != nil {
			return func(e *Env) bool {
				if c(e) {
					return x(e)
				}
				return y(e)
			}
		}
	case *ast.MemberNode:
		if a, prev := b.attribute(n); a != nil && a.Bool != nil {
			return reading(a.Bool, prev)
		}
	case *ast.BuiltinNode:
		return b.quantifier(n)
	case *ast.CallNode:
		return b.inside(n)
	}
	return nil
}

// choosesTruth reports whether both branches can be true or false. Beside one of unknown type, the
// checker accepts any other.
func (b *builder) choosesTruth(n *ast.ConditionalNode) bool {
	return b.types[n.Exp1].mayBe(Bool) && b.types[n.Exp2].mayBe(Bool)
}

func (b *builder) boolBinary(n *ast.BinaryNode) boolFunc {
	switch n.Operator {
	case "&&", "and":
		if x, y := b.bool(n.Left), b.bool(n.Right); x != nil && y != nil {
			return func(e *Env) bool { return x(e) && y(e) }
		}
		return nil
	case "||", "or":
		if x, y := b.bool(n.Left), b.bool(n.Right); x != nil && y != nil {
			return func(e *Env) bool { return x(e) || y(e) }
		}
		return nil
	}
	if n.Operator == "??" || b.acceptsNil(n) {
		return nil
	}
	switch n.Operator {
	case "matches":
		return nil
	case "in":
		return b.in(n)
	case "contains", "startsWith", "endsWith":
		return b.textOperator(n)
	}
	l, r := b.types[n.Left], b.types[n.Right]
	switch {
	case l == Int && r == Int:
		if x, y := b.int(n.Left), b.int(n.Right); x != nil && y != nil {
			return compare(n.Operator, x, y)
		}
	case l.number() && r.number():
		if c, ok := constant(n.Right); ok {
			return compareTo(n.Operator, b.float(n.Left), c)
		}
		if x, y := b.float(n.Left), b.float(n.Right); x != nil && y != nil {
			return compare(n.Operator, x, y)
		}
	case l == String && r == String:
		if x, y := b.directText(n.Left), b.directText(n.Right); x != nil && y != nil && !b.inLoop {
			return compare(n.Operator, x, y)
		}
	case l == Bool && r == Bool:
		x, y := b.bool(n.Left), b.bool(n.Right)
		if x == nil || y == nil {
			return nil
		}
		if n.Operator == "==" {
			return func(e *Env) bool { return x(e) == y(e) }
		}
		return func(e *Env) bool { return x(e) != y(e) }
	}
	return nil
}

// acceptsNil reports whether an operator may get nil, and has a result then.
func (b *builder) acceptsNil(n *ast.BinaryNode) bool {
	isOrdering := flipped[n.Operator] != "" && flipped[n.Operator] != n.Operator
	return !isOrdering && (b.mayBeNil(n.Left) || b.mayBeNil(n.Right))
}

// attribute finds the schema's attribute of a name such as laser.min, and
// whether it is of the reading before.
func (b *builder) attribute(n *ast.MemberNode) (a *Attribute, prev bool) {
	t := b.types[n.Node]
	name, ok := n.Property.(*ast.StringNode)
	if !ok || t.base != baseView {
		return nil, false
	}
	if _, field, reader, ok := splitAccessor(n); ok {
		return customAttribute(field, reader), t.prev
	}
	return interfaces[t.kind].attribute(name.Value), t.prev
}

// reading reads a value of the views that stand, or of those before them.
func reading[T any](get func(*view.State) T, prev bool) func(*Env) T {
	if prev {
		return func(e *Env) T { return get(&e.Prev) }
	}
	return func(e *Env) T { return get(&e.State) }
}

func (b *builder) directFloat(n node) floatFunc {
	if read := readOf(n); read != nil && b.types[n] != Int {
		return partClosure(b, read, datum.number)
	}
	if call := fleetLookup(n); call != nil {
		return func(e *Env) float64 { return call.number(e.Nearest) }
	}
	if i, ok := recalled(n); ok {
		return func(e *Env) float64 { return e.History.Value(i, e) }
	}
	if b.types[n] == Int {
		if x := b.directInt(n); x != nil {
			return func(e *Env) float64 { return float64(x(e)) }
		}
		return nil
	}
	switch n := n.(type) {
	case *ast.FloatNode:
		v := n.Value
		return func(*Env) float64 { return v }
	case *ast.IdentifierNode:
		if v := findVariable(n.Value); v != nil {
			return v.float
		}
	case *ast.MemberNode:
		if a, prev := b.attribute(n); a != nil && a.Float != nil {
			return reading(a.Float, prev)
		}
		return b.elementOf(n)
	case *ast.PointerNode:
		if n.Name == "" {
			return func(e *Env) float64 { return e.element }
		}
	case *ast.UnaryNode:
		if b.mayBeInteger(n) {
			return nil
		}
		x := b.float(n.Node)
		if x == nil || n.Operator == "+" {
			return x
		}
		return func(e *Env) float64 { return -x(e) }
	case *ast.BinaryNode:
		if !b.types[n.Left].number() || !b.types[n.Right].number() || b.mayBeInteger(n) {
			return nil
		}
		if x, y := b.float(n.Left), b.float(n.Right); x != nil && y != nil {
			return arithmetic(n.Operator, x, y)
		}
	case *ast.CallNode:
		return b.call(n)
	case *ast.BuiltinNode:
		return b.rounding(n)
	}
	return nil
}

// mayBeInteger reports whether a number can be an integer in expr, as the sum of an empty list is.
// Its arithmetic then differs from a closure's, in overflow and in the sign of zero.
func (b *builder) mayBeInteger(n node) bool {
	if b.types[n] != Float {
		return true
	}
	switch n := n.(type) {
	case *ast.FloatNode, *ast.IdentifierNode, *ast.PointerNode, *ast.CallNode:
		return false
	case *ast.MemberNode:
		return b.types[n.Node].base != baseView && b.list(n.Node) == nil
	case *ast.UnaryNode:
		return b.mayBeInteger(n.Node)
	case *ast.BinaryNode:
		keepsIntegers := n.Operator == "+" || n.Operator == "-" || n.Operator == "*"
		return n.Operator == "??" || keepsIntegers && b.mayBeInteger(n.Left) && b.mayBeInteger(n.Right)
	case *ast.BuiltinNode:
		if n.Name == "abs" {
			return b.mayBeInteger(n.Arguments[0])
		}
		return !slices.Contains([]string{"floor", "ceil", "round", "float", "mean", "median"}, n.Name)
	}
	return true
}

func arithmetic(op string, x, y floatFunc) floatFunc {
	switch op {
	case "+":
		return func(e *Env) float64 { return x(e) + y(e) }
	case "-":
		return func(e *Env) float64 { return x(e) - y(e) }
	case "*":
		return func(e *Env) float64 { return x(e) * y(e) }
	case "/":
		return func(e *Env) float64 { return x(e) / y(e) }
	case "**", "^":
		return func(e *Env) float64 { return math.Pow(x(e), y(e)) }
	}
	return nil
}

// rounding builds the language's functions of one number.
func (b *builder) rounding(n *ast.BuiltinNode) floatFunc {
	var f func(float64) float64
	switch n.Name {
	case "abs":
		f = func(x float64) float64 {
			if x < 0 {
				return -x
			}
			return x
		}
	case "floor":
		f = math.Floor
	case "ceil":
		f = math.Ceil
	case "round":
		f = math.Round
	default:
		return nil
	}
	x := b.float(n.Arguments[0])
	if x == nil {
		return nil
	}
	return func(e *Env) float64 { return f(x(e)) }
}

func (b *builder) directInt(n node) intFunc {
	if b.types[n] != Int {
		return nil
	}
	if read := readOf(n); read != nil {
		return partClosure(b, read, datum.integer)
	}
	if call := fleetLookup(n); call != nil {
		return func(e *Env) int { return int(call.number(e.Nearest)) }
	}
	if i, ok := recalled(n); ok {
		return func(e *Env) int { return int(e.History.Value(i, e)) }
	}
	switch n := n.(type) {
	case *ast.IntegerNode:
		v := n.Value
		return func(*Env) int { return v }
	case *ast.PointerNode:
		return b.integerPointer(n)
	case *ast.IdentifierNode:
		if v := findVariable(n.Value); v != nil {
			return v.int
		}
	case *ast.MemberNode:
		if a, prev := b.attribute(n); a != nil && a.Int != nil {
			return reading(a.Int, prev)
		}
	case *ast.UnaryNode:
		x := b.int(n.Node)
		if x == nil || n.Operator == "+" {
			return x
		}
		return func(e *Env) int { return -x(e) }
	case *ast.BinaryNode:
		return b.intBinary(n)
	case *ast.CallNode:
		return b.robotCount(n)
	case *ast.BuiltinNode:
		switch n.Name {
		case "count":
			return b.count(n)
		case "len":
			if l := b.list(n.Arguments[0]); l != nil {
				return func(e *Env) int { return len(l(e)) }
			}
			if l := b.textList(n.Arguments[0]); l != nil {
				return func(e *Env) int { return len(l(e)) }
			}
		}
	}
	return nil
}

func (b *builder) intBinary(n *ast.BinaryNode) intFunc {
	if n.Operator == "??" {
		return nil
	}
	x, y := b.int(n.Left), b.int(n.Right)
	if x == nil || y == nil {
		return nil
	}
	switch n.Operator {
	case "+":
		return func(e *Env) int { return x(e) + y(e) }
	case "-":
		return func(e *Env) int { return x(e) - y(e) }
	case "*":
		return func(e *Env) int { return x(e) * y(e) }
	case "%":
		if c, ok := n.Right.(*ast.IntegerNode); ok && c.Value != 0 {
			return func(e *Env) int { return x(e) % c.Value }
		}
		b.mayFail = true
		return remainder(x, y)
	}
	return nil
}

func (b *builder) directText(n node) textFunc {
	if read := readOf(n); read != nil {
		return partClosure(b, read, datum.text)
	}
	if call := fleetLookup(n); call != nil {
		return func(e *Env) string { return call.text(e.Nearest) }
	}
	switch n := n.(type) {
	case *ast.StringNode:
		v := n.Value
		return func(*Env) string { return v }
	case *ast.IdentifierNode:
		if v := findVariable(n.Value); v != nil {
			return v.text
		}
	case *ast.MemberNode:
		if a, prev := b.attribute(n); a != nil && a.Text != nil {
			return reading(a.Text, prev)
		}
	}
	return nil
}

// list builds a closure that returns a list of numbers.
func (b *builder) list(n node) listFunc {
	if m, ok := n.(*ast.MemberNode); ok {
		if a, prev := b.attribute(m); a != nil && a.Floats != nil {
			return reading(a.Floats, prev)
		}
	}
	return b.coverList(n)
}

// textList builds a closure that returns a list of texts.
func (b *builder) textList(n node) textsFunc {
	if m, ok := n.(*ast.MemberNode); ok {
		if a, prev := b.attribute(m); a != nil && a.Texts != nil {
			return reading(a.Texts, prev)
		}
	}
	return nil
}

func (b *builder) directAppender(n node) func([]byte, *Env) []byte {
	if custom := b.customAppender(n); custom != nil {
		return custom
	}
	switch t := b.types[n]; {
	case b.mayBeNil(n):
	case t == Bool:
		if x := b.directBool(n); x != nil {
			return func(dst []byte, e *Env) []byte { return strconv.AppendBool(dst, x(e)) }
		}
	case t == Int:
		if x := b.directInt(n); x != nil {
			return func(dst []byte, e *Env) []byte { return strconv.AppendInt(dst, int64(x(e)), 10) }
		}
	case t == Float:
		if x := b.directFloat(n); x != nil {
			return func(dst []byte, e *Env) []byte { return view.AppendFloat(dst, x(e)) }
		}
	case t == String:
		if x := b.directText(n); x != nil {
			return func(dst []byte, e *Env) []byte { return view.AppendString(dst, x(e)) }
		}
	case t == Floats:
		if x := b.list(n); x != nil {
			return func(dst []byte, e *Env) []byte { return e.member.appendList(dst, x(e)) }
		}
	case t.base == baseView:
		if x := b.view(n); x != nil {
			return func(dst []byte, e *Env) []byte { return view.AppendText(dst, x(e)) }
		}
	}
	return nil
}
