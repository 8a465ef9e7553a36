package rosdef

import (
	"encoding/hex"
	"encoding/json"
	"math"
	"strings"
	"testing"
)

func unhex(text string) []byte {
	data, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	if err != nil {
		panic(err)
	}
	return data
}

func mustParse(t testing.TB, encoding, definition string) *Type {
	t.Helper()
	parsed, err := Parse("a/msg/T", encoding, definition)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

const (
	pairs   = "P[] p\nuint8 z\n===\nMSG: a/P\nfloat64 x\nuint8 y\n"
	empties = "E e\nE[] all\nuint8 z\n===\nMSG: a/E\n"
)

// messageCases want the JSON of a message, or a part of its error.
var messageCases = []struct{ name, encoding, definition, data, want string }{
	{"ROS 1 has no padding", ROS1, "bool a\nfloat64 b", "01 000000000000f83f", `{"a":true,"b":1.5}`},
	{"CDR aligns to 8", CDR, "bool a\nfloat64 b", "00010000 01ffffffffffffff 000000000000f83f", `{"a":true,"b":1.5}`},
	{"XCDR2 aligns to 4", CDR, "bool a\nfloat64 b", "00070000 01ffffff 000000000000f83f", `{"a":true,"b":1.5}`},
	{"big-endian", CDR, "int16 a\nfloat32[] b\nstring c", "00000000 fffe0000 00000001 3dcccccd 00000002 6100", `{"a":-2,"b":[0.1],"c":"a"}`},
	{"XCDR2 array header", CDR, "string[] a", "00070000 0a000000 01000000 02000000 6100", `{"a":["a"]}`},
	{"wrong XCDR2 array header", CDR, "string[] a", "00070000 09000000 01000000 02000000 6100", "its header states 17"},
	{"parameter list", CDR, "bool a", "00030000 01", "the encapsulation is 0x0003"},
	{"64-bit integers", ROS1, "int64 a\nuint64 b", "0100000000000080 ffffffffffffffff", `{"a":-9223372036854775807,"b":18446744073709551615}`},
	{"ROS 1 byte and char", ROS1, "byte a\nchar b", "ff ff", `{"a":-1,"b":255}`},
	{"ROS 2 byte and char", CDR, "byte a\nchar b", "00010000 ff ff", `{"a":255,"b":255}`},
	{"ROS 1 times", ROS1, "time a\nduration b", "ffffffff 01000000 ffffffff 02000000", `{"a":{"secs":4294967295,"nsecs":1},"b":{"secs":-1,"nsecs":2}}`},
	{"not finite", ROS1, "float32[2] a", "0000c07f 0000807f", `{"a":[null,null]}`},
	{"constants and defaults", CDR, "uint8 A = 1\nstring B='#'\nint8 a -3 # b\nstring<=4 b \"x=y\"\nint8[<=2] c [1, 2]", "00010000 05000000 01000000 00000000 01000000 07", `{"a":5,"b":"","c":[7]}`},
	{"an empty sequence has no padding", CDR, "float64[] a\nuint8 b", "00010000 00000000 07", `{"a":[],"b":7}`},
	{"padding between elements", CDR, pairs, "00010000 02000000 00000000 000000000000f03f 0100000000000000 0000000000000040 02 09", `{"p":[{"x":1,"y":1},{"x":2,"y":2}],"z":9}`},
	{"empty messages in ROS 1", ROS1, empties, "02000000 09", `{"e":{},"all":[{},{}],"z":9}`},
	{"empty messages in ROS 2", CDR, empties, "00010000 00000000 02000000 0000 09", `{"e":{},"all":[{},{}],"z":9}`},
	{"too many empty messages", ROS1, empties, "ffffff7f 09", "expected at most 256"},
	{"wstring", CDR, "wstring a", "00010000 03000000 e9000000 3dd80000 00de0000", `{"a":"é😀"}`},
	{"wstring in XCDR2", CDR, "wstring a", "00060000 00000004 00e9 0061", `{"a":"éa"}`},
	{"control characters", ROS1, "string a", "05000000 1b22ffc29b", `{"a":"\u001b\"` + "\ufffd" + `\u009b"}`},
	{"final padding", CDR, "bool a", "00010000 01000000", `{"a":true}`},
	{"too long", CDR, "float32 a", "00010000 00000000 00000000", "has 12 bytes, expected 8"},
	{"one byte too long", CDR, "float32 a", "00010000 00000000 00", "has 9 bytes, expected 8"},
	{"too long in ROS 1", ROS1, "bool a", "01 00", "has 2 bytes, expected 1"},
	{"too short", CDR, "float64 a", "00010000 00000000", "has 8 bytes, expected at least 12"},
	{"no encapsulation", CDR, "bool a", "", "has 0 bytes, expected at least 4"},
	{"length beyond the message", ROS1, "string[] a", "ffffffff 00", "4294967295 elements, but only 1 bytes follow"},
	{"array beyond its bound", CDR, "uint8[<=1] a", "00010000 02000000 0102", "has 2 elements, expected at most 1"},
	{"string beyond its bound", CDR, "string<=1 a", "00010000 03000000 616200", "has 2 characters"},
	{"unterminated string", CDR, "string a", "00010000 01000000 61", "no terminating zero"},
}

func TestDecode(t *testing.T) {
	for _, c := range messageCases {
		t.Run(c.name, func(t *testing.T) {
			message, err := mustParse(t, c.encoding, c.definition).Decode(unhex(c.data))
			if c.want[0] != '{' {
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got error %v, want %s", err, c.want)
				}
			} else if got := string(message.AppendJSON(nil)); got != c.want {
				t.Errorf("got %s and error %v, want %s", got, err, c.want)
			}
		})
	}
}

