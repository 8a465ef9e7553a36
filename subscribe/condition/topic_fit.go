package condition

import (
	"cmp"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/rosdef"
	"callboard/player"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// CheckTopics returns the first topic, field or type in a program that none of the given topics
// has. They may be those of several robots.
func (c *Compiler) CheckTopics(p *Program, topics []*player.Topic) *Error {
	return c.checkTopics(p, topics, anyPart)
}

// CheckMeasuredTopics is CheckTopics for an expression that must be a number or a boolean.
func (c *Compiler) CheckMeasuredTopics(p *Program, topics []*player.Topic) *Error {
	return c.checkTopics(p, topics, tallyPart)
}

func (c *Compiler) checkTopics(p *Program, topics []*player.Topic, result Type) *Error {
	if p.topics == nil && p.fleet == nil {
		return nil
	}
	tree, problem := parse(p.text, -1, c.names)
	if problem != nil {
		return problem
	}
	k := c.newChecker(p.text)
	if _, problem = k.root(tree.Node, p.typ == Bool); problem != nil {
		return problem
	}
	if p.typ != Bool {
		k.useResult(tree.Node, result)
	}
	return k.fitTopics(tree.Node, topics)
}

func (c *checker) fitTopics(root node, topics []*player.Topic) *Error {
	shapes := map[node][]shape{} // that each part can have
	for _, n := range c.topic.order {
		possible, err := c.shapesOf(n, shapes, topics)
		if err != nil {
			return err
		}
		fits := func(s shape) bool { return s.fits(c.types[n]) }
		if !slices.ContainsFunc(possible, fits) {
			return c.wrong(placeOf(n), "%v", possible[0].usableAs(c.types[n], c.topic.parts[n].text))
		}
		shapes[n] = slices.DeleteFunc(slices.Clone(possible), func(s shape) bool { return !fits(s) })
	}
	var problem *Error
	ast.Find(root, func(n node) bool {
		problem = cmp.Or(problem, c.fitComparison(n, shapes))
		return false
	})
	for _, inner := range c.topic.inner {
		problem = cmp.Or(problem, inner.fitTopics(inner.tree.Node, topics))
	}
	return problem
}

// placeOf returns the node whose place stands for a part.
func placeOf(n node) node {
	switch n := n.(type) {
	case *ast.MemberNode:
		return n.Property
	case *ast.CallNode:
		return n.Arguments[0]
	}
	return n
}

// shapesOf returns at least one shape of a part, given those of the parts before it.
func (c *checker) shapesOf(n node, shapes map[node][]shape, topics []*player.Topic) ([]shape, *Error) {
	var owner node
	var step partStep
	switch n := n.(type) {
	case *ast.CallNode:
		return c.topicShapes(n, topics)
	case *ast.IdentifierNode:
		return shapes[*c.bound[n]], nil
	case *ast.SliceNode:
		return shapes[n.Node], nil
	case *ast.BuiltinNode:
		if !findFunction(n.Name).run.mayBeNil { // it returns a list
			return shapes[n.Arguments[0]], nil
		}
		owner = n.Arguments[0]
	case *ast.PointerNode:
		owner = *c.bound[n]
	case *ast.MemberNode:
		owner = n.Node
		if name, ok := n.Property.(*ast.StringNode); ok {
			step = partStep{named: true, field: name.Value}
		}
	}
	step.owner = c.topic.parts[owner].text
	var possible []shape
	var failure error
	for _, s := range shapes[owner] {
		next, _, err := step.shapeIn(s)
		if err == nil {
			err = fixedIndexError(n, s, step.owner)
		}
		if err == nil {
			possible = append(possible, next)
		}
		failure = cmp.Or(failure, err)
	}
	if possible == nil {
		return nil, c.wrong(placeOf(n), "%v", failure)
	}
	return possible, nil
}

// fixedIndexError reports a constant index beyond an array whose length is part of its type.
func fixedIndexError(n node, owner shape, text string) error {
	member, ok := n.(*ast.MemberNode)
	if !ok || owner.kind() != rosdef.Array || owner.chosen || owner.typ.Length == 0 {
		return nil
	}
	if index, fixed := fixedInt(member.Property); fixed && (index >= owner.typ.Length || index < -owner.typ.Length) {
		return failuref("index out of range: %d (`%s` has %d elements)", index, text, owner.typ.Length)
	}
	return nil
}

func (c *checker) topicShapes(n node, topics []*player.Topic) (possible []shape, _ *Error) {
	name := c.topic.parts[n].topic
	var failure error
	for _, t := range topics {
		if !t.HasName(name) {
			continue
		}
		typ, err := view.TopicType(t)
		if err == nil {
			possible = append(possible, shape{typ: typ})
		}
		failure = cmp.Or(failure, err)
	}
	written := player.PlainTopicName(name)
	switch {
	case possible != nil:
		return possible, nil
	case failure != nil:
		return nil, c.wrong(placeOf(n), "the topic %s cannot be decoded: %v", quoted(written), failure)
	}
	return nil, c.wrong(placeOf(n), "unknown topic %s%s", quoted(written), topicHint(written, topics))
}

func (c *checker) fitComparison(n node, shapes map[node][]shape) *Error {
	b, ok := n.(*ast.BinaryNode)
	if !ok || flipped[b.Operator] == "" || !c.isPart(b.Left) || !c.isPart(b.Right) {
		return nil
	}
	comparison := partComparison{b.Operator, c.topic.parts[b.Left].text, c.topic.parts[b.Right].text}
	var failure error
	for _, x := range shapes[b.Left] {
		for _, y := range shapes[b.Right] {
			if failure = comparison.check(x, y); failure == nil {
				return nil
			}
		}
	}
	return c.wrong(n, "%v", failure)
}

// topicHint ends the message about an unknown topic.
func topicHint(name string, topics []*player.Topic) string {
	if len(topics) == 0 {
		return ": the recording has no ROS topics"
	}
	var known []string
	for _, t := range topics {
		known = appendNew(known, cmp.Or(t.Relative(), t.Name))
		known = appendNew(known, t.Name)
	}
	for _, other := range known {
		if strings.HasSuffix("/"+other, "/"+strings.TrimPrefix(name, "/")) {
			return suggest(other)
		}
	}
	if best := problem.Nearest(name, known); best != "" {
		return suggest(best)
	}
	return ": `callboard check FILE` lists the topics"
}

// fieldHint ends the message about an unknown field of a message.
func fieldHint(t *rosdef.Type, name string) string {
	known := t.FieldNames()
	if view.ComponentType(t) != nil {
		known = append(known, componentsField)
	}
	for _, k := range t.Constants {
		known = append(known, k.Name)
	}
	return listedHint(name, known)
}

// listedHint suggests the nearest known field, or else lists them.
func listedHint(name string, known []string) string {
	const maxListed = 12
	if best := problem.Nearest(name, known); best != "" {
		return suggest(best)
	}
	if len(known) == 0 {
		return ": it has no fields"
	}
	if len(known) > maxListed {
		known = append(known[:maxListed], "…")
	}
	return "; it has " + strings.Join(known, ", ")
}
