// Package rosdef parses ROS message definitions and decodes ROS 1 and CDR
// messages with them. Values are read in place from the serialized bytes. See
// DESIGN.md.
package rosdef

import (
	"slices"
	"strconv"
	"strings"
)

// The message encodings, named as in MCAP and the Foxglove protocol.
const (
	ROS1 = "ros1"
	CDR  = "cdr"
)

// Kind is the category of a Type.
type Kind uint8

// The kinds. Invalid is the kind of a Value that does not exist.
const (
	Invalid Kind = iota
	Bool
	Int
	Uint
	Float
	String // also wstring
	Array
	Message // also time and duration
)

// IsNumber reports whether the kind is Int, Uint or Float.
func (k Kind) IsNumber() bool { return k == Int || k == Uint || k == Float }

// Type is the type of a message or of a field, in one encoding. It is immutable.
type Type struct {
	Name      string // float64, geometry_msgs/Point, int32[3], string<=8[]
	Kind      Kind
	Fields    []Field    // of a Message
	Constants []Constant // of a Message
	Elem      *Type      // of an Array
	Length    int        // of an Array; 0 if each message states the length

	cdr    bool
	wide   bool // a wstring
	clock  bool // a time or duration
	width  int  // bytes of a number or bool; otherwise 0
	bound  int  // the longest string or array; 0: no bound
	header int  // 1 + the index of the header field; 0: none
	layout
}

// Field is a field of a message.
type Field struct {
	Name string
	Type *Type
}

// Constant is a constant of a definition. Value is its source text.
type Constant struct{ Type, Name, Value string }

// IsTime reports whether the type is a time or a duration of either ROS version.
func (t *Type) IsTime() bool { return t.clock }

// HasHeader reports whether messages of the type have a header with a stamp.
func (t *Type) HasHeader() bool { return t.header != 0 }

// FieldIndex returns the index of a field in Fields, or -1. A time or duration
// accepts the names of both ROS versions: secs and nsecs, sec and nanosec.
func (t *Type) FieldIndex(name string) int {
	if t.clock {
		switch name {
		case "sec", "secs":
			return 0
		case "nanosec", "nsecs":
			return 1
		}
	}
	return slices.IndexFunc(t.Fields, func(f Field) bool { return f.Name == name })
}

// FieldNames returns the names of a message's fields, in order.
func (t *Type) FieldNames() []string {
	names := make([]string, len(t.Fields))
	for i, f := range t.Fields {
		names[i] = f.Name
	}
	return names
}

// Leaves calls visit for each number, bool and string in the type, and each array
// of those. A path looks like pose.covariance or status[].level.
func (t *Type) Leaves(visit func(path string, leaf *Type)) { t.visitLeaves("", visit) }

func (t *Type) visitLeaves(path string, visit func(string, *Type)) {
	switch {
	case t.Kind == Message:
		for _, f := range t.Fields {
			f.Type.visitLeaves(strings.TrimPrefix(path+"."+f.Name, "."), visit)
		}
	case t.Kind == Array && t.Elem.Kind == Message:
		t.Elem.visitLeaves(path+"[]", visit)
	default:
		visit(path, t)
	}
}

// Definition returns a text without comments from which Parse builds the same
// message type. It includes the definitions of all nested types.
func (t *Type) Definition() string {
	var text strings.Builder
	t.writeDefinition(&text, map[*Type]bool{})
	return text.String()
}

func (t *Type) writeDefinition(text *strings.Builder, written map[*Type]bool) {
	if len(written) > 0 {
		text.WriteString(strings.Repeat("=", 80) + "\nMSG: " + t.Name + "\n")
	}
	written[t] = true
	for _, c := range t.Constants {
		text.WriteString(c.Type + " " + c.Name + "=" + c.Value + "\n")
	}
	for _, f := range t.Fields {
		text.WriteString(f.Type.Name + " " + f.Name + "\n")
	}
	if len(t.Fields) == 0 {
		text.WriteString("# no fields\n") // an empty text would mean no definition
	}
	for _, f := range t.Fields {
		nested := f.Type
		if nested.Kind == Array {
			nested = nested.Elem
		}
		if strings.Contains(nested.Name, "/") && !written[nested] {
			nested.writeDefinition(text, written)
		}
	}
}

// ShortName returns a type's name without the middle part that ROS 2 adds:
// nav_msgs/msg/Odometry becomes nav_msgs/Odometry.
func ShortName(name string) string { return strings.Replace(name, "/msg/", "/", 1) }

// primitive returns the type that ROS itself defines under a name, or nil.
func primitive(name string, cdr bool) *Type {
	t := &Type{Name: name, cdr: cdr}
	switch name {
	case "bool":
		t.Kind = Bool
	case "byte":
		t.Kind = Int
		if cdr {
			t.Kind = Uint
		}
	case "int8", "int16", "int32", "int64":
		t.Kind = Int
	case "char", "uint8", "uint16", "uint32", "uint64":
		t.Kind = Uint
	case "float32", "float64":
		t.Kind = Float
	case "string", "wstring":
		t.Kind = String
		t.wide = name == "wstring"
	default:
		return nil
	}
	if t.Kind != String {
		bits, _ := strconv.Atoi(strings.TrimLeft(name, "uintfloa")) // 0 for bool, byte and char
		t.width = max(1, bits/8)
	}
	t.measure()
	return t
}

// ros1Clock returns ROS 1's time or duration, which have no definition.
func ros1Clock(name string) *Type {
	part := primitive("uint32", false)
	if name == "duration" {
		part = primitive("int32", false)
	}
	t := &Type{Name: name, Kind: Message, Fields: []Field{{"secs", part}, {"nsecs", part}}, clock: true}
	t.measure()
	return t
}
