package condition

import (
	"slices"
	"strings"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// The type of a topic is known only at run time. As with custom, the checker takes each part of a
// message for a number, and changes that where the surrounding expression needs another type.

// The types of parts of a message that are used without conversion.
var (
	anyPart   = Type{base: basePart}
	partList  = Type{base: baseList, elem: basePart}
	sizedPart = Type{base: basePart, elem: baseList} // the argument of len
	tallyPart = Type{base: basePart, elem: baseBool} // a number, or a boolean that counts as 1

	scalarPart = Type{base: basePart, elem: baseString} // a number, a string or a boolean
	keyedPart  = Type{base: basePart, elem: baseMap}    // a list of strings, or a message with its field names
)

const maxTopicName = 256

// topicUses is what the checker has found of topics.
type topicUses struct {
	topicInputs
	parts   map[node]*topicPart
	order   []node     // the keys of parts, each after its owner
	inner   []*checker // of the arguments of fleet functions
	lowered map[node]node
}

// topicPart is a node whose value is a message or a part of one.
type topicPart struct {
	text     string
	topic    string // the name, if the node is the call of topic
	previous bool
	mayBeNaN bool // it is compared with itself, or sampled
	isPicked bool // it is reached through a local, or belongs to an element that is chosen at run time

	isCompared bool // with another part
}

func (c *checker) isPart(n node) bool { return c.topic.parts[n] != nil }

// addPart records a part of the message that owner belongs to.
func (c *checker) addPart(n, owner node) Type {
	if c.topic.parts == nil {
		c.topic.parts = map[node]*topicPart{}
		c.allowCoercion()
	}
	if !c.isPart(n) {
		c.topic.parts[n] = &topicPart{text: n.String(), isPicked: c.isPicked(n, owner)}
		c.topic.order = append(c.topic.order, n)
	}
	return Float
}

// isPicked returns topicPart.isPicked for a new part. A loop or a temporal function skips NaN itself.
func (c *checker) isPicked(n, owner node) bool {
	switch n.(type) {
	case *ast.CallNode, *ast.PointerNode:
		return false
	case *ast.MemberNode:
		return c.topic.parts[owner].isPicked
	}
	return c.topic.parts[owner].isPicked || !c.predicate && !c.argument
}

// usePart gives a checked node a type if it is a part of a message, and reports whether it is.
func (c *checker) usePart(n node, as Type) bool {
	if c.isPart(n) {
		c.types[n] = as
	}
	return c.isPart(n)
}

// useResult is usePart for the result of an expression, which may follow declarations.
func (c *checker) useResult(root node, as Type) bool { return c.usePart(resultOf(root), as) }

// resultOf returns the node that gives an expression its value.
func resultOf(n node) node {
	switch n := n.(type) {
	case *ast.VariableDeclaratorNode:
		return resultOf(n.Expr)
	case *ast.SequenceNode:
		return resultOf(n.Nodes[len(n.Nodes)-1])
	}
	return n
}

// isTopicCall reports whether a call is topic(…) or prev.topic(…).
func isTopicCall(n *ast.CallNode) (is, previous bool) {
	switch callee := n.Callee.(type) {
	case *ast.IdentifierNode:
		return callee.Value == "topic", false
	case *ast.MemberNode:
		return callee.String() == "prev.topic", true
	}
	return false, false
}

// checkTopicName checks the argument of topic.
func checkTopicName(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Float, err
	}
	name, ok := k.args[0].(*ast.StringNode)
	if !ok {
		return Float, c.wrong(k.args[0], "`topic` takes the name of a ROS topic in quotes, such as \"cmd_vel\"")
	}
	if strings.Trim(name.Value, "/") == "" || len(name.Value) > maxTopicName || strings.ContainsAny(name.Value, " *?\t\n") {
		return Float, c.wrong(name, "%s is not the name of a topic; expected one such as \"cmd_vel\" or \"/diagnostics\"", quoted(name.Value))
	}
	return c.visit(name)
}

func (c *checker) topicCall(n *ast.CallNode, previous bool) (Type, *Error) {
	if _, err := checkTopicName(c, call{node: n.Callee, name: "topic", args: n.Arguments}); err != nil {
		return Float, err
	}
	name := c.topicName(n.Arguments[0].(*ast.StringNode).Value)
	c.addPart(n, nil)
	c.topic.parts[n].topic = name
	c.topic.parts[n].previous = previous
	c.named |= view.KindTopic.Set()
	c.needs |= view.KindTopic.Set()
	c.topic.named = appendNew(c.topic.named, name)
	if previous {
		c.topic.previous = appendNew(c.topic.previous, name)
	} else {
		c.topic.latest = appendNew(c.topic.latest, name)
	}
	return Float, nil
}

// partMember checks a field or an element of a part.
func (c *checker) partMember(n *ast.MemberNode) (Type, *Error) {
	c.usePart(n.Node, anyPart)
	if _, named := n.Property.(*ast.StringNode); named {
		return c.addPart(n, n.Node), nil
	}
	if err := c.index(&n.Property, "a list index"); err != nil {
		return Float, err
	}
	t := c.addPart(n, n.Node)
	if _, isFixed := fixedInt(n.Property); !isFixed && !c.predicate {
		c.topic.parts[n].isPicked = true
	}
	return t, nil
}

// typePartOperands gives types to those operands that are parts, where coerceOperands cannot.
func (c *checker) typePartOperands(n *ast.BinaryNode) {
	switch {
	case n.Operator != "in" || !c.isPart(n.Right):
	case c.untyped(n.Left, anyValue, map[node]bool{}) || c.types[n.Left].mayBe(anyList) || c.types[n.Left] == anyMap:
		c.usePart(n.Right, anyList)
	case c.types[n.Left] == String:
		c.usePart(n.Right, keyedPart)
	case c.types[n.Left].number():
		c.usePart(n.Right, Floats)
	default:
		c.usePart(n.Right, list(c.types[n.Left]))
	}
}

// compareParts checks a comparison of two parts, which happens in whichever type they share.
func (c *checker) compareParts(n *ast.BinaryNode) bool {
	if flipped[n.Operator] == "" || !c.isPart(n.Left) || !c.isPart(n.Right) {
		return false
	}
	c.usePart(n.Left, anyPart)
	c.usePart(n.Right, anyPart)
	left := c.topic.parts[n.Left]
	right := c.topic.parts[n.Right]
	left.mayBeNaN = left.text == right.text
	right.mayBeNaN = left.mayBeNaN
	left.isCompared = true
	right.isCompared = true
	return true
}

// agedTopic returns the name in the checked argument of age, or "" if that is no topic.
func (c *checker) agedTopic(n node) string {
	if part := c.topic.parts[n]; part != nil && !part.previous {
		c.usePart(n, anyPart)
		return part.topic
	}
	return ""
}

// excuseSampledParts leaves it to a temporal function to notice NaN in its arguments.
func (c *checker) excuseSampledParts(arguments []node) {
	for _, argument := range arguments {
		ast.Find(argument, func(n node) bool {
			if c.isPart(n) {
				c.topic.parts[n].mayBeNaN = true
			}
			return false
		})
	}
}

// topicInputs returns what a resolved tree reads of topics, or nil.
func (c *checker) topicInputs() *topicInputs {
	if len(c.topic.named) == 0 {
		return nil
	}
	inputs := c.topic.topicInputs
	inputs.fields = slices.Clip(inputs.fields)
	return &inputs
}
