package condition

import (
	"slices"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/conf"
)

// cursor is the position of a typed loop. Env.element has its element as a float64.
type cursor struct {
	index   int // #index
	integer int // #, in a list of integers
}

// listElement is the element of a list that a typed loop accepts.
type listElement interface{ int | float64 }

func pointAt[T listElement](e *Env, index int, element T) {
	e.element = float64(element)
	e.cursor.index = index
	e.cursor.integer = int(element)
}

// integerPointer builds #index, or # in a list of integers.
func (b *builder) integerPointer(n *ast.PointerNode) intFunc {
	switch {
	case !b.inTypedLoop:
		return nil
	case n.Name == "index":
		return func(e *Env) int { return e.cursor.index }
	}
	return func(e *Env) int { return e.cursor.integer }
}

// mayUnbox reports whether a node may return a floatList.
func (l *lowering) mayUnbox(n node) bool { return n == l.root && !l.compiler.alwaysBoxes }

// typedLoop returns an operation that runs a loop's body as a closure, or nil if it cannot. The
// operation returns nil for an unusual list and for a failure. expr then runs the loop, so it alone
// decides the rare cases and their messages.
func (l *lowering) typedLoop(call node) operation {
	f, args := calledFunction(call)
	if !l.mayUnbox(call) || len(args) > 2 {
		return nil
	}
	var body node // nil in sum(list)
	if len(args) == 2 {
		body = args[1].(*ast.PredicateNode).Node
		if !l.chargesNothing(body) {
			return nil
		}
	}
	b := &builder{compiler: l.compiler, types: l.types, integers: l.integers, inLoop: true, inTypedLoop: true}
	switch element := l.types[args[0]].element(); {
	case element == Float && body == nil && f.Name == "sum":
		return typedOperation(summing[float64](func(e *Env) float64 { return e.element }))
	case body == nil:
		return nil
	case element == Float && f.Name == "filter":
		return typedOperation(filtering(b.directBool(body)))
	case element == Float:
		return typedOperation(buildLoop[float64](b, f.Name, body))
	case element == Int:
		return typedOperation(buildLoop[int](b, f.Name, body))
	}
	return nil
}

// chargesNothing reports whether a part of a loop's body takes no steps beyond those that
// loopOperation has charged. A closure is not metered, so it may replace only such a body.
func (l *lowering) chargesNothing(n node) bool {
	if t := l.types[n]; !t.number() && t != Bool {
		return false
	}
	switch n := n.(type) {
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode, *ast.PointerNode:
		return true
	case *ast.IdentifierNode:
		return l.isLeaf(n)
	case *ast.MemberNode:
		if l.isLeaf(n) {
			return l.dynamicCustom(n) == nil
		}
		return l.isLeaf(n.Node) && !n.Optional && l.chargesNothing(n.Property)
	case *ast.UnaryNode:
		return l.chargesNothing(n.Node)
	case *ast.BinaryNode:
		return l.chargesNothing(n.Left) && l.chargesNothing(n.Right)
	}
	f, args := calledFunction(n)
	isArithmetic := f != nil && f.run.isCheap && !f.run.isLookup
	return isArithmetic && !slices.ContainsFunc(args, func(argument node) bool { return !l.chargesNothing(argument) })
}

// loopFunc runs a loop over a list that is not empty.
type loopFunc[T listElement] func(m *machine, list []T) any

// typedOperation returns nil if run is nil.
func typedOperation[T listElement](run loopFunc[T]) operation {
	if run == nil {
		return nil
	}
	return func(m *machine, args []any) any {
		list, _ := args[0].([]T)
		mayExceedMemory := uint(len(list)) >= conf.DefaultMemoryBudget // expr would fail
		if len(list) == 0 || mayExceedMemory {
			return nil
		}
		e := m.env
		outerElement := e.element // the loop of another closure may have called this unit
		outerFailure := e.failure
		result := run(m, list)
		if e.failure.failed {
			result = nil
		}
		e.element = outerElement
		e.failure = outerFailure
		return result
	}
}

// buildLoop returns nil if the function or its body has no closure.
func buildLoop[T listElement](b *builder, name string, body node) loopFunc[T] {
	if b.types[body] == Bool {
		return searching[T](name, b.directBool(body))
	}
	value := b.directFloat(body)
	if value == nil || b.mayBeInteger(body) {
		return nil
	}
	switch name {
	case "map":
		return mapping[T](value)
	case "sum":
		return summing[T](value)
	}
	return nil
}

func mapping[T listElement](value floatFunc) loopFunc[T] {
	return func(m *machine, list []T) any {
		mapped := make([]float64, len(list))
		for i, element := range list {
			pointAt(m.env, i, element)
			mapped[i] = value(m.env)
		}
		return &floatList{values: mapped}
	}
}

func summing[T listElement](value floatFunc) loopFunc[T] {
	return func(m *machine, list []T) any {
		total := 0.0
		for i, element := range list {
			pointAt(m.env, i, element)
			total += value(m.env)
		}
		return total
	}
}

// filtering returns nil if test is nil.
func filtering(test boolFunc) loopFunc[float64] {
	if test == nil {
		return nil
	}
	return func(m *machine, list []float64) any {
		kept := make([]float64, 0, len(list))
		for i, element := range list {
			pointAt(m.env, i, element)
			if test(m.env) {
				kept = append(kept, element)
			}
		}
		if len(kept) == 0 {
			return runFiltered(m, []any{list, []any{}})
		}
		return &floatList{values: slices.Clip(kept)}
	}
}

// searching builds any, all, none, one and count. It returns nil for other names, or if test is nil.
func searching[T listElement](name string, test boolFunc) loopFunc[T] {
	if test == nil {
		return nil
	}
	switch name {
	case "any":
		return func(m *machine, list []T) any { return hasResult(m.env, list, test, true) }
	case "none":
		return func(m *machine, list []T) any { return !hasResult(m.env, list, test, true) }
	case "all":
		return func(m *machine, list []T) any { return !hasResult(m.env, list, test, false) }
	case "one":
		return func(m *machine, list []T) any { return countMatches(m.env, list, test) == 1 }
	case "count":
		return func(m *machine, list []T) any { return countMatches(m.env, list, test) }
	}
	return nil
}

// hasResult reports whether some element's test returns want.
func hasResult[T listElement](e *Env, list []T, test boolFunc, want bool) bool {
	for i, element := range list {
		pointAt(e, i, element)
		if test(e) == want {
			return true
		}
	}
	return false
}

func countMatches[T listElement](e *Env, list []T, test boolFunc) (count int) {
	for i, element := range list {
		pointAt(e, i, element)
		if test(e) {
			count++
		}
	}
	return count
}
