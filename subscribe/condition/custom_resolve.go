package condition

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// resolveCustom renames a field of custom to its accessor, and makes a comparison false
// unless its fields exist with the expected types. Children are resolved first.
func (c *checker) resolveCustom(at *node) {
	if c.custom.nodes == nil || c.custom.guarded[*at] {
		return
	}
	switch n := (*at).(type) {
	case *ast.MemberNode:
		if name := c.custom.nodes[n]; name != "" {
			n.Property = &ast.StringNode{Value: accessor(name, c.readerOf(n))}
		}
	case *ast.UnaryNode:
		// The parser turns `a not in b` into a negation, but it is one comparison.
		and, ok := n.Node.(*ast.BinaryNode)
		if ok && c.custom.guarded[and] && and.Operator == "&&" && n.Location().From > and.Location().From {
			n.Node, and.Right, *at = and.Right, n, and
		}
	case *ast.BinaryNode:
		switch {
		case flipped[n.Operator] != "" && c.isRequiredField(n.Left) && c.isRequiredField(n.Right):
			*at = c.compareFields(n)
		case flipped[n.Operator] != "" || slices.Contains([]string{"in", "contains", "startsWith", "endsWith", "matches"}, n.Operator):
			*at = c.guard(n, n.Left, n.Right)
		}
	case *ast.BuiltinNode:
		if n.Name == "hasPrefix" || n.Name == "hasSuffix" {
			*at = c.guard(n, n.Arguments...)
		}
	}
}

func (c *checker) isRequiredField(n node) bool {
	return c.custom.nodes[n] != "" && !c.custom.optional[n]
}

// readerOf returns how a field of custom is read.
func (c *checker) readerOf(field node) string {
	if c.custom.optional[field] {
		return optionalPrefix + c.types[field].Name()
	}
	return c.types[field].Name()
}

// guard returns a comparison preceded by tests that the fields in its operands exist.
func (c *checker) guard(comparison node, operands ...node) node {
	c.custom.guarded[comparison] = true
	fields := c.fieldsIn(operands, map[node]bool{})
	if len(fields) == 0 {
		return comparison
	}
	exist := c.exists(fields[0], c.types[fields[0]])
	for _, f := range fields[1:] {
		exist = c.join("&&", exist, c.exists(f, c.types[f]))
	}
	guarded := c.join("&&", exist, comparison)
	guarded.SetLocation(operands[0].Location())
	return guarded
}

// fieldsIn lists the fields that values are computed from. It skips inner conditions,
// which have guards of their own, and branches, which may not be taken.
func (c *checker) fieldsIn(values []node, seen map[node]bool) (fields []node) {
	for _, n := range values {
		if seen[n] {
			continue
		}
		if seen[n] = true; c.custom.nodes[n] != "" {
			fields = append(fields, n)
		}
		var parts []node
		switch n := n.(type) {
		case *ast.IdentifierNode:
			if value := c.bound[n]; value != nil {
				fields = append(fields, c.fieldsIn([]node{*value}, seen)...)
			}
		case *ast.UnaryNode:
			parts = []node{n.Node}
		case *ast.BinaryNode:
			parts = []node{n.Left, n.Right}
			if n.Operator == "??" { // the default is read only if the field is absent
				parts = parts[:1]
			}
		case *ast.MemberNode:
			parts = []node{n.Node, n.Property}
		case *ast.SliceNode:
			parts = []node{n.Node}
		case *ast.BuiltinNode:
			parts = n.Arguments
		case *ast.CallNode:
			parts = n.Arguments
		}
		if c.types[n] != Bool {
			fields = append(fields, c.fieldsIn(parts, seen)...)
		}
	}
	return fields
}

// compareFields compares two fields in whichever type they share at run time.
func (c *checker) compareFields(n *ast.BinaryNode) node {
	as := func(t Type) node {
		both := c.join("&&", c.exists(n.Left, t), c.exists(n.Right, t))
		return c.join("&&", both, c.join(n.Operator, c.access(n.Left, t.Name(), t), c.access(n.Right, t.Name(), t)))
	}
	ordered := c.join("||", as(Float), as(String))
	if n.Operator == "==" || n.Operator == "!=" {
		return c.join("||", ordered, as(Bool))
	}
	return ordered
}

// exists tests that a field has a type, or is absent if it may be.
func (c *checker) exists(field node, t Type) node {
	hasType := c.access(field, "is "+t.Name(), Bool)
	if c.custom.optional[field] {
		return c.join("||", hasType, c.access(field, "is absent", Bool))
	}
	return hasType
}

func (c *checker) access(field node, reader string, result Type) node {
	n := &ast.MemberNode{Node: field.(*ast.MemberNode).Node, Property: &ast.StringNode{Value: accessor(c.custom.nodes[field], reader)}}
	c.types[n] = result
	return n
}

// join makes a boolean operator that needs no guard.
func (c *checker) join(operator string, left, right node) node {
	n := &ast.BinaryNode{Operator: operator, Left: left, Right: right}
	c.types[n], c.custom.guarded[n] = Bool, true
	return n
}
