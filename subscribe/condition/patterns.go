package condition

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// RobotPatterns returns the constant names and patterns by which neighbours, distance_to and the
// fleet_ functions select robots. A pattern that matches no robot is no error for them.
func (p *Program) RobotPatterns() []string {
	if p.patterns == nil {
		return nil
	}
	return slices.Clone(*p.patterns)
}

// notePattern records the robot pattern of a call, if it has one.
func (c *checker) notePattern(n *ast.CallNode) {
	index := 1
	switch name := n.Callee.String(); {
	case name == "distance_to":
		index = 0
	case name == "neighbours", name == "neighbors":
	case name == "other", replacedArgument(n.Arguments) == nil:
		return
	}
	if index >= len(n.Arguments) {
		return
	}
	pattern, isConstant := n.Arguments[index].(*ast.StringNode)
	if isConstant && !slices.Contains(c.fleet.patterns, pattern.Value) {
		c.fleet.patterns = append(c.fleet.patterns, pattern.Value)
	}
}
