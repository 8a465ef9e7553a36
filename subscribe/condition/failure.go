package condition

import (
	"errors"
	"fmt"

	"github.com/expr-lang/expr/ast"
)

// failure is what went wrong first while closures ran. Its text is made only
// if somebody asks.
type failure struct {
	failed bool
	other  error // nil: an index is out of range
	at, of int   // an index, and the length of its list
}

// Error words the failure as expr's machine would.
func (f *failure) Error() string {
	if f.other != nil {
		return f.other.Error()
	}
	return fmt.Sprintf("index out of range: %d (array length is %d)", f.at, f.of)
}

// Unwrap returns the cause, or nil.
func (f *failure) Unwrap() error { return f.other }

var errDivision = errors.New("division by zero")

// fail notes a failure: the first one counts.
func (e *Env) fail(f failure) {
	if !e.failure.failed {
		f.failed = true
		e.failure = f
	}
}

// elementOf builds the element of a list with some number.
func (b *builder) elementOf(n *ast.MemberNode) floatFunc {
	if b.types[n.Node] != Floats || b.list(n.Node) == nil {
		return nil
	}
	list, at := b.list(n.Node), b.int(n.Property)
	if list == nil || at == nil {
		return nil
	}
	b.mayFail = true
	return func(e *Env) float64 {
		l, i := list(e), at(e)
		if i < 0 {
			i += len(l)
		}
		if i < 0 || i >= len(l) {
			e.fail(failure{at: i, of: len(l)})
			return 0
		}
		return l[i]
	}
}

// remainder builds x % y.
func remainder(x, y intFunc) intFunc {
	return func(e *Env) int {
		a, b := x(e), y(e)
		if b == 0 {
			e.fail(failure{other: errDivision})
			return 0
		}
		return a % b
	}
}
