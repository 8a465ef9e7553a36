// Package safetext keeps terminals and spreadsheets from interpreting users' text.
package safetext

import (
	"strings"
	"unicode"
)

// Line replaces control characters with spaces.
func Line(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

// Cell returns a CSV field that is not evaluated as a formula. Do not pass numbers.
func Cell(text string) string {
	if text = Line(strings.ReplaceAll(text, "\r\n", " ")); strings.IndexAny(strings.TrimSpace(text), "=+-@") == 0 {
		return "'" + text
	}
	return text
}
