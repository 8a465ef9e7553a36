package condition

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// childSlots returns the places of a node's children. The name of a called function is none.
// It is inlined, so the places of a few children need no allocation.
func childSlots(n node) []*node { return appendChildSlots(make([]*node, 0, 4), n) }

func appendChildSlots(slots []*node, n node) []*node {
	each := func(list []node) {
		for i := range list {
			slots = append(slots, &list[i])
		}
	}
	switch n := n.(type) {
	case *ast.UnaryNode:
		return append(slots, &n.Node)
	case *ast.BinaryNode:
		return append(slots, &n.Left, &n.Right)
	case *ast.MemberNode:
		return append(slots, &n.Node, &n.Property)
	case *ast.SliceNode:
		return append(slots, &n.Node, &n.From, &n.To) // a bound may be nil
	case *ast.PredicateNode:
		return append(slots, &n.Node)
	case *ast.VariableDeclaratorNode:
		return append(slots, &n.Value, &n.Expr)
	case *ast.ConditionalNode:
		return append(slots, &n.Cond, &n.Exp1, &n.Exp2)
	case *ast.PairNode:
		return append(slots, &n.Key, &n.Value)
	case *ast.CallNode:
		each(n.Arguments)
	case *ast.BuiltinNode:
		each(n.Arguments)
	case *ast.SequenceNode:
		each(n.Nodes)
	case *ast.ArrayNode:
		each(n.Nodes)
	case *ast.MapNode:
		each(n.Pairs)
	}
	return slots
}

// shallowCopy returns a node whose children can be replaced without changing n.
func shallowCopy(n node) node {
	switch n := n.(type) {
	case *ast.UnaryNode:
		return &ast.UnaryNode{Operator: n.Operator, Node: n.Node}
	case *ast.PredicateNode:
		return &ast.PredicateNode{Node: n.Node}
	case *ast.VariableDeclaratorNode:
		return &ast.VariableDeclaratorNode{Name: n.Name, Value: n.Value, Expr: n.Expr}
	case *ast.ConditionalNode:
		return &ast.ConditionalNode{Cond: n.Cond, Exp1: n.Exp1, Exp2: n.Exp2}
	case *ast.SequenceNode:
		return &ast.SequenceNode{Nodes: slices.Clone(n.Nodes)}
	case *ast.ArrayNode:
		return &ast.ArrayNode{Nodes: slices.Clone(n.Nodes)}
	case *ast.MapNode:
		return &ast.MapNode{Pairs: slices.Clone(n.Pairs)}
	}
	return n
}

// calledFunction returns the function that a node calls, and its arguments. The function is nil for
// any other node, also for a call that the resolver has made.
func calledFunction(n node) (*Function, []node) {
	switch n := n.(type) {
	case *ast.BuiltinNode:
		return findFunction(n.Name), n.Arguments
	case *ast.CallNode:
		if name, ok := n.Callee.(*ast.IdentifierNode); ok {
			return findFunction(name.Value), n.Arguments
		}
	}
	return nil, nil
}

// removeChains replaces each chain such as a?.b.c by a?.b?.c, so that no later stage needs chains.
// The parser shares nodes, and the tree is not checked yet, so it skips those that it has seen.
func removeChains(at *node, seen map[node]bool) {
	for {
		chain, isChain := (*at).(*ast.ChainNode)
		if !isChain {
			break
		}
		markOptional(chain.Node)
		*at = chain.Node
	}
	if seen[*at] {
		return
	}
	seen[*at] = true
	for _, child := range childSlots(*at) {
		removeChains(child, seen)
	}
}

func markOptional(n node) bool {
	member, ok := n.(*ast.MemberNode)
	if !ok {
		return false
	}
	member.Optional = markOptional(member.Node) || member.Optional
	return member.Optional
}

// countNodes returns the size of some trees, in which a shared node counts for each use. It stops
// soon after limit.
func countNodes(limit int, trees ...node) int {
	all := slices.Clone(trees)
	for i := 0; i < len(all) && len(all) <= limit; i++ {
		for _, child := range childSlots(all[i]) {
			all = append(all, *child)
		}
	}
	return len(all)
}
