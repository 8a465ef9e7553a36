// Package rewrite changes the robots in the text of a world and of its Player configuration, so that
// real Stage can run them. It writes no file, and all lines keep their numbers for Stage's messages.
package rewrite

import (
	"strings"

	"callboard/internal/lexer"
	"callboard/internal/problem"
	"callboard/sim/worldfile"
)

// edit returns the new text of a section, which runs from its word to its closing bracket.
type edit func(section string) string

// remove keeps only the line breaks of a section.
func remove(section string) string { return strings.Repeat("\n", strings.Count(section, "\n")) }

// addProperties returns an edit that ends a section with properties, which override earlier ones.
func addProperties(properties string) edit {
	return func(section string) string { return strings.TrimSuffix(section, ")") + " " + properties + " )" }
}

// files holds the texts that have changed. It does not change once Open is in use.
type files struct {
	original worldfile.Open
	texts    map[string][]byte // by name
}

func newFiles(open worldfile.Open) *files { return &files{original: open, texts: map[string][]byte{}} }

// Open reads a file, with its changes.
func (f *files) Open(name string) ([]byte, error) {
	if text, isChanged := f.texts[name]; isChanged {
		return text, nil
	}
	return f.original(name)
}

// editSections applies edits, by the places of their sections' words. One within another has no effect.
func (f *files) editSections(lex func(file, text string) lexer.Lexer, edits map[problem.Place]edit) error {
	names := map[string]bool{}
	for place := range edits {
		names[place.File] = true
	}
	for name := range names {
		text, err := f.Open(name)
		if err != nil {
			return err
		}
		var changed []byte
		for tokens := lex(name, string(text)); tokens.Rest() != ""; {
			start := tokens.Offset()
			change := edits[tokens.Next().Pos]
			if change == nil {
				changed = append(changed, text[start:tokens.Offset()]...)
				continue
			}
			skipSection(&tokens)
			changed = append(changed, change(string(text[start:tokens.Offset()]))...)
		}
		f.texts[name] = changed
	}
	return nil
}

// skipSection reads past the bracket that closes the next opening one.
func skipSection(tokens *lexer.Lexer) {
	for depth := 0; tokens.Rest() != ""; {
		switch tokens.Next().Kind {
		case lexer.Open:
			depth++
		case lexer.Close:
			depth--
			if depth == 0 {
				return
			}
		}
	}
}

// appendLines adds lines to the end of a file.
func (f *files) appendLines(name string, lines []string) error {
	text, err := f.Open(name)
	if err != nil {
		return err
	}
	f.texts[name] = []byte(string(text) + "\n" + strings.Join(lines, "\n") + "\n")
	return nil
}
