package condition

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"callboard/player/iface"

	"github.com/expr-lang/expr/ast"
)

// Argument is the expression that a fleet function evaluates on each robot. Brokers exchange it as JSON.
type Argument struct {
	Text string       `json:"text" wire:"1"`
	Type ArgumentType `json:"type" wire:"2"`
	// Freshness encodes the timeouts of the rule that has the argument. It is "" for a subscription.
	Freshness string `json:"freshness,omitempty" wire:"3"`
}

// ArgumentType is the type of an Argument's value.
type ArgumentType string

// The types.
const (
	NumberArgument ArgumentType = "number"
	BoolArgument   ArgumentType = "bool"
	TextArgument   ArgumentType = "text"
)

func argumentTypeOf(t Type) ArgumentType {
	switch t {
	case Bool:
		return BoolArgument
	case String:
		return TextArgument
	}
	return NumberArgument
}

// ID is equal for equal arguments, on any broker.
func (a Argument) ID() uint64 { return identify(a.Freshness + string(a.Type) + " " + a.Text) }

// Plain returns the argument without its Freshness. Both have the same value and history.
func (a Argument) Plain() Argument { return Argument{Text: a.Text, Type: a.Type} }

func identify(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:])
}

// Evaluator computes an Argument on one robot. It is immutable.
type Evaluator struct {
	// Condition has the argument's inputs and temporal operators. Evaluate needs the readings and
	// the history with which it has a result.
	Condition *Program

	number floatFunc
	text   textFunc
}

// Evaluator compiles an argument.
func (c *Compiler) Evaluator(a Argument) (*Evaluator, *Error) {
	if a.Type == BoolArgument {
		p, problem := c.compile(a.Text, true)
		return &Evaluator{Condition: p}, problem
	}
	if _, problem := c.compile(a.Text, false); problem != nil { // it guards against what reparse cannot bear
		return nil, problem
	}
	k, root, problem := c.reparse(a.Text, part{})
	if problem != nil {
		return nil, problem
	}
	v := &Evaluator{}
	enclosed := "(" + a.Text + "\n)" // the newline ends a comment
	condition := enclosed + " + 0.0 < 0"
	if a.Type == TextArgument {
		k.assume(root, String)
		condition = enclosed + ` == ""`
	} else if field := k.custom.nodes[root]; field != "" && !k.types[root.(*ast.MemberNode).Node].prev {
		v.number = func(e *Env) float64 { return customAsNumber(e.Custom.Field(field)) }
		condition = enclosed + " == " + enclosed // of any type
	} else if k.usePart(root, tallyPart) {
		condition = enclosed + " == " + enclosed
	}
	if v.Condition, problem = c.compile(condition, true); problem != nil || v.number != nil {
		return v, problem
	}
	k.resolve(&k.tree.Node)
	b := k.newBuilder()
	if a.Type == TextArgument {
		v.text = b.text(k.tree.Node)
	} else {
		v.number = b.float(k.tree.Node)
	}
	return v, problem
}

// customAsNumber counts true as 1.
func customAsNumber(f iface.CustomField) float64 {
	if f.Type == iface.CustomBool {
		return f.Number
	}
	return customNumber(f)
}

// Evaluate returns the argument's number or string. True is 1.
func (v *Evaluator) Evaluate(m *Machine, e *Env) (number float64, text string, err error) {
	if v.number == nil && v.text == nil {
		number, err = v.Condition.sample(m, e)
		return number, "", err
	}
	if !v.Condition.Ready(e) {
		return math.NaN(), "", nil
	}
	if err := v.Condition.ZoneError(); err != nil {
		return math.NaN(), "", err
	}
	e.begin(v.Condition.meteredInputs())
	if v.text != nil {
		text = v.text(e)
	} else {
		number = v.number(e)
	}
	if err := e.finish(); err != nil {
		return math.NaN(), "", err
	}
	return number, text, nil
}