func TestAccessWithoutAllocation(t *testing.T) {
	stamped := mustParse(t, ROS1, "Header header\nstring[] names\nfloat32[] values")
	data := unhex("07000000 02000000 05000000 00000000  02000000 01000000 61 02000000 6263  02000000 0000803f 00000040")
	allocations := testing.AllocsPerRun(10, func() {
		message, err := stamped.Decode(data)
		if stamp, ok := message.Stamp(); err != nil || !ok || stamp != 2e9+5 {
			t.Errorf("the stamp is %d, %v; error %v", stamp, ok, err)
		}
		if got := message.Field("header").Field("stamp").Field("nanosec").Uint(); got != 5 {
			t.Errorf("nanosec is %d, want 5", got)
		}
		if got := message.Field("names").Index(0).Next().Bytes(); string(got) != "bc" {
			t.Errorf("the second name is %q, want bc", got)
		}
		values := message.Field("values")
		if values.Len() != 2 || values.Index(1).Float() != 2 {
			t.Errorf("the values are %s, want [1,2]", values.AppendJSON(nil))
		}
		for _, missing := range []Value{values.Index(2), values.Index(-1), values.Field("x"), message.Field("value").Index(0)} {
			if missing.Kind() != Invalid || !math.IsNaN(missing.Float()) {
				t.Errorf("a missing value is %s", missing.AppendJSON(nil))
			}
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations, want none", allocations)
	}
}

// walk skips a value number by number, without the precomputed sizes.
func (r *Reader) walk(t *Type) {
	switch {
	case t.Kind == Array:
		for n, _ := r.openArray(t); n > 0 && r.err == nil; n-- {
			r.walk(t.Elem)
		}
	case len(t.Fields) > 0:
		for _, f := range t.Fields {
			r.walk(f.Type)
		}
	case t.width > 0:
		r.Uint(t.width)
	default:
		r.skip(t)
	}
}

func FuzzDecode(f *testing.F) {
	for _, c := range messageCases {
		f.Add(c.encoding == CDR, c.definition, unhex(c.data))
	}
	f.Fuzz(func(t *testing.T, cdr bool, definition string, data []byte) {
		parsed, err := Parse("a/T", encodingOf(cdr), definition)
		if err != nil {
			return
		}
		if text := parsed.View(data).AppendJSON(nil); !json.Valid(text) {
			t.Fatalf("invalid JSON: %s", text)
		}
		if parsed.Validate(data) != nil {
			return
		}
		slow := newReader(data, cdr)
		if slow.walk(parsed); !slow.AtEnd() {
			t.Fatalf("the message is valid, but its numbers end at byte %d; error %v", slow.at, slow.err)
		}
	})
}

func encodingOf(cdr bool) string {
	if cdr {
		return CDR
	}
	return ROS1
}
