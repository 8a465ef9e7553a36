package condition

import (
	"cmp"

	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"
)

// maxShownValue is the length of the longest JSON value that an explanation has. Scans are longer.
const maxShownValue = 80

// Explainer shows what each term of a condition contributes. It is immutable.
type Explainer struct {
	program *Program
	terms   *Terms
	shown   []shownTerm
}

type shownTerm struct {
	node     int // in Terms.nodes
	text     string
	operands []shownOperand
}

type shownOperand struct {
	text    string
	program *Program
}

// Explanation is the value of a condition and of its terms. A nil value is unknown.
type Explanation struct {
	Value *bool
	Terms []Term
}

// Term is a part of a condition without &&, || and !.
type Term struct {
	Text     string
	Value    *bool
	Operands []Operand // of a comparison, apart from constants
	Lack     Lack      // why Value is nil, or is no evidence
	Inputs   view.Kinds

	// FleetCalls are the term's calls of fleet functions. They belong to the program, so do not change them.
	FleetCalls []*FleetCall
}

// Operand is one side of a comparison.
type Operand struct {
	Text string
	JSON string // text for protocol.Seal
}

// NewExplainer takes a condition apart. It is as expensive as compiling each term three times.
func (c *Compiler) NewExplainer(p *Program) (*Explainer, *Error) {
	terms, problem := c.Terms(p)
	if problem != nil {
		return nil, problem
	}
	c = c.WithFreshness(p.Freshness())
	whole, root, problem := c.reparse(p.text, part{})
	if problem != nil {
		return nil, problem
	}
	_, trees := whole.split(root)
	x := &Explainer{program: p, terms: terms}
	for i, tree := range trees {
		if terms.nodes[i].op != opTest {
			continue
		}
		shown := shownTerm{node: i, text: textOf(tree)}
		for side := range operandsOf(tree) {
			if operand, ok := c.compileOperand(p.text, i, side); ok {
				shown.operands = append(shown.operands, operand)
			}
		}
		x.shown = append(x.shown, shown)
	}
	return x, nil
}

// textOf prints a checked tree, with the arguments of fleet functions that the checker has replaced.
func textOf(tree node) string {
	replaced := argumentPrinter{}
	ast.Walk(&tree, replaced)
	text := tree.String()
	for place, constant := range replaced {
		*place = constant
	}
	return text
}

// argumentPrinter puts the text of each argument in its place, and remembers what was there.
type argumentPrinter map[*node]node

// Visit implements ast.Visitor.
func (replaced argumentPrinter) Visit(place *node) {
	if u := replacedArgument([]node{*place}); u != nil {
		replaced[place] = *place
		*place = &ast.IdentifierNode{Value: u.call.Argument.Text}
	}
}

// operandsOf returns the sides of a comparison, or nil.
func operandsOf(term node) []node {
	if negation, ok := term.(*ast.UnaryNode); ok {
		term = negation.Node
	}
	if comparison, ok := term.(*ast.BinaryNode); ok {
		return []node{comparison.Left, comparison.Right}
	}
	return nil
}

// compileOperand reports false for a constant, and for a side that has a type only in its comparison.
func (c *Compiler) compileOperand(text string, term, side int) (shownOperand, bool) {
	whole, root, problem := c.reparse(text, part{})
	if problem != nil {
		return shownOperand{}, false
	}
	_, trees := whole.split(root)
	tree := operandsOf(trees[term])[side]
	isName := func(n node) bool {
		_, ok := n.(*ast.IdentifierNode)
		return ok
	}
	if ast.Find(tree, isName) == nil {
		return shownOperand{}, false
	}
	operand := shownOperand{text: textOf(tree)}
	operand.program, problem = c.compilePart(whole, tree, func(k *checker) { k.term = true }, false)
	return operand, problem == nil
}

// Explain evaluates every term, even if others decide the condition. silent is as for Terms.Lack.
// deviceLack returns what the caller knows to be wrong with the devices of some kinds, or the zero Lack.
func (x *Explainer) Explain(m *Machine, e *Env, silent view.Kinds, deviceLack func(view.Kinds) Lack) Explanation {
	var result Explanation
	whole := evaluation{Terms: x.terms, machine: m, env: e}
	history := e.History
	defer func() { e.History = history }()
	for _, shown := range x.shown {
		n := &x.terms.nodes[shown.node]
		e.History = history
		if history == nil && len(n.operators) == 0 { // it needs none, although other terms do
			e.History = fixedHistory(nil)
		}
		term := Term{Text: shown.text, Inputs: n.program.Inputs(), Lack: deviceLack(n.program.Inputs())}
		term.FleetCalls = n.program.FleetCalls()
		value := unknown
		if term.Lack.Cause == "" {
			value, term.Lack = x.evaluate(n, m, e, silent)
		}
		if value != unknown {
			term.Operands = shown.evaluateOperands(m, e)
		}
		term.Value = value.pointer()
		whole.values[shown.node] = value
		result.Terms = append(result.Terms, term)
	}
	result.Value = whole.value(len(x.terms.nodes) - 1).pointer()
	return result
}

// evaluate returns a term's value, as subscribers get it, and its lack.
func (x *Explainer) evaluate(n *termNode, m *Machine, e *Env, silent view.Kinds) (truth, Lack) {
	v := evaluation{Terms: x.terms, machine: m, env: e, operators: x.program.Operators(), silent: silent}
	lack := v.lacks(n)
	if lack.Cause == Silent {
		return unknown, lack
	}
	value := v.term(n)
	if err := cmp.Or(v.err, v.emptyList); err != nil {
		return unknown, Lack{Cause: Failed, Of: err.Error()}
	}
	return value, lack
}

func (t *shownTerm) evaluateOperands(m *Machine, e *Env) (values []Operand) {
	for _, operand := range t.operands {
		value, err := operand.program.AppendValue(nil, m, e)
		if err == nil && len(value) <= maxShownValue {
			values = append(values, Operand{Text: operand.text, JSON: string(value)})
		}
	}
	return values
}

func (t truth) pointer() *bool {
	if t == unknown {
		return nil
	}
	return new(t == isTrue)
}
