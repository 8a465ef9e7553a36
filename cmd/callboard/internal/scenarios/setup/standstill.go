package setup

import (
	"fmt"
	"slices"

	"callboard/bridge/config"
	"callboard/subscribe/condition"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// standstill describes how a rule stops a robot only because the robot stands, or returns "".
func standstill(compiler *condition.Compiler, rule config.Rule) string {
	rest := restUnder(rule)
	if rest.speed != 0 && rest.turnRate != 0 {
		return ""
	}
	_, wrong := compiler.Condition(rule.When)
	if wrong != nil {
		return ""
	}
	tree, err := parser.Parse(rule.When)
	if err != nil {
		return ""
	}
	atRest := rest.evaluate(tree.Node)
	const fast = 1000 // m/s and rad/s, above any threshold
	driving := steadyMotion{speed: fast, turnRate: fast, locals: map[string]local{}}
	driving.evaluate(tree.Node) // declares its locals
	terms := rest.termsOfRest(&tree.Node, driving)
	// Other terms may show that the robot should be moving, but not if the rule itself keeps it still.
	stopsWhileFilling := rule.Blind != config.BlindIgnore &&
		slices.ContainsFunc(terms, func(term *ast.Node) bool { return rest.needsFullWindow(*term) })
	trapsRobot := atRest == 1 || atRest != 0 && stopsWhileFilling
	if len(terms) == 0 || !trapsRobot {
		return ""
	}
	for _, term := range terms {
		*term = &ast.BinaryNode{Operator: "&&", Left: *term, Right: &ast.IdentifierNode{Value: "position.stall"}}
	}
	effect := "the limit keeps a healthy robot from driving off"
	if rule.Latch {
		effect = "a healthy robot latches"
	}
	if stopsWhileFilling {
		effect += ", and the rule itself stops the robot while its window fills"
	}
	return fmt.Sprintf("standing still makes the condition true, so %s; to catch only a stuck robot, write when = %q (if its base reports no stalls, see \"Stuck robots\" in docs/reference/scenarios.md)", effect, tree.Node.String())
}

// restUnder returns the motion of a robot that a rule has stopped.
func restUnder(rule config.Rule) steadyMotion {
	m := steadyMotion{speed: unknown(), turnRate: unknown(), locals: map[string]local{}}
	var limit config.Limit
	if rule.Limit != nil {
		limit = *rule.Limit
	}
	isZero := func(bound *float64) bool { return bound != nil && *bound == 0 }
	if rule.Latch || isZero(limit.Speed) || isZero(limit.Forward) {
		m.speed = 0
	}
	if rule.Latch || isZero(limit.Turn) {
		m.turnRate = 0
	}
	return m
}

// termsOfRest returns the operands of && and || that are true in m, but not for a robot that drives.
func (m steadyMotion) termsOfRest(at *ast.Node, driving steadyMotion) []*ast.Node {
	value := m.evaluate(*at)
	if value == 0 {
		return nil
	}
	switch n := (*at).(type) {
	case *ast.VariableDeclaratorNode:
		return m.termsOfRest(&n.Expr, driving)
	case *ast.BinaryNode:
		if slices.Contains([]string{"&&", "and", "||", "or"}, n.Operator) {
			return append(m.termsOfRest(&n.Left, driving), m.termsOfRest(&n.Right, driving)...)
		}
	}
	if value == 1 && driving.evaluate(*at) != 1 {
		return []*ast.Node{at}
	}
	return nil
}

// needsFullWindow reports whether a term is blind until a window has filled.
func (m steadyMotion) needsFullWindow(term ast.Node) bool {
	return nil != ast.Find(term, func(n ast.Node) bool {
		name, isName := n.(*ast.IdentifierNode)
		if !isName {
			return false
		}
		if declared, isLocal := m.locals[name.Value]; isLocal {
			return declared.needsFullWindow
		}
		return slices.Contains([]string{"moved", "delta", "avg_over", "min_over", "max_over"}, name.Value)
	})
}
