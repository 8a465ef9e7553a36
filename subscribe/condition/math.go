package condition

import "math"

// namedConstant is a number that conditions can refer to by name.
type namedConstant struct {
	name  string
	value float64
	doc   string
}

var constants = []namedConstant{
	{"pi", math.Pi, "3.14159…, half a turn in radians"},
	{"inf", math.Inf(1), "positive infinity"},
}

func findConstant(name string) *namedConstant {
	for i := range constants {
		if constants[i].name == name {
			return &constants[i]
		}
	}
	return nil
}

// The pure functions of one and of two numbers. Closures, expr's machine and
// constant folding all use these tables.
var (
	unaryMath  = map[string]func(float64) float64{"deg": radians, "sqrt": math.Sqrt, "sin": math.Sin, "cos": math.Cos}
	binaryMath = map[string]func(a, b float64) float64{"angle_diff": angleDiff, "hypot": math.Hypot, "atan2": math.Atan2}
)

func isMath(name string) bool { return unaryMath[name] != nil || binaryMath[name] != nil }

// mathCall builds a call of a pure function. It returns nil for other names.
func mathCall(name string, args []floatFunc) floatFunc {
	if f := unaryMath[name]; f != nil {
		x := args[0]
		return func(e *Env) float64 { return f(x(e)) }
	}
	if f := binaryMath[name]; f != nil {
		x, y := args[0], args[1]
		return func(e *Env) float64 { return f(x(e), y(e)) }
	}
	return nil
}
