package condition

import (
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/builtin"
	"github.com/expr-lang/expr/compiler"
	"github.com/expr-lang/expr/conf"
	"github.com/expr-lang/expr/parser"
)

// operation is a function that expr's machine calls. It panics to fail.
type operation func(m *machine, args []any) any

// operationName is the only function that expr knows. Its arguments are the machine, an
// *operation, and those of the operation.
const operationName = "operation"

var operationCaller = conf.FunctionsTable{operationName: &builtin.Function{Name: operationName, Func: func(args ...any) (any, error) {
	run := *args[1].(*operation)
	return keepEmptied(run(args[0].(*machine), args[2:]), args[2:]), nil
}}}

// unitOf compiles a resolved node for expr's machine. It returns nil if the node is open.
func (b *builder) unitOf(n node) *unit {
	if u, known := b.units[n]; known {
		return u
	}
	if b.units == nil {
		b.units = map[node]*unit{}
	}
	var u *unit
	if s := b.signatureOf(n); !s.isOpen {
		u = &unit{key: identify(string(s.key)), isPrivate: s.isPrivate}
		l := lowering{builder: b, root: n}
		tree := &parser.Tree{Node: l.unit(n)}
		u.program = must(compiler.Compile(tree, &conf.Config{Functions: operationCaller, ShortCircuit: true}))
	}
	b.units[n] = u
	return u
}

// lowering copies the tree of one unit into a tree for expr's compiler. There, closures read the
// robot, and each step whose cost depends on a value is charged. expr's checker and optimizer are
// not used: the types are checked already, and its optimizer would merge loops after they are metered.
type lowering struct {
	*builder
	root     node                          // of the unit
	loops    int                           // that enclose the current node
	prologue []*ast.VariableDeclaratorNode // the attributes that loops read
	names    int                           // of locals that it has made
}

func (l *lowering) unit(root node) node {
	lowered := l.rewrite(root)
	for _, let := range slices.Backward(l.prologue) {
		let.Expr = lowered
		lowered = let
	}
	return lowered
}

// lower returns the tree of a node inside the unit.
func (l *lowering) lower(n node) node { return l.lowerAs(n, boxedValue) }

// lowerList is lower for an operand whose use cannot distinguish []float64 from []any.
func (l *lowering) lowerList(n node) node { return l.lowerAs(n, unboxedValue) }

// lowerAs applies convert to the value of a node that is a unit of its own.
func (l *lowering) lowerAs(n node, convert func(any) any) node {
	if !l.isWorthSharing(n) {
		return l.rewrite(n)
	}
	u := l.unitOf(n)
	if u == nil {
		return l.rewrite(n)
	}
	return invoke(func(m *machine, _ []any) any {
		result := m.compute(u)
		return convert(must(result.value, result.err))
	})
}

// isWorthSharing reports whether a node costs more than looking up its value.
func (l *lowering) isWorthSharing(n node) bool {
	if readOf(n) != nil {
		return l.loops > 0
	}
	f, args := calledFunction(n)
	isOfNumbers := len(args) > 1 && f != nil && (f.Name == "min" || f.Name == "max")
	return f != nil && !f.run.isCheap && !f.run.isLookup && !isOfNumbers
}

func (l *lowering) rewrite(n node) node {
	if leaf := l.leaf(n); leaf != nil {
		return l.hoist(invoke(leaf))
	}
	switch n := n.(type) {
	case *ast.BinaryNode:
		return plainly(l.binary(n))
	case *ast.MemberNode:
		return l.member(n)
	case *ast.SliceNode:
		return l.slice(n)
	case *ast.CallNode, *ast.BuiltinNode:
		return l.call(n)
	case *ast.PairNode:
		return &ast.PairNode{Key: l.weighed(n.Key, runRead), Value: l.lower(n.Value)}
	case *ast.ArrayNode:
		if len(n.Nodes) == 0 {
			return &ast.ConstantNode{Value: emptied}
		}
	case *ast.IdentifierNode:
		return plainly(&ast.IdentifierNode{Value: n.Value})
	case *ast.PointerNode:
		return plainly(&ast.PointerNode{Name: n.Name})
	}
	lowered := shallowCopy(n)
	for _, child := range childSlots(lowered) {
		*child = l.lower(*child)
	}
	return lowered
}

var notAPointer = reflect.TypeFor[float64]()

// plainly tells expr's compiler that a value need not be dereferenced. It uses the type for nothing else.
func plainly(n node) node {
	n.SetType(notAPointer)
	return n
}

// invoke returns a call of an operation with lowered arguments.
func invoke(run operation, args ...node) node {
	hidden := []node{&ast.IdentifierNode{Value: "$env"}, &ast.ConstantNode{Value: &run}}
	return plainly(&ast.CallNode{Callee: &ast.IdentifierNode{Value: operationName}, Arguments: append(hidden, args...)})
}

func (l *lowering) newLocal(value node) (*ast.VariableDeclaratorNode, node) {
	l.names++
	name := "local " + strconv.Itoa(l.names)
	return &ast.VariableDeclaratorNode{Name: name, Value: value}, plainly(&ast.IdentifierNode{Value: name})
}

