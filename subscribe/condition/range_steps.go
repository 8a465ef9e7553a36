package condition

import (
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"
)

// A window that lacks samples has a range of possible values. A term carries such ranges through its
// operators, and is known if only one result remains.

// rangeStep returns the range of one part of a term. Env.ranges has those of the earlier steps.
type rangeStep func(*Env) valueRange

// resultOverRanges returns the result that a term has with any samples that its windows lack, or unknown.
func (p *Program) resultOverRanges(e *Env) truth {
	e.ranges = e.ranges[:0]
	for _, step := range p.past.rangeSteps {
		e.ranges = append(e.ranges, step(e))
	}
	return e.ranges[len(e.ranges)-1].truth()
}

// rangeBuilder makes the steps of a resolved term, each after those of its operands.
type rangeBuilder struct {
	*builder
	inputs meteredInputs
	steps  []rangeStep
	stepOf map[node]int // locals would otherwise take exponential time
}

func (b *builder) rangeSteps(p *Program, term node) []rangeStep {
	r := rangeBuilder{builder: b, inputs: p.meteredInputs(), stepOf: map[node]int{}}
	r.add(term, nil)
	return r.steps
}

// add returns the number of a node's step. lets are the declarations around the node.
func (r *rangeBuilder) add(n node, lets []*ast.VariableDeclaratorNode) int {
	switch n := n.(type) {
	case *ast.VariableDeclaratorNode:
		return r.add(n.Expr, append(slices.Clip(lets), n))
	case *ast.IdentifierNode:
		for i, let := range slices.Backward(lets) {
			if let.Name == n.Value {
				return r.add(let.Value, lets[:i])
			}
		}
	}
	if _, isAdded := r.stepOf[n]; !isAdded {
		r.stepOf[n] = r.push(r.stepFor(n, lets))
	}
	return r.stepOf[n]
}

func (r *rangeBuilder) push(step rangeStep) int {
	r.steps = append(r.steps, step)
	return len(r.steps) - 1
}

func (r *rangeBuilder) stepFor(n node, lets []*ast.VariableDeclaratorNode) rangeStep {
	if operator, isWindow := recalled(n); isWindow {
		return func(e *Env) valueRange { return windowRange(operator, e) }
	}
	closed := r.withLocals(n, lets)
	if len(recalledIn(closed)) == 0 {
		return r.plainStep(closed, nil)
	}
	if test, ok := n.(*ast.BinaryNode); ok && test.Operator == "in" && r.types[test.Left] == Int {
		if span, isSpan := test.Right.(*ast.BinaryNode); isSpan && span.Operator == ".." && r.haveRanges(span.Left, span.Right) {
			return spanStep(r.add(test.Left, lets), r.add(span.Left, lets), r.add(span.Right, lets))
		}
	}
	if choice, ok := n.(*ast.ConditionalNode); ok && r.haveRanges(choice.Cond, choice.Exp1, choice.Exp2) {
		return choiceStep(r.add(choice.Cond, lets), r.add(choice.Exp1, lets), r.add(choice.Exp2, lets))
	}
	apply, operands := operationOf(n)
	if apply == nil || !r.haveRanges(operands...) && !r.mayBeNumbers(operands) {
		return r.plainStep(closed, r.usesOfWindows(n, lets))
	}
	var steps []int
	for _, operand := range operands {
		steps = append(steps, r.add(operand, lets))
	}
	return operationStep(apply, steps)
}

// withLocals returns a node inside the declarations of the locals that it uses.
func (r *rangeBuilder) withLocals(n node, lets []*ast.VariableDeclaratorNode) node {
	typ := r.types[n]
	for _, let := range slices.Backward(lets) {
		if usesLocal(n, let.Name) {
			n = &ast.VariableDeclaratorNode{Name: let.Name, Value: let.Value, Expr: n}
			r.types[n] = typ
		}
	}
	return n
}

func (r *rangeBuilder) haveRanges(nodes ...node) bool {
	return !slices.ContainsFunc(nodes, func(n node) bool { return r.types[n] != Bool && !r.types[n].number() })
}

// mayBeNumbers reports whether one operand is a number, and the others may turn out to be, like the elements of a map.
func (r *rangeBuilder) mayBeNumbers(operands []node) bool {
	hasNumber := slices.ContainsFunc(operands, func(n node) bool { return r.types[n].number() })
	return hasNumber && !slices.ContainsFunc(operands, func(n node) bool { return !r.types[n].mayBeNumber() })
}

// windowUse is a place where an operation without a range reads windows, directly or through a local.
type windowUse struct {
	windows []int
	around  []int // the steps of that place, and of the parts that contain it
}

