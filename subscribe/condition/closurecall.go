package condition

import (
	"slices"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// view builds a closure that returns a whole reading.
func (b *builder) view(n node) viewFunc {
	t := b.types[n]
	if t.base != baseView {
		return nil
	}
	kind := t.kind
	return reading(func(s *view.State) view.View { return s.Of(kind) }, t.prev)
}

// call builds a call of one of our functions that give a number.
func (b *builder) call(n *ast.CallNode) floatFunc {
	id, ok := n.Callee.(*ast.IdentifierNode)
	if !ok {
		return nil
	}
	if b.inLoop && (id.Value == "sector" || id.Value == "corridor") {
		return nil
	}
	if id.Value == "distance_to" {
		return b.distanceTo(n)
	}
	if id.Value == "corridor" {
		return b.corridor(n)
	}
	if id.Value != "sector" && id.Value != "distance" && !isMath(id.Value) {
		return nil
	}
	var first viewFunc
	numbers := n.Arguments
	if id.Value == "sector" {
		first, numbers = b.view(numbers[0]), numbers[1:]
	}
	var args []floatFunc
	for _, a := range numbers {
		f := b.float(a)
		if f == nil {
			return nil
		}
		args = append(args, f)
	}
	switch id.Value {
	case "sector":
		if first == nil {
			return nil
		}
		from, to := args[0], args[1]
		return func(e *Env) float64 { return sectorOf(first(e), from(e), to(e)) }
	case "distance":
		x, y := args[0], args[1]
		return func(e *Env) float64 { return e.Position.Distance(x(e), y(e)) }
	}
	return mathCall(id.Value, args)
}

// inside builds a zone test.
func (b *builder) inside(n *ast.CallNode) boolFunc {
	id, ok := n.Callee.(*ast.IdentifierNode)
	if !ok || id.Value != "inside" {
		return nil
	}
	name, ok := n.Arguments[0].(*ast.StringNode)
	if !ok {
		return nil
	}
	z := b.compiler.zones.Load().byName[name.Value]
	return func(e *Env) bool { return z.holds(e.Position) }
}

// each builds a list and a predicate of its elements.
func (b *builder) each(n *ast.BuiltinNode) (listFunc, boolFunc) {
	if len(n.Arguments) != 2 || b.inLoop || !slices.Contains([]string{"any", "all", "none", "one", "count"}, n.Name) {
		return nil, nil
	}
	p, ok := n.Arguments[1].(*ast.PredicateNode)
	if !ok {
		return nil, nil
	}
	l := b.list(n.Arguments[0])
	if l == nil {
		return nil, nil
	}
	b.inLoop = true
	test := b.bool(p.Node)
	b.inLoop = false
	if test == nil {
		return nil, nil
	}
	return l, test
}

// quantifier builds any, all, none and one.
func (b *builder) quantifier(n *ast.BuiltinNode) boolFunc {
	l, test := b.each(n)
	if l == nil {
		return nil
	}
	switch n.Name {
	case "any":
		return func(e *Env) bool { return hasResult(e, l(e), test, true) }
	case "none":
		return func(e *Env) bool { return !hasResult(e, l(e), test, true) }
	case "all":
		return func(e *Env) bool { return !hasResult(e, l(e), test, false) }
	case "one":
		return func(e *Env) bool { return countMatches(e, l(e), test) == 1 }
	}
	return nil
}

func (b *builder) count(n *ast.BuiltinNode) intFunc {
	l, test := b.each(n)
	if l == nil {
		return nil
	}
	return func(e *Env) int { return countMatches(e, l(e), test) }
}
