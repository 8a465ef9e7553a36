package lexer

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"callboard/internal/problem"
)

var placeholderPattern = regexp.MustCompile(`\$\{([A-Za-z_][A-Za-z0-9_]*)\}`)

// Placeholder is a ${NAME} outside comments, which --vary replaces.
type Placeholder struct {
	Name     string
	Pos      problem.Place
	InString bool // Player and Stage accept it there, as ordinary text

	start int // offsets in the text
	end   int
}

// SeedName is the placeholder that callboard run replaces by the seed.
const SeedName = "CALLBOARD_SEED"

// Unset returns the message for a placeholder that a command does not replace.
func (p Placeholder) Unset() string {
	if p.Name == SeedName {
		return "${" + SeedName + "} has no value; only callboard run sets it"
	}
	return fmt.Sprintf("${%[1]s} has no value; expected --vary %[1]s=LIST with callboard run, or with callboard init --instances, which writes copies for other commands", p.Name)
}

// Placeholders returns those of a Player configuration or a world file, in order.
func Placeholders(file, text string) (all []Placeholder) {
	if !strings.Contains(text, "${") {
		return nil
	}
	matches := placeholderPattern.FindAllStringSubmatchIndex(text, -1)
	for tokens := Stage(file, text); len(matches) > 0; {
		counted := tokens.Offset()
		token := tokens.Next()
		place := token.Pos
		for ; len(matches) > 0 && matches[0][0] < tokens.Offset(); matches = matches[1:] {
			match := matches[0]
			place.Column += utf8.RuneCountInString(text[counted:match[0]])
			counted = match[0]
			if token.Kind != Comment {
				all = append(all, Placeholder{Name: text[match[2]:match[3]], Pos: place, InString: token.Kind == String, start: match[0], end: match[1]})
			}
		}
	}
	return all
}

// HasComment reports whether a text has a # outside strings.
func HasComment(text string) bool {
	for tokens := Stage("", text); tokens.Rest() != ""; {
		if tokens.Next().Kind == Comment {
			return true
		}
	}
	return false
}

// Substitute replaces each placeholder of a text by its value. Values are not searched for placeholders.
func Substitute(file, text string, valueOf func(Placeholder) string) string {
	var out strings.Builder
	copied := 0
	for _, p := range Placeholders(file, text) {
		out.WriteString(text[copied:p.start])
		out.WriteString(valueOf(p))
		copied = p.end
	}
	return out.String() + text[copied:]
}
