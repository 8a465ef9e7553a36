package condition

import (
	"slices"

	"callboard/player/iface"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// A field of custom has no declared type. The checker takes it for a number, and
// changes that where the surrounding expression needs a string or a boolean.

// CustomFields returns the fields of custom that the expression needs.
func (p *Program) CustomFields() []string {
	if p.custom == nil {
		return nil
	}
	return slices.Clone(*p.custom)
}

// customUses are the fields of custom in a tree.
type customUses struct {
	order   []node          // the keys of nodes
	nodes   map[node]string // the field that each reads
	guarded map[node]bool   // comparisons that the resolver has handled

	optional map[node]bool // the fields that are nil if they are absent
}

func (c *checker) customField(n *ast.MemberNode, name *ast.StringNode) (Type, *Error) {
	if !iface.ValidCustomName(name.Value) {
		return Type{}, c.wrong(name, "%s is not a field name; expected up to %d ASCII letters, digits and underscores", quoted(name.Value), iface.MaxCustomName)
	}
	c.allowCoercion()
	c.custom.nodes[n] = name.Value
	c.custom.order = append(c.custom.order, n)
	return Float, nil
}

// requiredNames returns the fields that are read without a default.
func (u *customUses) requiredNames() (names []string) {
	for _, n := range u.order {
		if !u.optional[n] {
			names = appendNew(names, u.nodes[n])
		}
	}
	return names
}

// allowAbsence makes a checked node nil if it is a field of custom that a reading lacks.
func (c *checker) allowAbsence(n node) {
	n = c.unwrap(n)
	if c.custom.nodes[n] != "" {
		c.custom.optional[n] = true
	}
	if chain, ok := n.(*ast.BinaryNode); ok && chain.Operator == "??" {
		c.allowAbsence(chain.Right)
	}
}

// allowCoercion makes coerce look at nodes, which most trees do not need.
func (c *checker) allowCoercion() {
	if c.custom.nodes == nil {
		c.custom.nodes = map[node]string{}
		c.custom.optional = map[node]bool{}
		c.custom.guarded = map[node]bool{}
	}
}

// coerce gives a checked node the wanted type if its value is a field of custom or a topic. It
// returns the node's type.
func (c *checker) coerce(n node, want Type) Type {
	if c.custom.nodes == nil || want.number() {
		return c.types[n]
	}
	if array, ok := n.(*ast.ArrayNode); ok && (want.base == baseList || want == anyValue) {
		return c.coerceElements(array, want.element())
	}
	if c.isPart(n) && c.types[n].base == baseList { // typePartOperands has chosen
		return c.types[n]
	}
	if want != Bool && want != String {
		want = anyValue
	}
	if path := map[node]bool{}; c.untyped(n, want, path) {
		for part := range path {
			c.types[part] = want
		}
	}
	return c.types[n]
}

// assume is coerce for a value that leaves the expression, such as its result. If only the
// evaluation can tell its type, that fails unless it is the wanted one.
func (c *checker) assume(n node, want Type) Type {
	if c.coerce(n, want) == anyValue {
		c.types[n] = want
	}
	return c.types[n]
}

// untyped reports whether n only passes on fields of custom. It adds the nodes that do so to path.
func (c *checker) untyped(n node, want Type, path map[node]bool) bool {
	if path[n] {
		return true
	}
	path[n] = true
	if c.isPart(n) {
		return true
	}
	switch n := n.(type) {
	case *ast.ConditionalNode:
		return c.untyped(n.Exp1, want, path) && c.untyped(n.Exp2, want, path)
	case *ast.VariableDeclaratorNode:
		return c.untyped(n.Expr, want, path)
	case *ast.BinaryNode:
		return n.Operator == "??" && c.untyped(n.Left, want, path) && c.untyped(n.Right, want, path)
	case *ast.PredicateNode:
		return c.untyped(n.Node, want, path)
	case *ast.CallNode:
		return passesOnCustom(n) && want != anyValue
	case *ast.IdentifierNode:
		return c.bound[n] != nil && c.untyped(*c.bound[n], want, path)
	}
	return c.custom.nodes[n] != ""
}

// coerceOperands returns the types of an operator's checked operands.
func (c *checker) coerceOperands(n *ast.BinaryNode, l, r Type) (Type, Type) {
	if c.custom.nodes == nil {
		return l, r
	}
	switch n.Operator {
	case "&&", "||", "and", "or":
		l, r = Bool, Bool
	case "contains", "startsWith", "endsWith", "matches":
		l, r = String, String
	case "-", "*", "/", "**", "^":
		return l, r
	case "in":
		if r.base != baseList {
			return c.coerce(n.Left, anyValue), r
		}
		r = c.coerce(n.Right, list(l))
		return c.coerce(n.Left, r.element()), r
	}
	return c.coerce(n.Left, r), c.coerce(n.Right, l)
}

// coerceArgument returns the type of a checked argument, preferring one that is accepted.
func (c *checker) coerceArgument(n node, accepts func(Type) bool) Type {
	for _, t := range [...]Type{Float, String, Bool} {
		if accepts(t) {
			return c.coerce(n, t)
		}
	}
	return c.types[n]
}

func isCustom(t Type) bool { return t.base == baseView && t.kind == view.KindCustom }
