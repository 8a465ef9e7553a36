package main

import (
	"strings"
	"unicode/utf8"

	"callboard/cmd/callboard/internal/phrase"
)

// style colours text, on a terminal only.
type style struct{ on bool }

func (s style) wrap(code, text string) string {
	if !s.on || text == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

func (s style) bold(text string) string   { return s.wrap("1", text) }
func (s style) dim(text string) string    { return s.wrap("2", text) }
func (s style) green(text string) string  { return s.wrap("32", text) }
func (s style) yellow(text string) string { return s.wrap("33", text) }

// truth words a state.
func (s style) truth(v bool) string {
	if v {
		return s.green("true")
	}
	return s.yellow("false")
}

// pad fills a text up to a width in characters.
func pad(text string, width int) string {
	if n := width - utf8.RuneCountInString(text); n > 0 {
		return text + strings.Repeat(" ", n)
	}
	return text
}

func plural(n int, noun string) string { return phrase.Plural(n, noun) }
