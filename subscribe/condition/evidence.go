package condition

import (
	"math"
	"slices"

	"callboard/subscribe/internal/temporal"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// Doubts is a History that knows which of its samples were invalid.
type Doubts interface {
	// Doubt returns why an operator's value is no evidence, or the zero Lack. misled reports that
	// the value may differ from that of the valid samples alone.
	Doubt(operator int, e *Env) (l Lack, misled bool)
}

// isMisled reports whether invalid samples may have changed an operator's value.
func isMisled(operator int, e *Env) bool {
	doubts, ok := e.History.(Doubts)
	if !ok {
		return false
	}
	_, misled := doubts.Doubt(operator, e)
	return misled
}

// invalidInput returns the lack of a term that reads an invalid scan, field or sample.
func (n *termNode) invalidInput(e *Env) Lack {
	if l := n.program.unmetNeed(e); l.Cause != "" || len(n.operators) == 0 {
		return l
	}
	if doubts, ok := e.History.(Doubts); ok {
		for _, operator := range n.operators {
			if l, _ := doubts.Doubt(operator, e); l.Cause != "" {
				return l
			}
		}
	}
	return Lack{}
}

// witnessed reports whether valid returns or samples decide a term although others are invalid:
// without them, its result would be another.
func (n *termNode) witnessed(m *Machine, e *Env, operators []Operator) bool {
	p := n.program
	if p.topicWithoutValue(e).Cause != "" {
		return false
	}
	blank := *e
	blank.stamp = 0
	blank.lists = nil
	blank.kept = nil
	for i := range p.Needs() {
		need := &p.Needs()[i]
		if e.lackOf(need).Cause == "" {
			continue
		}
		if !need.IsScan() || need.LacksDirection(e.stateOf(need)) {
			return false
		}
		blank.assume(need, view.NoReturns)
	}
	if doubts, ok := e.History.(Doubts); ok {
		values := make(fixedHistory, len(operators))
		for _, i := range n.operators {
			values[i] = e.History.Value(i, e)
			if l, misled := doubts.Doubt(i, e); misled || l.Cause == Unseen && math.IsNaN(values[i]) {
				return false
			} else if l.Cause != "" {
				values[i] = operators[i].Window.Neutral()
			}
		}
		blank.History = values
	}
	with, err := p.Test(m, e, nil)
	without, blankErr := p.Test(m, &blank, nil)
	if err != nil || blankErr != nil || with == without {
		return false
	}
	return !p.dependsOnUnseen(m, e, with) && !n.dependsOnUnseenSamples(m, e, operators, with)
}

// dependsOnUnseenSamples reports whether a term's result, holds, would change if the invalid beams
// in the window of an extreme had hit something at a distance of 0.
func (n *termNode) dependsOnUnseenSamples(m *Machine, e *Env, operators []Operator, holds bool) bool {
	doubts, ok := e.History.(Doubts)
	if !ok {
		return false
	}
	values := make(fixedHistory, len(operators))
	hasUnseen := false
	for _, i := range n.operators {
		values[i] = e.History.Value(i, e)
		if l, _ := doubts.Doubt(i, e); l.Cause == Unseen {
			values[i] = operators[i].valueIfBlocked(m, e, values[i])
			hasUnseen = true
		}
	}
	if !hasUnseen {
		return false
	}
	blocked := *e
	blocked.stamp = 0
	blocked.lists = nil
	blocked.kept = nil
	blocked.History = values
	ifBlocked, err := n.program.Test(m, &blocked, nil)
	return err != nil || ifBlocked != holds
}

// fixedHistory is the values of a program's operators.
type fixedHistory []float64

// Value implements History.
func (h fixedHistory) Value(operator int, _ *Env) float64 { return h[operator] }

// sampledTerms describes the arguments of a temporal operator.
type sampledTerms struct {
	conditions []*Terms // none if the arguments are numbers
	comparison Comparison
}

// Comparison says how a condition uses a call of elapsed.
type Comparison struct {
	// Bound is the greatest constant in s that it is compared with; NaN if it has other uses.
	Bound float64
	// HoldsBeyond is set if a comparison is true for values above Bound, but false for NaN.
	HoldsBeyond bool
}

// Comparison returns how the condition uses an operator that is a call of elapsed or age.
func (t *Terms) Comparison(operator int) Comparison { return t.sampled[operator].comparison }

// describeOperators takes the arguments of a condition's temporal operators apart.
func (c *Compiler) describeOperators(p *Program) ([]sampledTerms, *Error) {
	if len(p.Operators()) == 0 {
		return nil, nil
	}
	whole, root, problem := c.reparse(p.text, part{})
	if problem != nil {
		return nil, problem
	}
	all := make([]sampledTerms, len(whole.calls))
	for i, call := range whole.calls {
		if call.window.Function == temporal.Elapsed || call.window.Function == temporal.Age {
			all[i].comparison = whole.comparisonOf(root, call)
		}
		for j := 0; call.truth && j < len(call.sampled); j++ {
			terms, problem := c.terms(p.text, part{i + 1, j})
			if problem != nil {
				return nil, problem
			}
			all[i].conditions = append(all[i].conditions, terms)
		}
	}
	return all, nil
}

func (c *checker) comparisonOf(root node, call temporalCall) (out Comparison) {
	isCall := func(n node) bool {
		k, ok := c.unwrap(n).(*ast.CallNode)
		return ok && k.Callee.Location().From == call.at
	}
	var uses, understood []node
	compare := func(left node, operator string, right node) {
		if operator != "" && flipped[operator] != "" && isCall(left) {
			understood = append(understood, left)
			out.Bound = max(out.Bound, c.constantOrNaN(right))
			out.HoldsBeyond = out.HoldsBeyond || operator == ">" || operator == ">="
		}
	}
	c.visitTerm(root, func(n node) {
		if isCall(n) {
			uses = append(uses, n)
		}
		switch n := n.(type) {
		case *ast.VariableDeclaratorNode:
			understood = append(understood, n.Value)
		case *ast.BinaryNode:
			compare(n.Left, n.Operator, n.Right)
			compare(n.Right, flipped[n.Operator], n.Left)
		}
	})
	if slices.ContainsFunc(uses, func(n node) bool { return !slices.Contains(understood, n) }) {
		out.Bound = math.NaN()
	}
	return out
}

// SampleLack returns what makes an operator's sample of the readings invalid, or the zero Lack.
func (t *Terms) SampleLack(m *Machine, e *Env, operators []Operator, operator int) Lack {
	conditions := t.sampled[operator].conditions
	for i, argument := range operators[operator].args {
		var l Lack
		if conditions != nil {
			l = conditions[i].invalidLack(m, e, operators)
		} else {
			l = argument.unmetNeed(e)
		}
		if l.isInvalid() {
			return l
		}
	}
	return Lack{}
}

func (l Lack) isInvalid() bool { return l.Cause == Unseen || l.Cause == NoValue }

// invalidLack is Lack, but prefers an invalid input to any other cause.
func (t *Terms) invalidLack(m *Machine, e *Env, operators []Operator) Lack {
	blamed := t.Lack(m, e, operators, 0)
	if blamed.Cause == "" || blamed.isInvalid() {
		return blamed
	}
	for i := range t.nodes {
		if t.nodes[i].op != opTest {
			continue
		}
		if l := t.nodes[i].lack(m, e, operators, 0); l.isInvalid() {
			return l
		}
	}
	return blamed
}

// Proves reports whether the condition is true by terms that lack no input.
func (t *Terms) Proves(m *Machine, e *Env, operators []Operator, silent view.Kinds) bool {
	v := evaluation{Terms: t, machine: m, env: e, strict: true, operators: operators, silent: silent}
	return v.value(len(t.nodes)-1) == isTrue
}
