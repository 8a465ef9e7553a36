package rosdef

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// nestedDefinition returns levels of types that each contain the next in the named fields.
func nestedDefinition(levels int, fields ...string) string {
	var text strings.Builder
	for level := range levels {
		for _, field := range fields {
			fmt.Fprintf(&text, "L%d %s\n", level, field)
		}
		fmt.Fprintf(&text, "MSG: a/L%d\n", level)
	}
	return text.String()
}

var badDefinitions = map[string]string{
	"T[] children":                  "a/T:1: the definition is recursive: a/T contains a/T",
	"B b\nMSG: a/B\n\nT t":          "a/B:2: the definition is recursive: a/T contains a/B contains a/T",
	"b/Lift lift":                   "a/T:1: type b/Lift has no definition; pass --msg-path DIR, where DIR contains b/msg/Lift.msg",
	"bool a\nbool a":                "a/T:2: the field a is declared twice",
	"float64":                       `the line is "float64", expected TYPE NAME`,
	"float64 x, y":                  "expected TYPE NAME",
	"float64 x y":                   `"y" follows the field x`,
	"bool \x1b[2J":                  `the line is "bool \x1b[2J"`,
	"int8<=3 a":                     "only a string can have",
	"int8[0] a":                     `the length is "0"`,
	"int8[99999999999999999999] a":  "expected 1 to 1073741824",
	"float64[1000000000] a":         "has more than 1073741824 bytes",
	"===\nIDL: a/msg/T\nmodule a {": "in IDL",
	nestedDefinition(100, "a"):      "nests more than 64 levels",
	nestedDefinition(50, "a", "b"):  "has more than 65536 fields",
}

func TestParseRefuses(t *testing.T) {
	for definition, want := range badDefinitions {
		if _, err := Parse("a/T", CDR, definition); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60q: got error %v, want %s", definition, err, want)
		}
	}
}

func TestLeaves(t *testing.T) {
	const definition = "\ufeff# comment\r\n\tHeader header #\r\nb/msg/P[<=3] p\r\n====\r\nMSG: b/msg/P\r\nint8[2]\tx\r\n"
	var got []string
	mustParse(t, CDR, definition).Leaves(func(path string, leaf *Type) { got = append(got, path+" "+leaf.Name) })
	want := []string{"header.stamp.sec int32", "header.stamp.nanosec uint32", "header.frame_id string", "p[].x int8[2]"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func FuzzParse(f *testing.F) {
	for definition := range badDefinitions {
		f.Add(true, definition)
	}
	for _, c := range messageCases {
		f.Add(c.encoding == CDR, c.definition)
	}
	f.Fuzz(func(t *testing.T, cdr bool, definition string) {
		first, err := Parse("a/T", encodingOf(cdr), definition)
		if err != nil {
			return
		}
		second, err := Parse("a/T", encodingOf(cdr), first.Definition())
		if err != nil || second.layout != first.layout {
			t.Fatalf("the type changed; error %v:\n%s", err, first.Definition())
		}
	})
}