// hoist moves a leaf out of its loops.
func (l *lowering) hoist(leaf node) node {
	if l.loops == 0 {
		return leaf
	}
	let, use := l.newLocal(leaf)
	l.prologue = append(l.prologue, let)
	return use
}

// leaf returns the operation of a node that has no inputs but the Env and cannot fail, or nil.
func (l *lowering) leaf(n node) operation {
	t := l.types[n]
	if t.base == baseView {
		return ofEnv(l.view(n))
	}
	if read := l.dynamicCustom(n); read != nil {
		return ofEnv(read)
	}
	if !l.isLeaf(n) {
		return nil
	}
	switch t {
	case Bool:
		return ofEnv(l.directBool(n))
	case Int:
		return ofEnv(l.directInt(n))
	case String:
		return ofEnv(l.directText(n))
	case Floats:
		return ofEnv(l.list(n))
	case Texts:
		return ofEnv(l.textList(n))
	}
	return ofEnv(l.directFloat(n))
}

func (l *lowering) isLeaf(n node) bool {
	switch n := n.(type) {
	case *ast.IdentifierNode:
		return findVariable(n.Value) != nil
	case *ast.MemberNode:
		return l.types[n.Node].base == baseView
	case *ast.CallNode:
		f, _ := calledFunction(n)
		_, isRecalled := recalled(n)
		return isRecalled || fleetLookup(n) != nil || f != nil && f.run.isLookup
	}
	return false
}

func ofEnv[T any](read func(*Env) T) operation {
	return func(m *machine, _ []any) any { return read(m.env) }
}

func (l *lowering) all(nodes []node) (lowered []node) {
	for _, n := range nodes {
		lowered = append(lowered, l.lower(n))
	}
	return lowered
}

// weighed lowers an operand that is read whole. charge is runRead or runCopied.
func (l *lowering) weighed(n node, charge operation) node {
	text, isText := n.(*ast.StringNode)
	if l.isScalar(n) || isText && len(text.Value) < 8*bytesPerStep {
		return l.lower(n)
	}
	return invoke(charge, l.lower(n))
}

// isScalar reports whether a node can give nothing but a number or a boolean. Its type does not prove
// that: `+x` and `false || x` pass on any value, and a field of custom with a default may be a string.
func (l *lowering) isScalar(n node) bool {
	if t := l.types[n]; !t.number() && t != Bool {
		return false
	}
	switch n := n.(type) {
	case *ast.IntegerNode, *ast.FloatNode, *ast.BoolNode:
		return true
	case *ast.UnaryNode:
		return n.Operator != "+"
	case *ast.BinaryNode:
		if n.Operator == "+" {
			return l.isScalar(n.Left) || l.isScalar(n.Right)
		}
		return n.Operator != "??" && logicOf(n) == opTest
	}
	return l.isLeaf(n) && l.dynamicCustom(n) == nil
}

// integer lowers an operand that must be an integer.
func (l *lowering) integer(n node) node {
	if l.types[n] == Int {
		return l.lower(n)
	}
	return invoke(runInteger, l.lower(n))
}

func (l *lowering) binary(n *ast.BinaryNode) node {
	lowered := &ast.BinaryNode{Operator: n.Operator}
	switch bounds := rangeOf(n.Right); {
	case n.Operator == "..":
		return invoke(runRange, l.lower(n.Left), l.lower(n.Right))
	case n.Operator == "in" && bounds != nil:
		return invoke(runInRange, l.lower(n.Left), l.lower(bounds.Left), l.lower(bounds.Right))
	case n.Operator == "matches":
		return invoke(matchOperation(n.Right), l.lower(n.Left), l.lower(n.Right))
	case n.Operator == "%":
		lowered.Left = l.integer(n.Left)
		lowered.Right = l.integer(n.Right)
	case n.Operator == "??" || logicOf(n) != opTest || l.takesConstantTime(n):
		lowered.Left = l.lower(n.Left)
		lowered.Right = l.lower(n.Right)
	case n.Operator == "+":
		lowered.Left = l.weighed(n.Left, runCopied)
		lowered.Right = l.weighed(n.Right, runCopied)
	default:
		lowered.Left = l.weighed(n.Left, runRead)
		lowered.Right = l.weighed(n.Right, runRead)
	}
	return lowered
}

// takesConstantTime reports whether an operator does so whatever its operands are.
func (l *lowering) takesConstantTime(n *ast.BinaryNode) bool {
	if n.Operator == "+" || flipped[n.Operator] != "" {
		return l.isScalar(n.Left) || l.isScalar(n.Right)
	}
	return l.types[n].number()
}

func (l *lowering) member(n *ast.MemberNode) node {
	if l.types[n.Node].base == baseList && !n.Optional {
		return plainly(&ast.MemberNode{Node: l.lowerList(n.Node), Property: l.integer(n.Property)})
	}
	return invoke(memberOperation(n.Optional), l.lower(n.Node), l.lower(n.Property))
}

