package condition

import "callboard/subscribe/view"

// Type is the type of an expression's value.
type Type struct {
	base base
	elem base      // of lists
	kind view.Kind // of views
	prev bool      // a view of the reading before
}

type base uint8

const (
	baseNone base = iota
	baseBool
	baseInt
	baseFloat
	baseString
	baseList
	baseView // a whole reading
	basePrev // the readings before
	basePart // a part of a ROS message, of any type
	baseMap
	baseAny // known only at run time
)

// The types of values.
var (
	Bool   = Type{base: baseBool}
	Int    = Type{base: baseInt}
	Float  = Type{base: baseFloat}
	String = Type{base: baseString}
	Floats = Type{base: baseList, elem: baseFloat}
	Texts  = Type{base: baseList, elem: baseString}
)

// The types of values that are checked at run time.
var (
	anyValue = Type{base: baseAny}
	anyList  = Type{base: baseList, elem: baseAny}
	anyMap   = Type{base: baseMap}
)

// list is the type of lists of an elem.
func list(elem Type) Type {
	if elem.base == baseList || elem.base == baseMap {
		return anyList
	}
	return Type{base: baseList, elem: elem.base}
}

// element is the type of a list's elements.
func (t Type) element() Type {
	if t.elem == baseNone {
		return anyValue
	}
	return Type{base: t.elem}
}

// mayBe reports whether a value of type t can have another type at run time.
func (t Type) mayBe(other Type) bool {
	if t.base == baseList && other.base == baseList {
		return t.element().mayBe(other.element())
	}
	return t == other || t == anyValue || other == anyValue || t.number() && other.number()
}

func (t Type) mayBeNumber() bool { return t.number() || t == anyValue }

// commonType returns the type of a value that has one of two types. It reports false if they
// cannot be the same.
func commonType(a, b Type) (Type, bool) {
	switch {
	case a == b:
		return a, true
	case a.number() && b.number():
		return Float, true
	case a.base != baseList || b.base != baseList:
		return anyValue, a.mayBe(b)
	case a.elem == baseNone:
		return b, true
	case b.elem == baseNone:
		return a, true
	}
	element, ok := commonType(a.element(), b.element())
	return list(element), ok
}

func (t Type) number() bool { return t.base == baseInt || t.base == baseFloat }

// String says what it is, as messages do.
func (t Type) String() string {
	switch t.base {
	case baseBool:
		return "a boolean"
	case baseInt, baseFloat:
		return "a number"
	case baseString:
		return "a string"
	case baseList:
		switch t.elem {
		case baseInt, baseFloat:
			return "a list of numbers"
		case baseString:
			return "a list of strings"
		case baseBool:
			return "a list of booleans"
		}
		if t.elem == basePart || t.elem == baseAny {
			return "a list"
		}
		return "an empty list"
	case baseView:
		return "a whole " + t.kind.String() + " reading"
	case baseMap:
		return "a map"
	case baseAny:
		return "any value"
	case basePrev:
		return "the previous readings"
	}
	return "nothing"
}

// precise is like String, but distinguishes integers from other numbers.
func (t Type) precise() string {
	switch t {
	case Int:
		return "an integer"
	case Float:
		return "a floating-point number"
	}
	return t.String()
}

// Name is the type in a word, for the description of names.
func (t Type) Name() string {
	switch t.base {
	case baseBool:
		return "bool"
	case baseInt:
		return "int"
	case baseFloat:
		return "number"
	case baseString:
		return "text"
	case baseList:
		if t.elem == baseString {
			return "list of text"
		}
		return "list"
	}
	return t.String()
}
