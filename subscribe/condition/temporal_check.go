package condition

import (
	"math"
	"slices"

	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// MaxHistory is the most memory, in bytes, that the history of one expression may
// take for one robot.
const MaxHistory = 32 << 20

// assumedRate is the rate of readings, in Hz, at which a window must fit to compile.
const assumedRate = 10

func temporalFunctions() []Function {
	return []Function{
		{"avg_over", "x, T", "the mean of x over the last T seconds; NaN until T seconds of history exist", onlyArguments, checkWindow(temporal.Avg, Float, Float), asLookup},
		{"min_over", "x, T", "the smallest x in the last T seconds; NaN until T seconds of history exist", onlyArguments, checkWindow(temporal.Min, Float, Float), asLookup},
		{"max_over", "x, T", "the largest x in the last T seconds; NaN until T seconds of history exist", onlyArguments, checkWindow(temporal.Max, Float, Float), asLookup},
		{"delta", "x, T", "x now minus x at the latest sample at least T seconds old; NaN if there is none", onlyArguments, checkWindow(temporal.Delta, Float, Float), asLookup},
		{"moved", "T", "the straight distance in m from the pose T seconds ago; NaN until T seconds of history exist", readsPose, checkMoved, asLookup},
		{"count_over", "p, T", "the number of samples in the last T seconds at which p was true", onlyArguments, checkWindow(temporal.Count, Bool, Int), asLookup},
		{"once", "p, a, b", "true if p held at some sample between a and b seconds ago. A single bound is b; with none, all history counts", onlyArguments, checkPast(temporal.Once, 1), asLookup},
		{"historically", "p, a, b", "true if p held at every sample between a and b seconds ago, or there is none. Bounds as in once", onlyArguments, checkPast(temporal.Historically, 1), asLookup},
		{"since", "p, q, a, b", "true if q held at some sample between a and b seconds ago, and p at every later one. Bounds as in once", onlyArguments, checkPast(temporal.Since, 2), asLookup},
		{"elapsed", "p", "the seconds since p last held; 0 while it holds, NaN if it never has", onlyArguments, checkElapsed, asLookup},
		{"age", "laser", "the seconds since the latest reading of an interface or topic; before the first, at least the time since history began. Every reading of the robot tests it", onlyArguments, checkAge, asLookup},
	}
}

var temporalExamples = []Example{
	{`moved(10) < 0.1`, "the robot is stuck: it is within 0.1 m of where it was 10 s ago"},
	{`age(laser) > 2`, "the laser has been silent for more than 2 s"},
	{`avg_over(position.speed, 5) > 0.8`, "the mean speed over the last 5 s is above 0.8 m/s"},
	{`since(laser.min < 0.7, laser.min < 0.5)`, "hysteresis: becomes true below 0.5 m, and false at 0.7 m"},
}

// temporalCall is a checked call of a temporal function.
type temporalCall struct {
	at      int // the place of the function's name, which identifies the call
	window  temporal.Window
	sampled []node
	truth   bool       // the sampled arguments are conditions
	aged    view.Kinds // the argument of age
	topic   string     // likewise
}

func checkWindow(f temporal.Function, of, result Type) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, 2, 2); err != nil {
			return result, err
		}
		return result, c.temporalCall(k, f, 1, of)
	}
}

func checkPast(f temporal.Function, sampled int) func(*checker, call) (Type, *Error) {
	return func(c *checker, k call) (Type, *Error) {
		if err := c.arity(k, sampled, sampled+2); err != nil {
			return Bool, err
		}
		return Bool, c.temporalCall(k, f, sampled, Bool)
	}
}

func checkMoved(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Float, err
	}
	return Float, c.temporalCall(k, temporal.Moved, 0, Float)
}

func checkElapsed(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Float, err
	}
	return Float, c.temporalCall(k, temporal.Elapsed, 1, Bool)
}

