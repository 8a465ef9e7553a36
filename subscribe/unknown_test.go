package subscribe

import (
	"callboard/subscribe/view"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// plainKinds returns the kinds whose latest and previous readings a text names.
func plainKinds(text string) (now, prev view.Kinds) {
	for _, m := range kindsInText.FindAllStringSubmatch(text, -1) {
		kind := view.KindPosition.Set()
		for k := range view.Kind(view.NumKinds) {
			if m[2] == k.String() {
				kind = k.Set()
			}
		}
		if m[1] != "" {
			prev |= kind
		} else {
			now |= kind
		}
	}
	return now, prev
}

// inliner replaces a local by its value.
type inliner struct{ let *ast.VariableDeclaratorNode }

func (i inliner) Visit(n *ast.Node) {
	if id, ok := (*n).(*ast.IdentifierNode); ok && id.Value == i.let.Name {
		*n = i.let.Value
	}
}

// plainLogic evaluates a condition as SQL would, with plain expr for each term: false is
// 0, unknown 1 and true 2.
func plainLogic(text string, a *view.Arrival, env map[string]any) (value int, failed bool) {
	tree, err := parser.Parse(text)
	if err != nil {
		panic(err)
	}
	var eval func(ast.Node) int
	eval = func(n ast.Node) int {
		switch n := n.(type) {
		case *ast.VariableDeclaratorNode:
			ast.Walk(&n.Expr, inliner{n})
			return eval(n.Expr)
		case *ast.UnaryNode:
			return 2 - eval(n.Node)
		case *ast.BinaryNode:
			decisive, logic := map[string]int{"&&": 0, "and": 0, "||": 2, "or": 2}[n.Operator]
			if !logic {
				break
			}
			x := eval(n.Left)
			if x == decisive {
				return x
			}
			before := failed
			y := eval(n.Right)
			if x == 1 {
				failed = before
			}
			if decisive == 0 {
				return min(x, y)
			}
			return max(x, y)
		}
		if now, prev := plainKinds(n.String()); !a.Have.Has(now) || !a.HavePrev.Has(prev) {
			return 1
		}
		program, err := expr.Compile(n.String(), expr.Env(env))
		if err != nil {
			panic(err)
		}
		switch v, err := expr.Run(program, env); {
		case err != nil:
			failed = true
			return 1
		case v == true:
			return 2
		}
		return 0
	}
	value = eval(tree.Node)
	return value, failed
}
