package rosdef

import (
	"fmt"
	"math"
	"unicode/utf16"
	"unicode/utf8"
)

// Value is a message or a part of one. It refers to the message's bytes, which
// must not change. The zero Value is invalid, and so is a missing field or
// element. Methods never panic: on an invalid Value or one of another kind, they
// return an invalid Value, NaN or zero.
type Value struct {
	typ *Type
	// before is the message up to the value's padding, and its capacity is the
	// message's length. That keeps a Value small enough for registers.
	before []byte
}

// open sets a new Reader to the start of a valid Value.
func (v Value) open(r *Reader) {
	r.data = v.before[:cap(v.before)]
	r.at = len(v.before)
	r.align = 1
	if v.typ.cdr {
		r.setEncapsulation(r.data[1])
	}
}

// raw returns the bits of a number or bool, and whether the message has them.
func (v Value) raw() (bits uint64, ok bool) {
	var r Reader
	v.open(&r)
	bits = r.Uint(v.typ.width)
	return bits, r.err == nil
}

// Validate checks that data is exactly one message of the type. It allocates
// only for an error.
func (t *Type) Validate(data []byte) error {
	r := newReader(data, t.cdr)
	r.skip(t)
	if r.err == nil && !r.AtEnd() {
		r.Fail("the message has %d bytes, expected %d", len(data), r.at)
	}
	if r.err != nil {
		return fmt.Errorf("not a valid %s: %w", t.Name, r.err)
	}
	return nil
}

// Decode validates a message and returns it as a Value.
func (t *Type) Decode(data []byte) (Value, error) {
	if err := t.Validate(data); err != nil {
		return Value{}, err
	}
	return t.View(data), nil
}

// View returns a message that has passed Validate as a Value. Other bytes are
// safe to read, but their values have no meaning.
func (t *Type) View(data []byte) Value {
	r := newReader(data, t.cdr)
	return r.value(t)
}

func (r *Reader) value(t *Type) Value {
	if r.err != nil {
		return Value{}
	}
	return Value{t, r.data[:r.at:len(r.data)]}
}

// Type returns the value's type, or nil if it is invalid.
func (v Value) Type() *Type { return v.typ }

// Kind returns the kind of the value's type, or Invalid.
func (v Value) Kind() Kind {
	if v.typ == nil {
		return Invalid
	}
	return v.typ.Kind
}

// Field returns a message's field by name.
func (v Value) Field(name string) Value {
	if v.typ == nil {
		return Value{}
	}
	return v.FieldAt(v.typ.FieldIndex(name))
}

// FieldAt returns a message's field by its index in Type.Fields.
func (v Value) FieldAt(i int) Value {
	if v.typ == nil || i < 0 || i >= len(v.typ.Fields) {
		return Value{}
	}
	var r Reader
	v.open(&r)
	r.skipFields(v.typ.Fields[:i])
	return r.value(v.typ.Fields[i].Type)
}

// Offset returns how many bytes of the message precede the value.
func (v Value) Offset() int { return len(v.before) }

// Len returns the length of an array.
func (v Value) Len() int {
	if v.Kind() != Array {
		return 0
	}
	var r Reader
	v.open(&r)
	n, _ := r.openArray(v.typ)
	return n
}

// Index returns an array's element. It takes linear time if the elements vary
// in size, so use Next in a loop.
func (v Value) Index(i int) Value {
	if v.Kind() != Array {
		return Value{}
	}
	var r Reader
	v.open(&r)
	if n, _ := r.openArray(v.typ); i < 0 || i >= n {
		return Value{}
	}
	r.skipElements(v.typ.Elem, i)
	return r.value(v.typ.Elem)
}

// Next returns the element after v in its array. The caller must stop at the
// array's Len: the value after the last element has no meaning.
func (v Value) Next() Value {
	if v.typ == nil {
		return Value{}
	}
	var r Reader
	v.open(&r)
	r.skip(v.typ)
	return r.value(v.typ)
}

// Float returns a number of any kind, or 0 or 1 for a bool. An integer beyond
// 2^53 is rounded; Int and Uint are exact.
func (v Value) Float() float64 {
	if v.typ == nil || v.typ.width == 0 {
		return math.NaN()
	}
	raw, ok := v.raw()
	switch {
	case !ok:
		return math.NaN()
	case v.typ.Kind == Int:
		return float64(signed(raw, v.typ.width))
	case v.typ.Kind == Uint:
		return float64(raw)
	case v.typ.Kind == Bool:
		return float64(min(raw, 1))
	case v.typ.width == 4:
		return float64(math.Float32frombits(uint32(raw)))
	}
	return math.Float64frombits(raw)
}

func signed(raw uint64, width int) int64 {
	unused := 64 - 8*width
	return int64(raw<<unused) >> unused
}

// Int returns a value of kind Int.
func (v Value) Int() int64 {
	if v.Kind() != Int {
		return 0
	}
	raw, _ := v.raw()
	return signed(raw, v.typ.width)
}

// Uint returns a value of kind Uint.
func (v Value) Uint() uint64 {
	if v.Kind() != Uint {
		return 0
	}
	raw, _ := v.raw()
	return raw
}

// Bool returns a value of kind Bool.
func (v Value) Bool() bool { return v.Kind() == Bool && v.Float() == 1 }

// Bytes returns a string, which need not be valid UTF-8. The result is part of
// the message, except for a wstring, which is converted.
func (v Value) Bytes() []byte {
	if v.Kind() != String {
		return nil
	}
	var r Reader
	v.open(&r)
	content := r.text(v.typ)
	if !v.typ.wide {
		return content
	}
	unit := r.wideUnit()
	wide := Reader{data: content, align: 1, big: r.big}
	units := make([]uint16, len(content)/unit)
	for i := range units {
		code := wide.Uint(unit)
		if code > math.MaxUint16 {
			code = utf8.RuneError
		}
		units[i] = uint16(code)
	}
	return []byte(string(utf16.Decode(units)))
}

// Text returns a copy of a string.
func (v Value) Text() string { return string(v.Bytes()) }

// Nanoseconds returns a time or duration. It reports false for other values.
func (v Value) Nanoseconds() (int64, bool) {
	if v.typ == nil || !v.typ.clock {
		return 0, false
	}
	seconds := v.FieldAt(0).Float()
	fraction := v.FieldAt(1).Float()
	if math.IsNaN(fraction) {
		return 0, false
	}
	return int64(seconds)*1e9 + int64(fraction), true
}

// Stamp returns the stamp of a message's header in ns, which is 0 if the sender
// did not set it. It reports false if the type has no header.
func (v Value) Stamp() (int64, bool) {
	if v.typ == nil {
		return 0, false
	}
	return v.FieldAt(v.typ.header - 1).Field("stamp").Nanoseconds()
}
