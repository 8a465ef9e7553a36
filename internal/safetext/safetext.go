// Package safetext keeps terminals and spreadsheets from interpreting users' text.
package safetext

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// control reports whether r can command a terminal, break a line or reorder text.
func control(r rune) bool {
	return unicode.IsControl(r) || r == '\u2028' || r == '\u2029' || unicode.Is(unicode.Bidi_Control, r)
}

// Text escapes control characters other than tabs and line ends. Those that JSON allows in
// a string are written as \uXXXX, so compact JSON keeps its meaning.
func Text(text string) string {
	var out []byte
	copied := 0
	for i, r := range text {
		if r >= ' ' && r <= '~' || r == '\n' || r == '\t' || strings.HasPrefix(text[i:], "\r\n") {
			continue
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		if size == 1 {
			r = rune(text[i]) // an 8-bit terminal reads invalid UTF-8 as Latin-1
		}
		if !control(r) {
			continue
		}
		format := `\u%04x`
		if r < ' ' {
			format = `\x%02x`
		}
		out = fmt.Appendf(append(out, text[copied:i]...), format, r)
		copied = i + size
	}
	if out == nil {
		return text
	}
	return string(out) + text[copied:]
}

var oneLine = strings.NewReplacer("\r\n", " ", "\n", " ", "\t", " ")

// Line is Text for a part of one line: tabs and line ends become spaces.
func Line(text string) string {
	if strings.ContainsAny(text, "\n\t") {
		text = oneLine.Replace(text)
	}
	return Text(text)
}

// Cell returns a CSV field that is not evaluated as a formula, with spaces in place of
// control characters. Do not pass numbers.
func Cell(text string) string {
	text = strings.Map(func(r rune) rune {
		if control(r) {
			return ' '
		}
		return r
	}, strings.ReplaceAll(text, "\r\n", " "))
	if strings.IndexAny(strings.TrimSpace(text), "=+-@") == 0 {
		return "'" + text
	}
	return text
}
