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

func isMath(name string) bool {
	f := findFunction(name)
	return f != nil && (f.run.unary != nil || f.run.binary != nil)
}

// mathCall builds a call of a pure function.
func mathCall(name string, args []floatFunc) floatFunc {
	run := findFunction(name).run
	x := args[0]
	if f := run.unary; f != nil {
		return func(e *Env) float64 { return f(x(e)) }
	}
	f := run.binary
	y := args[1]
	return func(e *Env) float64 { return f(x(e), y(e)) }
}