func (l *lowering) slice(n *ast.SliceNode) node {
	args := []node{l.lower(n.Node), &ast.IntegerNode{}}
	if n.From != nil {
		args[1] = l.lower(n.From)
	}
	if n.To != nil {
		args = append(args, l.lower(n.To))
	}
	return invoke(runSlice, args...)
}

func (l *lowering) call(n node) node {
	if lowered := l.coverOperation(n); lowered != nil {
		return lowered
	}
	f, args := calledFunction(n)
	switch {
	case f == nil:
		return l.topicCall(n.(*ast.CallNode))
	case isTruncatedIndex(n):
		return invoke(runTruncatedIndex, l.lower(args[0]))
	case f.run.isLoop:
		return l.loop(f.Name, args, l.typedLoop(n))
	case f.Name == "sort" && l.mayUnbox(n):
		return invoke(runFloatSort, l.arguments(f, args)...)
	case f.run.call == nil:
		return plainly(&ast.BuiltinNode{Name: f.Name, Arguments: l.arguments(f, args)})
	}
	return invoke(f.run.call, l.arguments(f, args)...)
}

// arguments lowers those of a call, of which the checker has marked the integers.
func (l *lowering) arguments(f *Function, args []node) (lowered []node) {
	for i, argument := range args {
		switch {
		case l.integers[argument]:
			lowered = append(lowered, l.integer(argument))
		case f.Name == "get" && i == 1: // a long key takes time to look up
			lowered = append(lowered, l.weighed(argument, runRead))
		case i == 0 && slices.Contains(readersOfFloats, f.Name):
			lowered = append(lowered, l.lowerList(argument))
		default:
			lowered = append(lowered, l.lower(argument))
		}
	}
	return lowered
}

// loop lowers a function with a predicate. All its elements are charged before the first is tested.
// typed, which may be nil, is tried first.
func (l *lowering) loop(name string, args []node, typed operation) node {
	let, list := l.newLocal(l.lowerList(args[0]))
	steps := 1
	loop := &ast.BuiltinNode{Name: name, Arguments: []node{nil}}
	if len(args) > 1 {
		body := args[1].(*ast.PredicateNode).Node
		steps += operatorsIn(body)
		loop.Arguments = append(loop.Arguments, l.predicate(name, body))
	}
	outermost := let
	if len(args) > 2 { // expr evaluates it inside the loop, where # is no longer the outer element
		inner, extra := l.newLocal(l.lower(args[2]))
		loop.Arguments = append(loop.Arguments, extra)
		let.Expr = inner
		let = inner
	}
	if name == "sortBy" || name == "groupBy" {
		steps += copySteps
	}
	loop.Arguments[0] = invoke(loopOperation(steps), list)
	switch name {
	case "filter":
		let.Expr = invoke(runFiltered, list, loop)
	case "map", "sortBy":
		let.Expr = invoke(runMapped, list, loop)
	case "findLast":
		let.Expr = lastMatch(loop, &ast.PointerNode{})
	case "findLastIndex":
		let.Expr = lastMatch(loop, &ast.PointerNode{Name: "index"})
	default:
		let.Expr = loop
	}
	if typed != nil {
		chargedList := loop.Arguments[0]
		loop.Arguments[0] = list
		let.Expr = plainly(&ast.BinaryNode{Operator: "??", Left: invoke(typed, chargedList), Right: let.Expr})
	}
	return plainly(outermost)
}

// lastMatch replaces a backward search by reduce. In expr 1.17, that search leaves values on the
// stack, which the operator around it takes for its other operand.
func lastMatch(search *ast.BuiltinNode, result node) node {
	matches := search.Arguments[1].(*ast.PredicateNode).Node
	latest := &ast.ConditionalNode{Cond: matches, Exp1: result, Exp2: &ast.PointerNode{Name: "acc"}}
	return &ast.BuiltinNode{Name: "reduce", Arguments: []node{search.Arguments[0], &ast.PredicateNode{Node: latest}, &ast.NilNode{}}}
}

func (l *lowering) predicate(function string, body node) node {
	l.loops++
	defer func() { l.loops-- }()
	if function == "sortBy" || function == "groupBy" { // they compare its values
		return &ast.PredicateNode{Node: l.weighed(body, runCopied)}
	}
	return &ast.PredicateNode{Node: l.lower(body)}
}

// missSteps is what expr takes to find that a list lacks an element: it recovers from a panic.
const missSteps = 16

// operatorsIn counts the nodes of a tree that do more than name a value.
func operatorsIn(root node) (count int) {
	ast.Find(root, func(n node) bool {
		switch n := n.(type) {
		case *ast.ArrayNode:
			count += 1 + len(n.Nodes)
		case *ast.PairNode:
			count += copySteps
		case *ast.BuiltinNode:
			count++
			if n.Name == "first" || n.Name == "last" || n.Name == "get" {
				count += missSteps
			}
		case *ast.IdentifierNode:
			if strings.HasPrefix(n.Value, localPrefix) {
				count++
			}
		case *ast.IntegerNode, *ast.FloatNode, *ast.StringNode, *ast.ConstantNode, *ast.PointerNode:
		default:
			count++
		}
		return false
	})
	return count
}
