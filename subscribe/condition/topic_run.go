package condition

import (
	"math"
	"slices"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"

	"github.com/expr-lang/expr/ast"
)

// topicCall lowers one of the calls that the resolver has made of the parts of messages.
func (l *lowering) topicCall(n *ast.CallNode) node {
	constant := func(i int) any { return n.Arguments[i].(*ast.ConstantNode).Value }
	switch n.Callee.String() {
	case partElementName:
		return invoke(constant(1).(partStep).element, l.lower(n.Arguments[0]), l.lower(n.Arguments[2]))
	case partCompareName:
		return invoke(constant(2).(*partComparison).run, l.all(n.Arguments[:2])...)
	}
	read := readOf(n)
	if read.topic != "" {
		return invoke(read.runFromTopic)
	}
	return invoke(read.runFromPart, l.lower(n.Arguments[0]))
}

func (r *topicRead) runFromTopic(m *machine, _ []any) any {
	return r.convert(m, must(r.fromTopic(m.env)))
}

func (r *topicRead) runFromPart(m *machine, args []any) any {
	if args[0] == nil && (len(r.steps) == 0 || r.steps[0].optional) {
		return nil
	}
	if args[0] == nil {
		panic(errNoElement(r.steps[0].owner))
	}
	start := datumOf(args[0])
	d := must(r.follow(start))
	m.chargeWalk(start, d)
	if r.refusesNaN && d.kind() == rosdef.Float && math.IsNaN(d.number()) {
		panic(noElementsf("`%s` has no value", r.text))
	}
	return r.convert(m, d)
}

func errNoElement(text string) error {
	return failuref("`%s` found no element; give the result a default with `?.` and `??`", text)
}

// element reads the element whose index is computed.
func (s partStep) element(m *machine, args []any) any {
	if args[0] == nil && s.optional {
		return nil
	}
	if args[0] == nil {
		panic(errNoElement(s.owner))
	}
	s.index = mustInteger(args[1])
	list := datumOf(args[0])
	d := must(s.take(list))
	m.chargeWalk(list, d)
	return d
}

func (c *partComparison) run(m *machine, args []any) any {
	isEquality := c.operator == "==" || c.operator == "!="
	if args[0] == nil || args[1] == nil {
		if !isEquality {
			panic(errNil)
		}
		return (args[0] == nil && args[1] == nil) == (c.operator == "==")
	}
	return must(c.holds(m, datumOf(args[0]), datumOf(args[1])))
}

func (r *topicRead) convert(m *machine, d datum) any {
	switch {
	case partReaders[r.as].convert == nil:
		return m.plain(d)
	case r.as == anyPart && d.chosen: // as it was before datumOf
		return d.list
	case r.as.base == baseList:
		m.charge(copySteps * float64(d.length()))
	}
	value := partReaders[r.as].convert(d)
	if r.as == String || r.as == Texts {
		m.chargeReading(value)
	} else if r.as == sizedPart && d.kind() == rosdef.String {
		m.chargeReading(d.text())
	}
	return value
}

// freeWalk is how many bytes of a message can be skipped within one step.
const freeWalk = 64

// chargeWalk charges for the elements of varying size that lie between a part and one inside it.
func (m *meter) chargeWalk(from, to datum) {
	skipped := to.value.Offset() - from.value.Offset()
	if !from.chosen && skipped > freeWalk && hasVaryingElements(from.typ) {
		m.charge(float64(skipped) / freeWalk)
	}
}

// hasVaryingElements reports whether skipping a value can take more than constant time.
func hasVaryingElements(t *rosdef.Type) bool {
	if t.Kind == rosdef.Array {
		return !t.Elem.IsFixed()
	}
	return slices.ContainsFunc(t.Fields, func(f rosdef.Field) bool { return hasVaryingElements(f.Type) })
}

// plainMessage is a message as a map. Unlike another map, it refuses a field that it does not have.
type plainMessage map[string]any

func (m plainMessage) field(name string) (any, error) {
	value, exists := m[name]
	if !exists {
		return nil, failuref("the message has no %s%s", quoted(name), listedHint(name, sorting.Keys(m)))
	}
	return value, nil
}

// plain converts a part to the values that expr's functions take. A time becomes its seconds.
func (m *meter) plain(d datum) any {
	m.charge(copySteps / 2)
	switch kind := d.kind(); {
	case kind == rosdef.Bool:
		return d.truth()
	case kind == rosdef.String:
		text := d.text()
		m.chargeReading(text)
		return text
	case kind == rosdef.Int, kind == rosdef.Uint && d.number() < math.MaxInt64:
		return d.integer()
	case d.isNumber():
		return d.number()
	case kind == rosdef.Array && d.length() > maxElements:
		panic(failuref("a list has %d elements; a condition can loop over at most %d", d.length(), maxElements))
	case kind == rosdef.Array:
		m.charge(float64(d.length()))
		return elements(d, m.plain)
	}
	message := make(plainMessage, len(d.typ.Fields))
	for i, field := range d.typ.Fields {
		part := datumOfValue(d.value.FieldAt(i))
		m.charge(copySteps)
		m.chargeWalk(d, part)
		message[field.Name] = m.plain(part)
	}
	return message
}
