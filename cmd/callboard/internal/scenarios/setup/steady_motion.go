package setup

import (
	"math"

	"github.com/expr-lang/expr/ast"
)

// steadyMotion evaluates conditions for a robot that has always had one velocity, and has never
// stalled. True is 1, false is 0, and a value that depends on anything else is NaN.
type steadyMotion struct {
	speed    float64          // m/s
	turnRate float64          // rad/s
	locals   map[string]local // those that evaluate has passed
}

// local is a variable that a condition declares with let.
type local struct {
	value           float64
	needsFullWindow bool
}

func unknown() float64 { return math.NaN() }

func truth(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}

func (m steadyMotion) evaluate(node ast.Node) float64 {
	switch n := node.(type) {
	case *ast.IntegerNode:
		return float64(n.Value)
	case *ast.FloatNode:
		return n.Value
	case *ast.BoolNode:
		return truth(n.Value)
	case *ast.VariableDeclaratorNode:
		m.locals[n.Name] = local{value: m.evaluate(n.Value), needsFullWindow: m.needsFullWindow(n.Value)}
		return m.evaluate(n.Expr)
	case *ast.IdentifierNode:
		if declared, isLocal := m.locals[n.Value]; isLocal {
			return declared.value
		}
	case *ast.MemberNode:
		return m.attribute(n.String())
	case *ast.UnaryNode:
		if n.Operator == "!" || n.Operator == "not" {
			return 1 - m.evaluate(n.Node)
		}
		return applyOperator(n.Operator, 0, m.evaluate(n.Node))
	case *ast.BinaryNode:
		return applyOperator(n.Operator, m.evaluate(n.Left), m.evaluate(n.Right))
	case *ast.BuiltinNode:
		return m.call(n.Name, n.Arguments)
	case *ast.CallNode:
		return m.call(n.Callee.String(), n.Arguments)
	}
	return unknown()
}

func (m steadyMotion) attribute(name string) float64 {
	switch name {
	case "position.speed", "position.vx", "position.vy":
		return m.speed
	case "position.vyaw":
		return m.turnRate
	case "position.stall":
		return 0
	}
	return unknown()
}

func (m steadyMotion) rateOf(name string) float64 {
	switch name {
	case "position.x", "position.y", "pose.x", "pose.y":
		return m.speed
	case "position.yaw", "pose.yaw":
		return m.turnRate
	}
	return unknown()
}

func (m steadyMotion) call(name string, arguments []ast.Node) float64 {
	values := [2]float64{unknown(), unknown()}
	for i := range min(len(arguments), len(values)) {
		values[i] = m.evaluate(arguments[i])
	}
	const many = 1e9 // samples, seconds or robots
	switch name {
	case "moved":
		return m.speed * values[0]
	case "delta":
		return m.rateOf(arguments[0].String()) * values[1]
	case "avg_over", "min_over", "max_over", "once", "historically":
		return values[0]
	case "since":
		return values[1]
	case "count_over":
		return many * values[0]
	case "elapsed":
		return many * (1 - values[0])
	case "abs":
		return math.Abs(values[0])
	case "sqrt":
		return math.Sqrt(values[0])
	case "hypot":
		return math.Hypot(values[0], values[1])
	case "angle_diff":
		return values[0] - values[1]
	}
	if len(arguments) != 1 { // a pattern may leave this robot out
		return unknown()
	}
	switch name {
	case "fleet_avg", "fleet_min", "fleet_max":
		return values[0]
	case "fleet_count", "fleet_sum":
		return many * values[0]
	}
	return unknown()
}

func applyOperator(operator string, a, b float64) float64 {
	switch operator {
	case "&&", "and":
		if a == 0 || b == 0 {
			return 0
		}
		return a * b
	case "||", "or":
		return 1 - applyOperator("&&", 1-a, 1-b)
	}
	if math.IsNaN(a) || math.IsNaN(b) {
		return unknown()
	}
	switch operator {
	case "+":
		return a + b
	case "-":
		return a - b
	case "*":
		return a * b
	case "/":
		return a / b
	case "**", "^":
		return math.Pow(a, b)
	case "<":
		return truth(a < b)
	case "<=":
		return truth(a <= b)
	case ">":
		return truth(a > b)
	case ">=":
		return truth(a >= b)
	case "==":
		return truth(a == b)
	case "!=":
		return truth(a != b)
	}
	return unknown()
}
