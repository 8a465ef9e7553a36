package condition

import (
	"math"
	"slices"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// A loop that drops near ranges, such as those of the robot's own body, would take a covered sensor
// for open space. Its list is therefore wrapped in a call that leaves the term unknown if no valid
// range passes the loop's lower bound.

// coverReach is the range in m from which a return shows that its sensor is not covered. It applies
// to counts and searches, for which "nothing between 2 and 3 m" is an answer in a small room.
const coverReach = 0.5

// maxCoverNodes limits the checks of one tree. They repeat parts of it, so nested ones multiply.
const maxCoverNodes = 4 * MaxNodes

// coverFinder wraps the lists of such loops in a resolved tree.
type coverFinder struct {
	*builder
	uses    loopUses
	locals  map[string]node
	trends  map[string]trend // of the locals
	visited map[node]bool    // chained comparisons share nodes
	loops   int              // around the current node
	added   int              // nodes
}

// checkCovers rewrites a resolved tree, and returns the number of nodes that it has added.
// Beyond maxCoverNodes, it leaves the remaining loops unchecked.
func (b *builder) checkCovers(root node, uses loopUses) int {
	if len(uses) == 0 {
		return 0
	}
	f := b.newCoverFinder(uses)
	f.visit(root)
	return f.added
}

func (b *builder) newCoverFinder(uses loopUses) *coverFinder {
	return &coverFinder{builder: b, uses: uses, locals: map[string]node{}, trends: map[string]trend{}, visited: map[node]bool{}}
}

func (f *coverFinder) visit(n node) {
	n = withoutConversion(n)
	if n == nil || f.visited[n] {
		return
	}
	f.visited[n] = true
	switch n := n.(type) {
	case *ast.VariableDeclaratorNode:
		f.visit(n.Value)
		f.locals[n.Name] = n.Value
		f.trends[n.Name] = f.trendOf(n.Value)
		if f.trends[n.Name] != steady { // an inner loop has another #
			f.trends[n.Name] = irregular
		}
		f.visit(n.Expr)
		return
	case *ast.PredicateNode:
		f.loops++
		f.visit(n.Node)
		f.loops--
		return
	}
	for _, child := range childSlots(n) {
		f.visit(*child)
	}
	if loop, ok := n.(*ast.BuiltinNode); ok && bodyOf(loop) != nil {
		f.wrap(loop, f.sieveOf(loop))
	}
}

// sieve describes how a loop chooses its elements.
type sieve struct {
	test    node    // nil: it uses all
	negated bool    // it uses those that fail the test
	counts  bool    // with only a lower bound, as in none(laser.ranges, # > 0.1), it asks about the cover itself
	reach   float64 // m; see coverReach
}

func (f *coverFinder) sieveOf(loop *ast.BuiltinNode) sieve {
	body := bodyOf(loop)
	use := f.uses[loop.Arguments[1]]
	s := sieve{test: body, negated: loop.Name == "all", counts: use == useCounted, reach: coverReach}
	choice, isChoice := body.(*ast.ConditionalNode)
	switch {
	case use == useUnchecked:
		s.test = nil
	case loop.Name == "filter" && use == useMeasured:
		s.reach = math.Inf(1)
	case loop.Name == "map" && f.types[body] == Bool: // it drops nothing
		s.counts = true
	case loop.Name == "filter", f.types[body] == Bool:
	case isChoice: // # > 0.1 ? # : inf
		s.test = choice.Cond
		s.negated = usesElement(choice.Exp2)
		substitute := choice.Exp2
		if s.negated {
			substitute = choice.Exp1
		}
		s.counts = usesElement(choice.Exp1) == usesElement(choice.Exp2) || f.staysNear(substitute, choice.Cond)
	default:
		s.test = nil
	}
	return s
}

// staysNear reports whether the substitute for a near range is near too, as in the clamp # < 1 ? 1 : #.
func (f *coverFinder) staysNear(substitute, test node) bool {
	distance, isFixed := f.fixed(substitute)
	if isFixed && distance < coverReach {
		return true
	}
	comparesRange := slices.ContainsFunc(childSlots(test), func(operand *node) bool { return isElement(*operand) })
	return comparesRange && slices.ContainsFunc(childSlots(test), func(operand *node) bool {
		if bound, ok := f.fixed(*operand); ok && isFixed {
			return distance <= bound
		}
		return slices.Equal(f.signatureOf(*operand).key, f.signatureOf(substitute).key)
	})
}

// wrap adds the check to a loop, if that is over ranges and has a lower bound.
func (f *coverFinder) wrap(loop *ast.BuiltinNode, s sieve) {
	if s.test == nil || f.added > maxCoverNodes {
		return
	}
	bound := f.lowerBoundOf(s.test, s.negated)
	if !bound.exists {
		return
	}
	source := rangeSource{coverFinder: f, reach: s.reach}
	ranges := source.unfiltered(loop.Arguments[0])
	if ranges == nil || s.counts && !bound.hasOtherTests && !source.isFiltered {
		return
	}
	isCovered := f.joined("&&", f.search("none", ranges, bound.far), f.search("any", ranges, bound.near))
	f.added += countNodes(maxCoverNodes, isCovered)
	if f.added > maxCoverNodes {
		return
	}
	loop.Arguments[0] = f.coverCall(uncoveredName, loop.Arguments[0], isCovered, &ast.StringNode{Value: source.name})
}

func (f *coverFinder) search(function string, list, test node) node {
	return f.typed(&ast.BuiltinNode{Name: function, Arguments: []node{list, &ast.PredicateNode{Node: test}}}, Bool)
}

// coverCall returns a call that has the type of its first argument.
func (f *coverFinder) coverCall(name string, arguments ...node) node {
	return f.typed(&ast.CallNode{Callee: &ast.IdentifierNode{Value: name}, Arguments: arguments}, f.types[arguments[0]])
}

func (f *coverFinder) typed(n node, t Type) node {
	f.types[n] = t
	return n
}

// rangeSource traces a list back to the ranges that it is made of.
type rangeSource struct {
	*coverFinder
	reach float64 // m

	name       string // of the ranges
	isFiltered bool
	steps      int // locals can double a list many times
}

// unfiltered returns a list as it would be if no filter had tested its distances, and with the
// values of view.State.AppendReturns. It returns nil if the list does not hold ranges.
func (s *rangeSource) unfiltered(list node) node {
	s.steps++
	if s.steps > MaxNodes {
		s.added += maxCoverNodes + 1
		return nil
	}
	list = withoutCoverCheck(list)
	if isTopicRanges(list) {
		s.name = readOf(list).text
		if math.IsInf(s.reach, 1) {
			return list
		}
		return s.coverCall(topicReturnsName, list, &ast.FloatNode{Value: s.reach})
	}
	switch n := list.(type) {
	case *ast.IdentifierNode:
		return s.unfiltered(s.locals[n.Value])
	case *ast.VariableDeclaratorNode:
		s.locals[n.Name] = n.Value
		if inner := s.unfiltered(n.Expr); inner != nil {
			return s.typed(&ast.VariableDeclaratorNode{Name: n.Name, Value: n.Value, Expr: inner}, s.types[n])
		}
	case *ast.MemberNode:
		if a, prev := s.attribute(n); a != nil && a.Name == "ranges" && isRangeSensor(s.types[n.Node]) {
			s.name = attributeKey(s.types[n.Node].kind.String(), a.Name, prev)
			return s.coverCall(returnsName, n, &ast.FloatNode{Value: s.reach})
		}
	case *ast.SliceNode:
		whole := s.unfiltered(n.Node)
		isSliding := s.loops > 0 && (s.signatureOf(n.From).isOpen || s.signatureOf(n.To).isOpen)
		if whole == nil || isSliding { // some windows may well lie on the robot's body
			return whole
		}
		return s.typed(&ast.SliceNode{Node: whole, From: n.From, To: n.To}, s.types[n])
	case *ast.ConditionalNode:
		if lists := s.eachUnfiltered(n.Exp1, n.Exp2); len(lists) == 2 {
			return s.typed(&ast.ConditionalNode{Cond: n.Cond, Exp1: lists[0], Exp2: lists[1]}, s.types[n])
		}
	case *ast.ArrayNode:
		if lists := s.eachUnfiltered(n.Nodes...); lists != nil {
			return s.typed(&ast.ArrayNode{Nodes: lists}, s.types[n])
		}
	case *ast.CallNode:
		if !isConversion(n) {
			return nil
		}
		if inner := s.unfiltered(n.Arguments[0]); inner != nil {
			return s.typed(&ast.CallNode{Callee: n.Callee, Arguments: []node{inner, n.Arguments[1]}}, s.types[n])
		}
	case *ast.BuiltinNode:
		return s.unfilteredCall(n)
	}
	return nil
}

func (s *rangeSource) eachUnfiltered(lists ...node) (found []node) {
	for _, list := range lists {
		if ranges := s.unfiltered(list); ranges != nil {
			found = append(found, ranges)
		}
	}
	return found
}

func (s *rangeSource) unfilteredCall(n *ast.BuiltinNode) node {
	lists := n.Arguments[:1]
	further := n.Arguments[1:]
	switch n.Name {
	case "concat":
		lists = n.Arguments
		further = nil
	case "filter":
		bound := s.lowerBoundOf(bodyOf(n), false)
		s.isFiltered = s.isFiltered || bound.hasOtherTests
		if bound.beams == nil {
			return s.unfiltered(lists[0])
		}
		further = []node{&ast.PredicateNode{Node: bound.beams}}
	case "map":
		if s.trendOf(bodyOf(n)) != rising {
			return nil
		}
	case "sort", "sortBy", "reverse", "uniq", "take", "flatten":
	default:
		return nil
	}
	lists = s.eachUnfiltered(lists...)
	if lists == nil {
		return nil
	}
	return s.typed(&ast.BuiltinNode{Name: n.Name, Arguments: slices.Concat(lists, further)}, s.types[n])
}

func isRangeSensor(t Type) bool {
	return t.base == baseView && (t.kind == view.KindLaser || t.kind == view.KindSonar || t.kind == view.KindIR)
}

// isTopicRanges goes by the name of a LaserScan's field, because types are not known yet.
func isTopicRanges(n node) bool {
	read := readOf(n)
	return read != nil && len(read.steps) > 0 && read.steps[len(read.steps)-1].field == "ranges"
}

// isConversion reports whether a node only gives a type to a part of a message.
func isConversion(n node) bool {
	read := readOf(n)
	return read != nil && read.topic == "" && len(read.steps) == 0
}

// withoutConversion keeps a conversion that stands for len.
func withoutConversion(n node) node {
	for isConversion(n) && readOf(n).as != sizedPart {
		n = n.(*ast.CallNode).Arguments[0]
	}
	return n
}

// functionName returns the name of the function that a node calls, or "".
func functionName(n node) string {
	if f, _ := calledFunction(n); f != nil {
		return f.Name
	}
	if read := readOf(n); read != nil && read.as == sizedPart {
		return "len"
	}
	return ""
}

// bodyOf returns the expression that a call evaluates for each element, or nil.
func bodyOf(call *ast.BuiltinNode) node {
	for _, argument := range call.Arguments {
		if predicate, ok := argument.(*ast.PredicateNode); ok {
			return predicate.Node
		}
	}
	return nil
}
