package condition

import (
	"math"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// threshold is a term that compares a fleet function with a constant. The robots that have a
// value can decide it, whatever the values of the others are.
type threshold struct {
	accepts interval
	negated bool
}

// thresholdOf returns the threshold that a term is, or nil.
func (c *checker) thresholdOf(term node) *threshold {
	comparison, ok := term.(*ast.BinaryNode)
	if !ok {
		return nil
	}
	if t := c.thresholdFor(comparison.Left, comparison.Operator, comparison.Right); t != nil {
		return t
	}
	return c.thresholdFor(comparison.Right, flipped[comparison.Operator], comparison.Left)
}

func (c *checker) thresholdFor(left node, operator string, right node) *threshold {
	call, ok := c.unwrap(left).(*ast.CallNode)
	if !ok || replacedArgument(call.Arguments) == nil {
		return nil
	}
	limit := c.constantOrNaN(right)
	accepts, negated, ok := intervalOf(operator, limit)
	if !ok || math.IsNaN(limit) || math.IsInf(limit, 0) {
		return nil
	}
	return &threshold{accepts: accepts, negated: negated}
}

// decideThreshold returns the result that a term has with any values of the missing robots, or unknown.
func (n *termNode) decideThreshold(e *Env) truth {
	if n.threshold == nil || e.Nearest == nil {
		return unknown
	}
	possible := n.program.FleetCalls()[0].possibleValues(e.Nearest)
	accepts := n.threshold.accepts
	switch {
	case accepts.lo <= possible.lo && possible.hi <= accepts.hi:
		return truthOf(!n.threshold.negated)
	case possible.hi < accepts.lo || accepts.hi < possible.lo:
		return truthOf(n.threshold.negated)
	}
	return unknown
}

// possibleValues returns the results that a call can have, with any values of the missing robots.
func (c *FleetCall) possibleValues(n *view.Nearest) interval {
	anything := interval{math.Inf(-1), math.Inf(1)}
	if c.function == "other" {
		return anything
	}
	known := c.summary(n)
	isCondition := c.Argument.Type == BoolArgument
	switch {
	case c.function == "fleet_min" && known.Robots > 0:
		return interval{anything.lo, known.Min}
	case c.function == "fleet_max" && known.Robots > 0:
		return interval{known.Max, anything.hi}
	case c.function == "fleet_avg" && isCondition && known.Robots > 0 && !math.IsInf(known.Lacking, 1):
		robots := float64(known.Robots) + known.Lacking
		return interval{known.Sum / robots, (known.Sum + known.Lacking) / robots}
	case c.function == "fleet_count", c.function == "fleet_sum" && isCondition:
		return interval{known.Sum, known.Sum + known.Lacking}
	}
	return anything
}
