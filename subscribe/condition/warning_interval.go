package condition

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// Functions whose value is a measurement, and those whose value is one if an argument is.
var (
	measuringFunctions = strings.Fields("sector corridor distance distance_to moved elapsed age")
	passingFunctions   = strings.Fields("abs min max mean median sum hypot sqrt sin cos atan2 angle_diff avg_over min_over max_over delta")
)

// settingFields describe a device, so they take one of a few exact values.
var settingFields = strings.Fields("max_range resolution angle_min angle_max")

// searchedPair checks x in [1, 2], which holds for 1 and 2, but for nothing between them.
func (l *linter) searchedPair(n *ast.BinaryNode) {
	list, isList := l.unwrap(n.Right).(*ast.ArrayNode)
	if !isList || len(list.Nodes) != 2 || !l.isMeasured(n.Left, map[node]bool{}) {
		return
	}
	low, high := list.Nodes[0], list.Nodes[1]
	if !l.known[low].fixed || !l.known[high].fixed || l.known[low].value == l.known[high].value {
		return
	}
	if limit := l.known[n.Left].limit; limit > 0 && (looksLikeDegrees(l.known[low], limit) || looksLikeDegrees(l.known[high], limit)) {
		return // the warning about the unit comes first
	}
	if l.known[low].value > l.known[high].value {
		low, high = high, low
	}
	l.warn(n.Right, "`in %s` is true only for exactly these two values: for an interval, write `%s`", textOf(list), l.intervalTest(n, low, high))
}

// intervalTest returns the comparisons that replace x in …, or x not in ….
func (l *linter) intervalTest(n *ast.BinaryNode, low, high node) string {
	test := textOf(low) + " <= " + operandText(n.Left) + " <= " + textOf(high)
	if l.isNegated(n) {
		return "!(" + test + ")"
	}
	return test
}

// isMeasured reports whether a number is known to vary continuously. Counts, IDs, rounded values
// and the fields of custom and of topics are not. A node is visited once, however many locals name it.
func (l *linter) isMeasured(n node, visited map[node]bool) bool {
	n = l.unwrap(n)
	if visited[n] || l.types[n] == Int {
		return false
	}
	visited[n] = true
	isMeasured := func(operand node) bool { return l.isMeasured(operand, visited) }
	if f, arguments := calledFunction(n); f != nil {
		return slices.Contains(measuringFunctions, f.Name) || slices.Contains(passingFunctions, f.Name) && slices.ContainsFunc(arguments, isMeasured)
	}
	switch n := n.(type) {
	case *ast.UnaryNode:
		return isMeasured(n.Node)
	case *ast.BinaryNode:
		return isMeasured(n.Left) || isMeasured(n.Right)
	}
	q := l.known[n]
	field := q.name[strings.LastIndex(q.name, ".")+1:]
	return q.unit != "" && q.unit != "px" && !q.fixed && !slices.Contains(settingFields, field)
}
