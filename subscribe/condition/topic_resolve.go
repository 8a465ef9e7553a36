package condition

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// The resolver replaces each part of a message by a call that no text can spell. Its arguments are
// the start of the path, which is the environment or another part, and a constant *topicRead.

const (
	partElementName = "topic element" // takes a part, a *topicRead and an index
	partCompareName = "topic compare" // takes two parts and the *partComparison
)

// readerName returns the function that reads a part as a type.
func readerName(as Type) string { return "topic as " + partReaders[as].name }

// resolvePart rewrites a node whose children are resolved.
func (c *checker) resolvePart(at *node) {
	if c.topic.parts == nil {
		return
	}
	n := *at
	if c.topic.lowered == nil {
		c.topic.lowered = map[node]node{}
	}
	if c.topic.lowered[n] == nil { // chained comparisons share nodes
		c.topic.lowered[n] = c.lower(n)
	}
	*at = c.topic.lowered[n]
}

func (c *checker) lower(n node) node {
	switch n := n.(type) {
	case *ast.BinaryNode:
		left := readOf(n.Left)
		right := readOf(n.Right)
		if flipped[n.Operator] != "" && left != nil && right != nil && left.as == anyPart && right.as == anyPart {
			c.topic.fields = appendRooted(c.topic.fields, left, right)
			comparison := &partComparison{operator: n.Operator, left: left.text, right: right.text}
			return c.hiddenCall(n, partCompareName, Bool, n.Left, n.Right, &ast.ConstantNode{Value: comparison})
		}
		if flipped[n.Operator] != "" {
			n.Left = c.comparedWith(n.Left, c.types[n.Right])
			n.Right = c.comparedWith(n.Right, c.types[n.Left])
		}
	case *ast.BuiltinNode:
		if n.Name == "len" && readOf(n.Arguments[0]) != nil {
			c.types[n.Arguments[0]] = Int
			return n.Arguments[0]
		}
	}
	part := c.topic.parts[n]
	if part == nil {
		return n
	}
	start, read := c.pathOf(n, part)
	read.text = part.text
	read.as = c.types[n]
	read.mayBeNaN = part.mayBeNaN
	isComputedWith := read.as == Float || read.as == scalarPart || part.isCompared
	read.refusesNaN = isComputedWith && part.isPicked && !part.mayBeNaN
	if read.topic != "" && len(read.steps) > 0 && read.steps[0].field == componentsField {
		c.topic.gathered = appendNew(c.topic.gathered, read.topic)
	}
	isSingle := read.as == Float || read.as == Int || read.as == Bool || read.as == String || read.as == scalarPart
	if isSingle {
		c.topic.fields = appendRooted(c.topic.fields, read)
	}
	return c.hiddenCall(n, readerName(read.as), read.as, start, &ast.ConstantNode{Value: read})
}

// comparedWith returns an operand that can be compared with a plain value. In `0 < a < b`, the two
// comparisons share the node of a, which the checker has left unconverted for the second.
func (c *checker) comparedWith(operand node, other Type) node {
	shared := readOf(operand)
	if shared == nil || shared.as != anyPart {
		return operand
	}
	read := *shared
	read.as = Float
	if other == String {
		read.as = String
	}
	c.topic.fields = appendRooted(c.topic.fields, &read)
	return c.hiddenCall(operand, readerName(read.as), read.as, operand.(*ast.CallNode).Arguments[0], &ast.ConstantNode{Value: &read})
}

// appendRooted appends the reads that start at a topic.
func appendRooted(list []*topicRead, reads ...*topicRead) []*topicRead {
	for _, read := range reads {
		if read.topic != "" {
			list = append(list, read)
		}
	}
	return list
}

// pathOf returns where a part's path starts, and its steps. The start contains no node of
// topicUses.parts, so that a second visit changes nothing.
func (c *checker) pathOf(n node, part *topicPart) (start node, read *topicRead) {
	switch n := n.(type) {
	case *ast.CallNode:
		return &ast.IdentifierNode{Value: "$env"}, &topicRead{topic: part.topic, previous: part.previous}
	case *ast.MemberNode:
		return c.memberPath(n)
	case *ast.IdentifierNode:
		start = new(*n)
	case *ast.PointerNode:
		start = new(*n)
	case *ast.SliceNode:
		start = new(*n)
	case *ast.BuiltinNode:
		start = new(*n)
	}
	return start, &topicRead{}
}

func (c *checker) memberPath(n *ast.MemberNode) (start node, read *topicRead) {
	owner := readOf(n.Node)
	step := partStep{owner: owner.text, optional: n.Optional}
	if name, named := n.Property.(*ast.StringNode); named {
		step.field = name.Value
		step.named = true
	} else if index, fixed := fixedInt(n.Property); fixed {
		step.index = index
	} else {
		return c.hiddenCall(n, partElementName, anyPart, n.Node, &ast.ConstantNode{Value: step}, n.Property), &topicRead{}
	}
	read = &topicRead{topic: owner.topic, previous: owner.previous, steps: append(slices.Clip(owner.steps), step)}
	return n.Node.(*ast.CallNode).Arguments[0], read
}

func (c *checker) hiddenCall(replaced node, name string, result Type, arguments ...node) node {
	call := &ast.CallNode{Callee: &ast.IdentifierNode{Value: name}, Arguments: arguments}
	call.SetLocation(replaced.Location())
	c.types[call] = result
	return call
}

// readOf returns what a resolved node reads of a message, or nil.
func readOf(n node) *topicRead {
	if k, ok := n.(*ast.CallNode); ok && len(k.Arguments) == 2 {
		if constant, ok := k.Arguments[1].(*ast.ConstantNode); ok {
			read, _ := constant.Value.(*topicRead)
			return read
		}
	}
	return nil
}

// partClosure builds the closure of a read that starts at a topic. It returns nil for the others,
// which need expr's machine.
func partClosure[T any](b *builder, read *topicRead, convert func(datum) T) func(*Env) T {
	if b.inLoop || read.topic == "" {
		return nil
	}
	b.mayFail = true
	return func(e *Env) (value T) {
		d, err := read.fromTopic(e)
		if err != nil {
			e.fail(failure{other: err})
			return value
		}
		return convert(d)
	}
}
