package condition

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// emptyMaximum checks for max(filter(…)) < X, which an empty list satisfies.
func (l *linter) emptyMaximum(x node, operator string) {
	call, ok := l.unwrap(x).(*ast.BuiltinNode)
	if !ok || call.Name != "max" || len(call.Arguments) != 1 || operator != "<" && operator != "<=" {
		return
	}
	if filter := l.filterOf(call.Arguments[0]); filter != nil && !l.isCounted(filter) {
		l.warn(call, "`max` is -inf if `filter` leaves nothing, which makes this comparison true: also test `len(%s) > 0`", textOf(call.Arguments[0]))
	}
}

// filterOf returns the call of filter that a list comes from, or nil.
func (l *linter) filterOf(list node) *ast.BuiltinNode {
	switch n := l.unwrap(list).(type) {
	case *ast.SliceNode:
		return l.filterOf(n.Node)
	case *ast.BuiltinNode:
		if n.Name == "filter" {
			return n
		}
		if slices.Contains([]string{"map", "sort", "sortBy", "reverse", "uniq", "take"}, n.Name) {
			return l.filterOf(n.Arguments[0])
		}
	}
	return nil
}

// isCounted reports whether the expression asks elsewhere if a filter leaves anything.
func (l *linter) isCounted(filter *ast.BuiltinNode) bool {
	isSame := func(a, b node) bool { return textOf(a) == textOf(b) }
	return ast.Find(l.whole, func(n node) bool {
		switch _, arguments := calledFunction(n); functionName(n) {
		case "len":
			other := l.filterOf(arguments[0])
			return other != nil && isSame(other, filter)
		case "any", "none", "count":
			return slices.EqualFunc(arguments, filter.Arguments, isSame)
		}
		return false
	}) != nil
}
