package condition

import (
	"maps"
	"slices"

	"github.com/expr-lang/expr/ast"
)

// coverContext holds what the whole text says about its loops. Terms and temporal arguments are
// compiled apart, so they inherit it.
type coverContext struct {
	effects   map[node]trend // of a count or search: how the whole text changes as it finds more
	hasChecks bool           // a loop drops near ranges, so any count may be its guard
}

// coverContextOf examines a checked tree before it is resolved.
func (c *checker) coverContextOf(root node) *coverContext {
	if ast.Find(root, isPredicate) == nil {
		return &coverContext{}
	}
	tracer := effectTracer{checker: c, seen: map[node]trend{}, effects: map[node]trend{}}
	if c.types[root] == Bool {
		tracer.trace(root, rising)
	} else {
		tracer.trace(root, irregular)
	}
	context := &coverContext{effects: tracer.effects}
	scratch := c.newBuilder()
	scratch.types = maps.Clone(c.types)
	finder := scratch.newCoverFinder(c.loopUses(root, context))
	context.hasChecks = ast.Find(root, finder.needsCheck) != nil
	return context
}

// needsCheck reports whether a node is a loop with a lower bound that does more than count.
func (f *coverFinder) needsCheck(n node) bool {
	loop, ok := n.(*ast.BuiltinNode)
	if !ok || bodyOf(loop) == nil {
		return false
	}
	s := f.sieveOf(loop)
	if s.test == nil {
		return false
	}
	bound := f.lowerBoundOf(s.test, s.negated)
	return bound.exists && (!s.counts || bound.hasOtherTests)
}

func isPredicate(n node) bool {
	_, ok := n.(*ast.PredicateNode)
	return ok
}

// effectTracer finds coverContext.effects. True counts as greater than false.
type effectTracer struct {
	*checker
	seen    map[node]trend
	effects map[node]trend
}

// trace takes the trend of the whole text as a node grows.
func (t *effectTracer) trace(n node, effect trend) {
	n = t.unwrap(n)
	effect = effect.plus(t.seen[n])
	if n == nil || t.seen[n] == effect {
		return
	}
	t.seen[n] = effect
	switch n := n.(type) {
	case *ast.PredicateNode:
		t.trace(n.Node, effect)
	case *ast.UnaryNode:
		if n.Operator != "+" {
			effect = effect.reversed()
		}
		t.trace(n.Node, effect)
	case *ast.BinaryNode:
		t.traceOperand(n.Left, n.Operator, n.Right, effect)
		switch {
		case flipped[n.Operator] != "":
			t.traceOperand(n.Right, flipped[n.Operator], n.Left, effect)
		case n.Operator == "-", n.Operator == "/":
			t.traceOperand(n.Right, n.Operator, n.Left, effect.reversed())
		default:
			t.traceOperand(n.Right, n.Operator, n.Left, effect)
		}
	case *ast.ConditionalNode:
		t.trace(n.Exp1, effect)
		t.trace(n.Exp2, effect)
		switch {
		case t.isZero(n.Exp1), t.isLiteral(n.Exp2, true):
			t.trace(n.Cond, effect.reversed())
		case t.isZero(n.Exp2), t.isLiteral(n.Exp1, true):
			t.trace(n.Cond, effect)
		default:
			t.trace(n.Cond, irregular)
		}
	default:
		t.traceCall(n, effect)
	}
}

// traceOperand traces x in `x operator other`.
func (t *effectTracer) traceOperand(x node, operator string, other node, effect trend) {
	_, isNil := t.unwrap(other).(*ast.NilNode)
	switch operator {
	case "&&", "and", "||", "or", "+", "-", ">", ">=":
	case "<", "<=":
		effect = effect.reversed()
		if operator == "<" && t.isZero(other) { // not even an empty count satisfies it
			effect = irregular
		}
	case "==", "!=":
		if (isNil || t.isZero(other)) == (operator == "==") {
			effect = effect.reversed()
		}
		if search := t.unwrap(x); isNil && slices.Contains(findFunctions, functionName(search)) {
			t.effects[search] = t.effects[search].plus(effect)
			t.traceChildren(search, irregular)
			return
		}
	case "*", "/":
		if t.constantOrNaN(other) < 0 {
			effect = effect.reversed()
		}
	default:
		effect = irregular
	}
	t.trace(x, effect)
}

var findFunctions = []string{"find", "findLast", "findIndex", "findLastIndex"}

func (t *effectTracer) traceCall(n node, effect trend) {
	switch functionName(n) {
	case "all": // it searches for elements that fail
		t.effects[n] = effect.reversed()
	case "none":
		effect = effect.reversed()
		t.effects[n] = effect
	case "any", "one", "count", "len", "sum":
		t.effects[n] = effect
	case "int", "float", "min", "max", "once", "historically", "since", "min_over", "max_over", "avg_over", "count_over":
	case "elapsed":
		effect = effect.reversed()
	default:
		effect = irregular
		t.effects[n] = effect
	}
	t.traceChildren(n, effect)
}

func (t *effectTracer) traceChildren(n node, effect trend) {
	for _, child := range childSlots(n) {
		t.trace(*child, effect)
	}
}

func (t *effectTracer) isLiteral(n node, value bool) bool {
	literal, ok := t.unwrap(n).(*ast.BoolNode)
	return ok && literal.Value == value
}

func (t *effectTracer) isZero(n node) bool { return t.isLiteral(n, false) || t.constantOrNaN(n) == 0 }

// loopUse says what becomes of the elements that a loop chooses. A greater one needs a stricter check.
type loopUse uint8

const (
	useUnchecked loopUse = iota // they are selected, or their absence helps the condition to match
	useCounted                  // as by len
	useSearched                 // they are tested further, or their count may guard another loop
	useMeasured                 // as by min
)

// loopUses holds the use of each loop by its predicate, because the resolver copies some loops.
type loopUses map[node]loopUse

// loopUses returns the strictest use of each loop within a checked tree.
func (c *checker) loopUses(root node, context *coverContext) loopUses {
	if context.effects == nil {
		return nil
	}
	uses := loopUses{}
	seen := map[node]loopUse{}
	var visit func(n node, use loopUse)
	visit = func(n node, use loopUse) {
		n = c.unwrap(n)
		if before, isSeen := seen[n]; n == nil || isSeen && before >= use {
			return
		}
		seen[n] = use
		own, ofList := context.usesAt(n, use)
		if loop, ok := n.(*ast.BuiltinNode); ok && bodyOf(loop) != nil {
			uses[loop.Arguments[1]] = own
		}
		for _, child := range childSlots(n) {
			visit(*child, ofList)
		}
	}
	visit(root, useUnchecked)
	return uses
}

// usesAt returns the use of a node's own loop and that of its lists, given the use of its result.
func (c *coverContext) usesAt(n node, result loopUse) (own, ofList loopUse) {
	switch n.(type) {
	case *ast.SliceNode, *ast.ConditionalNode:
		return result, result
	}
	if c.effects[n] == falling && functionName(n) != "sum" { // a sum may be part of a mean
		return useUnchecked, useUnchecked
	}
	count := useCounted
	if c.hasChecks {
		count = useSearched
	}
	switch functionName(n) {
	case "len":
		return count, count
	case "any", "all", "none", "one", "count", "sum", "findIndex", "findLastIndex":
		return count, useSearched
	case "find", "findLast":
		return useSearched, useSearched
	case "filter":
		if result == useCounted {
			return result, useSearched
		}
		return result, result
	case "map", "sort", "sortBy", "reverse", "uniq", "take", "flatten", "concat":
		return result, result
	}
	return useMeasured, useMeasured
}
