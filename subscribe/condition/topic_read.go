package condition

import (
	"cmp"
	"slices"

	"callboard/internal/problem"
	"callboard/internal/rosdef"
	"callboard/subscribe/view"

	"github.com/expr-lang/expr/vm/runtime"
)

// maxElements is the longest array that a condition may loop over.
const maxElements = 1 << 20

// componentsField is what diagnostics have besides the fields of their message.
const componentsField = "components"

// topicRead reads a part of a message as a type. It is immutable.
type topicRead struct {
	topic    string // "": the path starts at another part
	previous bool
	steps    []partStep
	as       Type
	text     string // of the part, for errors
	mayBeNaN bool
	// refusesNaN is set where Program.topicWithoutValue cannot know the element.
	refusesNaN bool
}

// partStep is a field or an element in a path.
type partStep struct {
	owner string // the text of what it is taken from
	named bool
	field string
	index int

	optional bool // it follows ?.
}

func (r *topicRead) fromTopic(e *Env) (datum, error) {
	latest := e.Topics.Latest(r.topic, r.previous)
	if latest == nil {
		return datum{}, failuref("`%s` has no message yet", r.text)
	}
	message, err := latest.Message()
	if err != nil {
		return datum{}, &runFailure{err.Error()}
	}
	d := datumOfValue(message)
	d.whole = latest
	return r.follow(d)
}

func (r *topicRead) follow(d datum) (_ datum, err error) {
	for i := range r.steps {
		if d, err = r.steps[i].take(d); err != nil {
			return d, err
		}
	}
	if err := d.usableAs(r.as, r.text); err != nil {
		return d, err
	}
	if r.as.base == baseList && d.length() > maxElements {
		return d, failuref("`%s` has %d elements; a condition can loop over at most %d", r.text, d.length(), maxElements)
	}
	return d, nil
}

func (s *partStep) take(d datum) (datum, error) {
	next, field, err := s.shapeIn(d.shape)
	switch {
	case err != nil:
		return d, err
	case next.constant != nil:
		return datum{shape: next}, nil
	case s.named && next.chosen:
		return s.components(d, next)
	case s.named:
		return datumOfValue(d.value.FieldAt(field)), nil
	}
	index := s.index
	length := d.length()
	if index < 0 {
		index += length
	}
	if index < 0 || index >= length {
		return d, failuref("index out of range: %d (`%s` has %d elements)", s.index, s.owner, length)
	}
	if d.chosen {
		return datumOf(d.list[index]), nil
	}
	return datumOfValue(d.value.Index(index)), nil
}

// components returns the latest status of each component of a diagnostics topic.
func (s *partStep) components(of datum, list shape) (datum, error) {
	if of.whole == nil {
		return of, failuref("`%s` is only a part of a message, so it has no `%s`", s.owner, componentsField)
	}
	statuses, err := of.whole.Components()
	if err != nil {
		return of, &runFailure{err.Error()}
	}
	d := datum{shape: list, list: make([]any, len(statuses))}
	for i, status := range statuses {
		d.list[i] = datumOfValue(status)
	}
	return d, nil
}

// shapeIn returns the shape that the step leads to, and the number of the field if it is one.
func (s *partStep) shapeIn(owner shape) (next shape, field int, err error) {
	switch {
	case !s.named && owner.kind() == rosdef.Array:
		return owner.element(), 0, nil
	case !s.named:
		return next, 0, failuref("`%s` is %s; only lists have elements", s.owner, owner)
	case owner.kind() == rosdef.Array:
		return next, 0, failuref("`%s` is a list, so it has no %s: write `%[1]s[0].%[3]s`, or use a function such as `any`", s.owner, quoted(s.field), problem.Short(s.field))
	case owner.kind() != rosdef.Message:
		return next, 0, failuref("`%s` is %s, so it has no %s", s.owner, owner, quoted(s.field))
	}
	t := owner.typ
	if field = t.FieldIndex(s.field); field >= 0 {
		return shape{typ: t.Fields[field].Type}, field, nil
	}
	if status := view.ComponentType(t); status != nil && s.field == componentsField {
		return shape{typ: status, chosen: true}, 0, nil
	}
	if i := slices.IndexFunc(t.Constants, func(k rosdef.Constant) bool { return k.Name == s.field }); i >= 0 {
		return shape{constant: &t.Constants[i]}, 0, nil
	}
	return next, 0, failuref("`%s` (%s) has no %s%s", s.owner, t.Name, quoted(s.field), fieldHint(t, s.field))
}

// partComparison compares two parts in whichever type they share.
type partComparison struct{ operator, left, right string }

// check reports an error if parts of two shapes cannot be compared.
func (c *partComparison) check(x, y shape) error {
	isEquality := c.operator == "==" || c.operator == "!="
	if x.isNumber() && y.isNumber() || x.kind() == y.kind() && (x.kind() == rosdef.String || isEquality) {
		return nil
	}
	return failuref("`%s` cannot compare `%s`, which is %s, with `%s`, which is %s", c.operator, c.left, x, c.right, y)
}

func (c *partComparison) holds(m *machine, x, y datum) (bool, error) {
	if err := c.check(x.shape, y.shape); err != nil {
		return false, err
	}
	if x.kind() == rosdef.String {
		return ordered(c.operator, m.plain(x).(string), m.plain(y).(string)), nil
	}
	if !x.isNumber() && x.kind() != rosdef.Bool {
		return runtime.Equal(m.plain(x), m.plain(y)) == (c.operator == "=="), nil
	}
	return ordered(c.operator, x.number(), y.number()), nil
}

func ordered[T cmp.Ordered](operator string, x, y T) bool {
	switch operator {
	case "<":
		return x < y
	case "<=":
		return x <= y
	case ">":
		return x > y
	case ">=":
		return x >= y
	case "==":
		return x == y
	}
	return x != y
}