// isOpen reports whether missing samples can reach the operation. A part that has only one value stops them.
func (u windowUse) isOpen(e *Env) bool {
	isFixed := func(step int) bool { return e.ranges[step].lo == e.ranges[step].hi && !e.ranges[step].mayBeNaN }
	return lacksSamples(u.windows, e) && !slices.ContainsFunc(u.around, isFixed)
}

// usesOfWindows returns the uses within a node, and adds their steps.
func (r *rangeBuilder) usesOfWindows(whole node, lets []*ast.VariableDeclaratorNode) (uses []windowUse) {
	var parts []node
	ast.Find(whole, func(part node) bool {
		parts = append(parts, part)
		return false
	})
	if slices.ContainsFunc(parts, func(part node) bool { _, is := part.(*ast.VariableDeclaratorNode); return is }) {
		return []windowUse{{windows: recalledIn(r.withLocals(whole, lets))}}
	}
	for _, place := range parts {
		_, isWindow := recalled(place)
		_, isName := place.(*ast.IdentifierNode)
		if !isWindow && !isName {
			continue
		}
		use := windowUse{windows: recalledIn(r.withLocals(place, lets))}
		if len(use.windows) == 0 {
			continue
		}
		for _, part := range parts {
			isAround := part != whole && ast.Find(part, func(n node) bool { return n == place }) != nil
			if isAround && r.haveRanges(part) && !readsElement(part) {
				use.around = append(use.around, r.add(part, lets))
			}
		}
		uses = append(uses, use)
	}
	return uses
}

// readsElement reports whether a node has a `#`.
func readsElement(n node) bool {
	return ast.Find(n, func(n node) bool { _, is := n.(*ast.PointerNode); return is }) != nil
}

// operationOf returns how a node passes on the ranges of its operands, or nil if it does not.
func operationOf(n node) (apply rangeFunc, operands []node) {
	switch n := n.(type) {
	case *ast.UnaryNode:
		return unaryRanges[n.Operator], []node{n.Node}
	case *ast.BinaryNode:
		exponent, isConstant := constant(n.Right)
		if (n.Operator == "**" || n.Operator == "^") && isConstant && exponent == math.Trunc(exponent) {
			return rangeOfPower, []node{n.Left, n.Right}
		}
		return binaryRanges[n.Operator], []node{n.Left, n.Right}
	}
	switch f, arguments := calledFunction(n); {
	case f == nil:
		return nil, nil
	case len(arguments) == 1:
		if list, isList := arguments[0].(*ast.ArrayNode); isList && (f.Name == "min" || f.Name == "max") && len(list.Nodes) > 1 {
			return binaryRanges[f.Name], list.Nodes
		}
		return unaryRanges[f.Name], arguments
	default:
		return binaryRanges[f.Name], arguments
	}
}

func operationStep(apply rangeFunc, operands []int) rangeStep {
	return func(e *Env) valueRange {
		result := e.ranges[operands[0]]
		if len(operands) == 1 {
			return apply(result, exactly(0))
		}
		for _, operand := range operands[1:] {
			result = apply(result, e.ranges[operand])
		}
		return result
	}
}

// spanStep is for `x in low..high`, with whole numbers.
func spanStep(x, low, high int) rangeStep {
	return func(e *Env) valueRange {
		return rangeOfAnd(rangeOfAtLeast(e.ranges[x], e.ranges[low]), rangeOfAtMost(e.ranges[x], e.ranges[high]))
	}
}

func choiceStep(condition, ifTrue, ifFalse int) rangeStep {
	return func(e *Env) valueRange {
		switch e.ranges[condition].truth() {
		case isTrue:
			return e.ranges[ifTrue]
		case isFalse:
			return e.ranges[ifFalse]
		}
		return e.ranges[ifTrue].union(e.ranges[ifFalse])
	}
}

// plainStep evaluates a node as usual. It can have any value if it fails, or if missing samples can reach it.
func (r *rangeBuilder) plainStep(n node, uses []windowUse) rangeStep {
	anything := anyNumber()
	var evaluate floatFunc
	if r.types[n] == Bool {
		anything = anyTruth()
		holds := r.bool(n)
		evaluate = func(e *Env) float64 { return numberOfTruth(holds(e)) }
	} else {
		evaluate = r.float(n)
	}
	inputs := r.inputs
	return func(e *Env) valueRange {
		if slices.ContainsFunc(uses, func(u windowUse) bool { return u.isOpen(e) }) {
			return anything
		}
		e.begin(inputs)
		value := evaluate(e)
		if e.finish() != nil {
			return anything
		}
		return exactly(value)
	}
}

// windowRange returns the values that an operator can have. The Env's History must know its gaps.
func windowRange(operator int, e *Env) valueRange {
	present := exactly(e.History.Value(operator, e))
	if bounds, found := e.History.(gaps).Gap(operator, e, e.isSampling); found {
		return present.with(bounds.Low).with(bounds.High)
	}
	return present
}
