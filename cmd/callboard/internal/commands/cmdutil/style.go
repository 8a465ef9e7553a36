package cmdutil

import (
	"strings"
	"unicode/utf8"
)

// Style colours text, on a terminal only.
type Style struct{ On bool }

func (s Style) wrap(code, text string) string {
	if !s.On || text == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// Bold emphasizes text.
func (s Style) Bold(text string) string { return s.wrap("1", text) }

// Dim makes text faint.
func (s Style) Dim(text string) string { return s.wrap("2", text) }

func (s Style) green(text string) string { return s.wrap("32", text) }

// Yellow colours text as a warning.
func (s Style) Yellow(text string) string { return s.wrap("33", text) }

// Truth words a state.
func (s Style) Truth(v bool) string {
	if v {
		return s.green("true")
	}
	return s.Yellow("false")
}

// Pad fills a text up to a width in characters.
func Pad(text string, width int) string {
	if n := width - utf8.RuneCountInString(text); n > 0 {
		return text + strings.Repeat(" ", n)
	}
	return text
}
