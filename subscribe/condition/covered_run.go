package condition

import (
	"math"
	"reflect"

	"callboard/internal/rosdef"

	"github.com/expr-lang/expr/ast"
)

// The calls that checkCovers adds. No text can spell them.
const (
	uncoveredName = "scan uncovered" // takes a list, whether its sensor is covered, and the name of the ranges
	returnsName   = "scan returns"   // takes the ranges and the reach for view.State.AppendReturns

	topicReturnsName = "topic returns" // the same for the ranges of a message
)

// callNamed returns a node if it calls a function of that name, or nil.
func callNamed(n node, name string) *ast.CallNode {
	if call, ok := n.(*ast.CallNode); ok && call.Callee.String() == name {
		return call
	}
	return nil
}

func errCovered(call *ast.CallNode) error {
	name := call.Arguments[2].(*ast.StringNode).Value
	return noElementsf("every range of `%s` was dropped as too near, so the sensor may be covered", name)
}

// returns builds the function that appends the value of a call of returnsName.
func (b *builder) returns(call *ast.CallNode) func([]float64, *Env) []float64 {
	sensor := b.types[call.Arguments[0].(*ast.MemberNode).Node]
	reach := call.Arguments[1].(*ast.FloatNode).Value
	return func(dst []float64, e *Env) []float64 {
		if sensor.prev {
			return e.Prev.AppendReturns(dst, sensor.kind, reach)
		}
		return e.AppendReturns(dst, sensor.kind, reach)
	}
}

// coverList builds the closure of a call of returnsName or uncoveredName. It returns nil for other nodes.
func (b *builder) coverList(n node) listFunc {
	if call := callNamed(n, returnsName); call != nil {
		appendReturns := b.returns(call)
		return func(e *Env) []float64 {
			e.returns = appendReturns(e.returns[:0], e)
			return e.returns
		}
	}
	call := callNamed(n, uncoveredName)
	if call == nil {
		return nil
	}
	list := b.list(call.Arguments[0])
	if list == nil {
		return nil
	}
	isCovered := b.bool(call.Arguments[1])
	if isCovered == nil {
		return nil
	}
	err := errCovered(call)
	b.mayFail = true
	return func(e *Env) []float64 {
		if isCovered(e) {
			e.fail(failure{other: err})
		}
		return list(e)
	}
}

// coverOperation lowers any of the calls. It returns nil for other nodes.
func (l *lowering) coverOperation(n node) node {
	if call := callNamed(n, topicReturnsName); call != nil {
		return invoke(runTopicReturns, l.lower(call.Arguments[0]), l.lower(call.Arguments[1]))
	}
	if call := callNamed(n, returnsName); call != nil {
		appendReturns := l.returns(call)
		return invoke(func(m *machine, args []any) any {
			count := lengthOf(args[0])
			m.charge(float64(count))
			return appendReturns(make([]float64, 0, count), m.env)
		}, l.lower(call.Arguments[0]))
	}
	call := callNamed(n, uncoveredName)
	if call == nil {
		return nil
	}
	err := errCovered(call)
	return invoke(func(_ *machine, args []any) any {
		if must(asTruth(args[1])) {
			panic(err)
		}
		return args[0]
	}, l.lower(call.Arguments[0]), l.coverTest(call.Arguments[1].(*ast.BinaryNode)))
}

// runTopicReturns takes ranges and a reach, and replaces each range from that reach on by +Inf.
func runTopicReturns(m *machine, args []any) any {
	ranges := reflect.ValueOf(args[0])
	if ranges.Kind() != reflect.Slice {
		return args[0]
	}
	m.charge(float64(ranges.Len()))
	reach := mustNumber(args[1])
	returns := make([]any, ranges.Len())
	for i := range returns {
		returns[i] = withinReach(ranges.Index(i).Interface(), reach)
	}
	return returns
}

var noReturn = &rosdef.Constant{Type: "float64", Value: "Inf"}

// withinReach returns an element of a message's ranges, or +Inf in the same representation.
func withinReach(element any, reach float64) any {
	switch distance := element.(type) {
	case float64:
		if distance >= reach {
			return math.Inf(1)
		}
	case datum:
		if distance.kind() == rosdef.Float && distance.number() >= reach {
			distance.constant = noReturn
			return distance
		}
	}
	return element
}

// coverTest lowers the two searches that find a covered sensor.
func (l *lowering) coverTest(searches *ast.BinaryNode) node {
	if l.loops > 0 { // as units, they run only once
		return l.lower(searches)
	}
	if wholeScan := callNamed(searches.Left.(*ast.BuiltinNode).Arguments[0], returnsName); wholeScan != nil {
		closures := builder{compiler: l.compiler, types: l.types, integers: l.integers, units: l.units}
		if isCovered := closures.directBool(searches); isCovered != nil && !closures.mayFail {
			return invoke(scanOperation(l.list(wholeScan.Arguments[0]), isCovered))
		}
	}
	return plainly(&ast.BinaryNode{Operator: searches.Operator, Left: l.rewrite(searches.Left), Right: l.rewrite(searches.Right)})
}

// scanOperation runs a closure that loops over a scan, and charges for it.
func scanOperation(ranges listFunc, test boolFunc) operation {
	return func(m *machine, _ []any) any {
		m.charge(float64(len(ranges(m.env))))
		outer := m.env.element // the loop of another closure may have called this unit
		holds := test(m.env)
		m.env.element = outer
		return holds
	}
}

// withoutCoverCheck returns the list that a node checks, or else the node.
func withoutCoverCheck(list node) node {
	if call := callNamed(list, uncoveredName); call != nil {
		return call.Arguments[0]
	}
	return list
}

// afterCoverCheck returns the formula of a loop, which may be nil, after a test that holds unless
// the loop's list fails. Conditions with the same lower bound share the value of that test.
func (b *builder) afterCoverCheck(loop *ast.BuiltinNode, f *formula) *formula {
	if f == nil || callNamed(loop.Arguments[0], uncoveredName) == nil {
		return f
	}
	length := &ast.BuiltinNode{Name: "len", Arguments: loop.Arguments[:1]}
	b.types[length] = Int
	value, ok := b.valueOf(length)
	if !ok {
		return nil
	}
	return conjunction([]*formula{b.ownSpan(value, interval{0, math.Inf(1)}), f})
}
