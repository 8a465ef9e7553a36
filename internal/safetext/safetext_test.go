package safetext

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestEscapes(t *testing.T) {
	for text, want := range map[string][3]string{
		"größe…":          {"größe…", "größe…", "größe…"},
		"a\tb\r\nc\rd":    {"a\tb\r\nc\\x0dd", `a b c\x0dd`, "a b c d"},
		"\x1b[2J\u009b\a": {`\x1b[2J\u009b\x07`, `\x1b[2J\u009b\x07`, " [2J  "},
		"\u202e=1\u2066":  {`\u202e=1\u2066`, `\u202e=1\u2066`, "' =1 "},
		"\x9b":            {`\u009b`, `\u009b`, "\ufffd"},
	} {
		if got := [3]string{Text(text), Line(text), Cell(text)}; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

type buffer struct{ strings.Builder }

func (*buffer) Fd() uintptr { return 0 }

// FuzzGuard checks that JSON written byte by byte loses its controls and keeps its meaning.
func FuzzGuard(f *testing.F) {
	f.Add("…🤖\x1b\x7f\\\u009b\u202e")
	f.Fuzz(func(t *testing.T, text string) {
		if line := Line(text); strings.ContainsFunc(line, control) || Line(line) != line {
			t.Errorf("Line returned %q", line)
		}
		var out buffer
		w := Guard(&out)
		value, _ := json.Marshal(text)
		for i := range value {
			w.Write(value[i : i+1])
		}
		var got string
		if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got != string([]rune(text)) || strings.ContainsFunc(out.String(), control) {
			t.Errorf("wrote %q: %v", out.String(), err)
		}
	})
}
