package condition

import (
	"slices"

	"callboard/player/iface"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// A field of custom has no declared type. The checker takes it for a number, and
// changes that where the surrounding expression needs a string or a boolean.

// CustomFields returns the fields of custom that the expression names.
func (p *Program) CustomFields() []string {
	if p.custom == nil {
		return nil
	}
	return slices.Clone(*p.custom)
}

// customUses are the fields of custom in a tree.
type customUses struct {
	names   []string
	nodes   map[node]string // the field that each reads
	guarded map[node]bool   // comparisons that the resolver has handled
}

func (c *checker) customField(n *ast.MemberNode, name *ast.StringNode) (Type, *Error) {
	if !iface.ValidCustomName(name.Value) {
		return Type{}, c.wrong(name, "%s is not a field name; expected up to %d ASCII letters, digits and underscores", quoted(name.Value), iface.MaxCustomName)
	}
	c.allowCoercion()
	if c.custom.nodes[n] = name.Value; !slices.Contains(c.custom.names, name.Value) {
		c.custom.names = append(c.custom.names, name.Value)
	}
	return Float, nil
}

// allowCoercion makes coerce look at nodes, which most trees do not need.
func (c *checker) allowCoercion() {
	if c.custom.nodes == nil {
		c.custom.nodes = map[node]string{}
		c.custom.guarded = map[node]bool{}
	}
}

// coerce gives a checked node the wanted type if its value is a field of custom or a topic. It
// returns the node's type.
func (c *checker) coerce(n node, want Type) Type {
	if c.custom.nodes != nil && (want == Bool || want == String) {
		if path := map[node]bool{}; c.untyped(n, want, path) {
			for part := range path {
				c.types[part] = want
			}
		}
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
	case *ast.PredicateNode:
		return c.untyped(n.Node, want, path)
	case *ast.CallNode:
		return passesOnCustom(n)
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
	case "in":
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
