package condition

import (
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/ast"

	"callboard/internal/concurrent"
)

// inputs is a set of kinds of readings: the latest in the low half, the previous in the high.
type inputs uint64

func (i inputs) kinds() view.Kinds { return view.Kinds(i) | view.Kinds(i>>32) }

func (p *Program) inputs() inputs {
	all := inputs(p.needs) | inputs(p.prev)<<32
	if p.world {
		all |= inputs(view.KindPose.Set())
	}
	return all
}

func (e *Env) inputs() inputs { return inputs(e.Have) | inputs(e.HavePrev)<<32 }

// partial belongs to a condition that can be true although some of its inputs are missing.
type partial struct {
	required inputs // it is never true without these
}

// lazyTerms are the Terms of a condition, which are compiled when one is first unknown.
type lazyTerms struct {
	compiler *Compiler
	root     part
	terms    concurrent.Pointer[Terms]
}

// Partial reports whether the condition can be true although an interface that it names
// has no reading, as `bumper.any || position.stall` can.
func (p *Program) Partial() bool { return p.partial != nil }

// Required returns the kinds without which the condition is never true.
func (p *Program) Required() view.Kinds {
	if p.partial == nil {
		return p.named
	}
	return asReadings(p.partial.required.kinds())
}

// Inputs returns the kinds that the condition reads. Conditions across robots read the pose.
func (p *Program) Inputs() view.Kinds {
	all := p.inputs().kinds()
	if all.Has(view.KindNearest.Set()) {
		all = all&^view.KindNearest.Set() | view.KindPose.Set()
	}
	if all.Has(view.KindPose.Set()) {
		all |= view.KindPosition.Set()
	}
	return all
}

// NeedsHistory reports whether the expression has a temporal operator, or reads prev.
func (p *Program) NeedsHistory() bool { return p.Operators() != nil || p.prev != 0 }

// asReadings replaces the pose by the position, with which it arrives.
func asReadings(k view.Kinds) view.Kinds {
	if k.Has(view.KindPose.Set()) {
		return k&^view.KindPose.Set() | view.KindPosition.Set()
	}
	return k
}

// findPartial sets p.partial if the checked condition n does not require all of its inputs.
func (c *Compiler) findPartial(k *checker, p *Program, n node, condition bool) {
	all := p.inputs()
	if k.term || p.typ != Bool || all == 0 {
		return
	}
	// A condition only needs to be true. An argument or a selected value may also be false.
	either := k.argument || !condition
	if !either && !k.fleet.found && ast.Find(n, func(n node) bool { return logicOf(n) == opOr || logicOf(n) == opNot }) == nil {
		return
	}
	needs := requirements{k, map[node][2]inputs{}}.of(n)
	if needs[1]&all != all || either && needs[0]&all != all || k.fleet.found || len(k.topic.named) > 0 {
		p.partial = &partial{required: needs[1] & all}
	}
}

// logicOf returns opAnd, opOr or opNot for those operators, and otherwise opTest.
func logicOf(n node) operator {
	switch n := n.(type) {
	case *ast.BinaryNode:
		switch n.Operator {
		case "&&", "and":
			return opAnd
		case "||", "or":
			return opOr
		}
	case *ast.UnaryNode:
		if (n.Operator == "!" || n.Operator == "not") && !negatedOperator(n) {
			return opNot
		}
	}
	return opTest
}

// negatedOperator reports whether n is `a not in b` or the like, which is one comparison.
func negatedOperator(n *ast.UnaryNode) bool {
	b, ok := n.Node.(*ast.BinaryNode)
	return ok && n.Location().From > b.Left.Location().From
}

// unwrap returns what a condition stands for: the body of a let, or the value of a local.
func (c *checker) unwrap(n node) node {
	for {
		switch t := n.(type) {
		case *ast.VariableDeclaratorNode:
			n = t.Expr
		case *ast.IdentifierNode:
			if c.bound[n] == nil {
				return n
			}
			n = *c.bound[n]
		default:
			return n
		}
	}
}

// decider returns the number of a call of once or historically, and the value that a
// single sample decides. The number is -1 for any other node.
func (c *checker) decider(n node) (call int, value bool) {
	if k, ok := n.(*ast.CallNode); ok {
		if name := k.Callee.String(); name == "once" || name == "historically" {
			return callAt(c.calls, k.Callee.Location().From), name == "once"
		}
	}
	return -1, false
}

// requirements finds the inputs that the nodes of a checked tree need.
type requirements struct {
	*checker
	known map[node][2]inputs // locals would otherwise take exponential time
}

// of returns the inputs without which a condition is never false, and never true.
func (r requirements) of(n node) (needs [2]inputs) {
	n = r.unwrap(n)
	needs, ok := r.known[n]
	if ok {
		return needs
	}
	switch logicOf(n) {
	case opNot:
		x := r.of(n.(*ast.UnaryNode).Node)
		needs = [2]inputs{x[1], x[0]}
	case opAnd:
		x, y := r.of(n.(*ast.BinaryNode).Left), r.of(n.(*ast.BinaryNode).Right)
		needs = [2]inputs{x[0] & y[0], x[1] | y[1]}
	case opOr:
		x, y := r.of(n.(*ast.BinaryNode).Left), r.of(n.(*ast.BinaryNode).Right)
		needs = [2]inputs{x[0] | y[0], x[1] & y[1]}
	default:
		all := r.named(n)
		needs = [2]inputs{all, all}
		if call, value := r.decider(n); call >= 0 && value {
			needs[1] = r.of(r.calls[call].sampled[0])[1]
		} else if call >= 0 {
			needs[0] = r.of(r.calls[call].sampled[0])[0]
		}
	}
	r.known[n] = needs
	return needs
}

// named returns all inputs of a term.
func (r requirements) named(term node) (all inputs) {
	aged := map[node]bool{}
	var views []node
	r.visitTerm(term, func(n node) {
		if r.types[n].base == baseView {
			views = append(views, n)
		}
		if f, args := calledFunction(n); f != nil {
			all |= inputs(f.reads.kinds)
			if f.Name == "age" {
				aged[args[0]] = true
			}
		}
	})
	for _, n := range views {
		if t := r.types[n]; t.prev {
			all |= inputs(t.kind.Set()) << 32
		} else if !aged[n] {
			all |= inputs(t.kind.Set())
		}
	}
	return all
}

// visitTerm calls visit for the nodes of a term, and for those of the locals that it uses.
func (c *checker) visitTerm(term node, visit func(node)) {
	seen := map[*node]bool{}
	for todo := []node{term}; len(todo) > 0; todo = todo[1:] {
		ast.Find(todo[0], func(n node) bool {
			visit(n)
			if _, local := n.(*ast.IdentifierNode); local && c.bound[n] != nil && !seen[c.bound[n]] {
				seen[c.bound[n]], todo = true, append(todo, *c.bound[n])
			}
			return false
		})
	}
}
