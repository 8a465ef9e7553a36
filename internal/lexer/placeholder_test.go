package lexer

import (
	"strings"
	"testing"
)

func TestSubstitute(t *testing.T) {
	for text, want := range map[string]string{
		`size [ ${A} ${B_2}]`:          `size [ <f:1:8 A> <f:1:13 B_2>]`,
		"# ${A}\r\nx ${A} # ${B}":      "# ${A}\r\nx <f:2:3 A> # ${B}",
		`name "é#${A}${B}" # "${C}"`:   `name "é#<f:1:9 A><f:1:13 B>" # "${C}"`,
		`$A ${} ${1} ${A B} $${A} ${A`: `$A ${} ${1} ${A B} $<f:1:21 A> ${A`,
	} {
		got := Substitute("f", text, func(p Placeholder) string { return "<" + p.Pos.String() + " " + p.Name + ">" })
		if got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
	}
}

// FuzzSubstitute checks that only placeholders change, and that values are not searched again.
func FuzzSubstitute(f *testing.F) {
	f.Add("a ${A} \"${B}#\" # ${C}\n\"${D}")
	f.Fuzz(func(t *testing.T, text string) {
		calls := 0
		got := Substitute("f", text, func(p Placeholder) string {
			calls++
			return "${" + p.Name + "}"
		})
		if got != text || calls > strings.Count(text, "${") {
			t.Errorf("%q became %q in %d calls", text, got, calls)
		}
	})
}