func checkAge(c *checker, k call) (Type, *Error) {
	if err := c.arity(k, 1, 1); err != nil {
		return Float, err
	}
	named, needs := c.named, c.needs
	neededTopics := c.topic.latest
	t, err := c.visit(k.args[0])
	if err != nil {
		return Float, err
	}
	topic := c.agedTopic(k.args[0])
	if topic != "" {
		t = Type{base: baseView, kind: view.KindTopic}
		c.topic.latest = neededTopics
	}
	if t.base != baseView || t.prev || t.kind == view.KindNearest {
		return Float, c.wrong(k.args[0], "`age` takes the name of an interface, as in `age(laser)`")
	}
	c.named, c.needs, c.ages = named, needs, true // the interface may never report
	return Float, c.addCall(k, temporalCall{window: temporal.Window{Function: temporal.Age}, aged: t.kind.Set(), topic: topic})
}

// temporalCall checks a call whose first arguments are sampled, and whose others
// are bounds.
func (c *checker) temporalCall(k call, f temporal.Function, sampled int, of Type) *Error {
	what, is := "a number", Type.number
	if of == Bool {
		what, is = "true or false, such as `laser.min < 1`", func(t Type) bool { return t == Bool }
	}
	// Arguments are evaluated once a reading, outside any surrounding loop.
	outer := c.loopScope
	c.loopScope = loopScope{}
	err := c.all(call{k.node, k.name, k.args[:sampled]}, what, is)
	c.loopScope = outer
	if err != nil {
		return err
	}
	c.excuseSampledParts(k.args[:sampled])
	w, bounds := temporal.Window{Function: f}, k.args[sampled:]
	if len(bounds) == 0 && f != temporal.Elapsed {
		w.Far = math.Inf(1)
	}
	for _, n := range bounds {
		if _, err := c.value(n); err != nil {
			return err
		}
		seconds, ok := c.constantValue(n, map[node]float64{})
		if !ok {
			return c.wrong(n, "a bound of %s must be a constant number of seconds", quoted(k.name))
		}
		if !(seconds >= 0) {
			return c.wrong(n, "a bound of %s is %g; expected 0 seconds or more", quoted(k.name), seconds)
		}
		w.Near, w.Far = w.Far, temporal.Micros(seconds)
	}
	if w.Near > w.Far || math.IsInf(w.Near, 1) {
		return c.wrong(bounds[0], "the first bound of %s must be finite and no greater than the second", quoted(k.name))
	}
	return c.addCall(k, temporalCall{window: w, sampled: k.args[:sampled], truth: of == Bool})
}

// addCall records a call once, although a chained comparison visits it twice.
func (c *checker) addCall(k call, t temporalCall) *Error {
	t.at = k.node.Location().From
	if callAt(c.calls, t.at) >= 0 {
		return nil
	}
	c.calls = append(c.calls, t)
	if c.history += t.window.Bytes(assumedRate); c.history > float64(c.compiler.history) {
		return c.costly(k.node, "the window of %s is too long: at %d readings a second, the history exceeds the limit of %d KiB for one robot",
			quoted(k.name), assumedRate, c.compiler.history>>10)
	}
	return nil
}

func callAt(calls []temporalCall, at int) int {
	return slices.IndexFunc(calls, func(t temporalCall) bool { return t.at == at })
}

// constantValue evaluates checked arithmetic on literals, named constants and locals
// made of them. known caches the locals, which would otherwise take exponential time.
func (c *checker) constantValue(n node, known map[node]float64) (v float64, ok bool) {
	switch n := n.(type) {
	case *ast.IdentifierNode:
		if value := c.bound[n]; value != nil {
			if v, ok = known[*value]; !ok {
				v, ok = c.constantValue(*value, known)
				known[*value] = v
			}
			return v, ok
		}
		if k := findConstant(n.Value); k != nil {
			return k.value, true
		}
	case *ast.UnaryNode:
		if v, ok = c.constantValue(n.Node, known); n.Operator == "-" {
			v = -v
		}
		return v, ok
	case *ast.BinaryNode:
		x, left := c.constantValue(n.Left, known)
		y, right := c.constantValue(n.Right, known)
		f := arithmetic(n.Operator, func(*Env) float64 { return x }, func(*Env) float64 { return y })
		if left && right && f != nil {
			return f(nil), true
		}
	}
	return constant(n)
}
