package condition

import (
	"math"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

var errWidth = failuref("`corridor` takes a finite width of more than 0 m")

func validWidth(w float64) bool { return w > 0 && w <= math.MaxFloat64 }

func checkCorridor(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 2, 2); err != nil {
		return Type{}, err
	}
	t, err := c.visit(k.args[0])
	if err != nil {
		return t, err
	}
	if t.base != baseView || t.kind != view.KindLaser {
		return t, c.wrong(k.args[0], "`corridor` takes `laser`, got %s", t)
	}
	if err := c.loop(k.node, 1); err != nil {
		return t, err
	}
	if err := c.all(call{k.node, k.name, k.args[1:]}, "a width in metres", Type.number); err != nil {
		return t, err
	}
	if w := (&linter{checker: c, known: map[node]quantity{}}).quantityOf(k.args[1]); w.fixed && !validWidth(w.value) {
		return t, c.wrong(k.args[1], "%v, got %g", errWidth, w.value)
	}
	return Float, nil
}

// corridor builds a call of corridor. One with a computed width may fail.
func (b *builder) corridor(n *ast.CallNode) floatFunc {
	scan, width := b.view(n.Arguments[0]), b.float(n.Arguments[1])
	if scan == nil || width == nil {
		return nil
	}
	w, isFixed := b.fixed(n.Arguments[1])
	b.mayFail = b.mayFail || !isFixed || !validWidth(w)
	return func(e *Env) float64 {
		w := width(e)
		if !validWidth(w) {
			e.fail(failure{other: errWidth})
			return 0
		}
		return scan(e).(*view.Laser).Corridor(w)
	}
}

func runCorridor(m *machine, args []any) any {
	m.chargeScan(args[0])
	w := mustNumber(args[1])
	if !validWidth(w) {
		panic(errWidth)
	}
	return args[0].(*view.Laser).Corridor(w)
}

func corridorNeeds(c *checker, args []node) ([]view.Need, bool) {
	acrossStrip := view.CoverageNeed(-85, 85) // a scanner that faces sideways can have a return in it
	return append(fieldNeeds(view.KindLaser, "front"), acrossStrip), c.types[args[0]].prev
}
