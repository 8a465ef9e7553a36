package condition

import (
	"math"
	"strconv"
	"strings"
	"unicode/utf8"

	"callboard/internal/rosdef"
	"callboard/subscribe/view"
)

// shape is the type of a part of a message.
type shape struct {
	typ      *rosdef.Type     // of a field; with chosen, that of the elements, or nil if there are none
	constant *rosdef.Constant // instead of a field
	chosen   bool             // it is a list that filter or a slice has made
}

func (s shape) kind() rosdef.Kind {
	switch {
	case s.chosen:
		return rosdef.Array
	case s.typ != nil:
		return s.typ.Kind
	case s.constant == nil:
		return rosdef.Invalid
	case s.constant.Type == "bool":
		return rosdef.Bool
	case strings.Contains(s.constant.Type, "string"):
		return rosdef.String
	case strings.HasPrefix(s.constant.Type, "float"):
		return rosdef.Float
	}
	return rosdef.Int
}

// element returns the shape of a list's elements.
func (s shape) element() shape {
	if s.chosen {
		return shape{typ: s.typ}
	}
	return shape{typ: s.typ.Elem}
}

// isNumber reports whether the part is a number, or a time, which counts as its seconds.
func (s shape) isNumber() bool {
	return s.kind().IsNumber() || s.kind() == rosdef.Message && s.typ.IsTime()
}

// String describes the shape as messages do.
func (s shape) String() string {
	switch s.kind() {
	case rosdef.Bool:
		return "a boolean"
	case rosdef.String:
		return "a string"
	case rosdef.Float:
		return "a floating-point number"
	case rosdef.Int, rosdef.Uint:
		return "an integer"
	case rosdef.Message:
		return "a message (" + s.typ.Name + ")"
	}
	if element := s.element().typ; element != nil {
		return "a list of " + element.Name
	}
	return "an empty list"
}

func (s shape) fits(as Type) bool {
	kind := s.kind()
	switch as {
	case anyPart, anyValue:
		return true
	case scalarPart:
		return s.isNumber() || kind == rosdef.String || kind == rosdef.Bool
	case keyedPart:
		return kind == rosdef.Message || s.fits(Texts)
	case Float:
		return s.isNumber()
	case tallyPart:
		return s.isNumber() || kind == rosdef.Bool
	case Int:
		return kind == rosdef.Int || kind == rosdef.Uint
	case Bool:
		return kind == rosdef.Bool
	case String:
		return kind == rosdef.String
	case sizedPart:
		return kind == rosdef.String || kind == rosdef.Array
	}
	return kind == rosdef.Array && (as == partList || s.element().typ == nil || s.element().fits(as.element()))
}

// usableAs returns an error if the part with a text cannot be read as a type.
func (s shape) usableAs(as Type, text string) error {
	if s.fits(as) {
		return nil
	}
	hint := ""
	if s.kind() == rosdef.String && (as == partList || as == Float) {
		hint = "; to use it as a string, write `string(" + text + ")`"
	}
	if s.kind() == rosdef.Message && as.base != baseList && len(s.typ.Fields) > 0 {
		hint = ", such as its field " + quoted(s.typ.Fields[0].Name)
	}
	return failuref("`%s` is %s; expected %s%s", text, s, partReaders[as].name, hint)
}

// datum is a part of a message at run time.
type datum struct {
	shape
	value rosdef.Value
	list  []any       // of datum, with chosen
	whole *view.Topic // if the part is a whole message
}

func datumOfValue(v rosdef.Value) datum { return datum{shape: shape{typ: v.Type()}, value: v} }

// datumOf returns a part that has passed through expr's machine.
func datumOf(v any) datum {
	list, chosen := v.([]any)
	if !chosen {
		return v.(datum)
	}
	d := datum{shape: shape{chosen: true}, list: list}
	if len(list) > 0 {
		d.typ = list[0].(datum).typ
	}
	return d
}

// number returns a number, a time in s, or 1 for true.
func (d datum) number() float64 {
	if d.constant != nil {
		return constantNumber(d.constant.Value)
	}
	if d.typ.IsTime() {
		return d.value.FieldAt(0).Float() + d.value.FieldAt(1).Float()/1e9
	}
	return d.value.Float()
}

func constantNumber(text string) float64 {
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		return number
	}
	if number, err := strconv.ParseInt(text, 0, 64); err == nil {
		return float64(number)
	}
	switch strings.ToLower(text) {
	case "true":
		return 1
	case "false":
		return 0
	}
	return math.NaN()
}

func (d datum) truth() bool { return d.number() != 0 }

// integer returns a whole number, or the length of a list or string.
func (d datum) integer() int {
	switch {
	case d.kind() == rosdef.Array || d.kind() == rosdef.String:
		return d.length()
	case d.constant != nil:
		return int(d.number())
	case d.kind() == rosdef.Uint:
		return int(d.value.Uint())
	}
	return int(d.value.Int())
}

func (d datum) text() string {
	if d.constant != nil {
		return strings.Trim(d.constant.Value, `"'`)
	}
	return d.value.Text()
}

func (d datum) length() int {
	switch {
	case d.chosen:
		return len(d.list)
	case d.kind() == rosdef.String:
		return utf8.RuneCountInString(d.text())
	}
	return d.value.Len()
}

// elements converts each element of a list.
func elements[T any](d datum, convert func(datum) T) []T {
	all := make([]T, d.length())
	next := d.value.Index(0)
	for i := range all {
		if d.chosen {
			all[i] = convert(datumOf(d.list[i]))
		} else {
			all[i] = convert(datumOfValue(next))
			next = next.Next()
		}
	}
	return all
}

// appendJSON appends the part as text for protocol.Seal.
func (d datum) appendJSON(dst []byte) []byte {
	switch {
	case d.chosen:
		return appendAny(dst, d.list)
	case d.constant == nil && (d.kind() != rosdef.Float || d.number()-d.number() == 0):
		return d.value.AppendJSON(dst)
	case d.kind() == rosdef.String:
		return view.AppendString(dst, d.text())
	case d.kind() == rosdef.Bool:
		return strconv.AppendBool(dst, d.truth())
	}
	return view.AppendFloat(dst, d.number())
}

// partReader converts a part to a type for expr's machine.
type partReader struct {
	name    string          // as messages say it
	convert func(datum) any // nil: it gives plain values
}

func readerOf[T any](name string, convert func(datum) T) partReader {
	return partReader{name, func(d datum) any { return convert(d) }}
}

func listReader[T any](name string, convert func(datum) T) partReader {
	return readerOf(name, func(d datum) []T { return elements(d, convert) })
}

func boxed(d datum) any { return d }

var partReaders = map[Type]partReader{
	Float:      readerOf("a number", datum.number),
	Int:        readerOf("an integer", datum.integer),
	Bool:       readerOf("a boolean", datum.truth),
	String:     readerOf("a string", datum.text),
	anyPart:    readerOf("any value", boxed),
	anyValue:   {name: "a plain value"},
	scalarPart: {name: "a number or a string"},
	keyedPart:  {name: "a list of strings or a message"},
	anyList:    {name: "a list"},
	sizedPart:  readerOf("a list or a string", datum.integer),
	tallyPart:  readerOf("a number or a boolean", datum.number),
	partList:   listReader("a list", boxed),
	Floats:     listReader("a list of numbers", datum.number),
	Texts:      listReader("a list of strings", datum.text),
	list(Bool): listReader("a list of booleans", datum.truth),
}
