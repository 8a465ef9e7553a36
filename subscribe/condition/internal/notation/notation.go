// Package notation translates everyday notation, such as AND, ≤, 0,8 and 30deg,
// into the condition language. The result is a suggestion for an error message
// and is never evaluated in place of the user's text.
package notation

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Language supplies the facts that decide ambiguous cases.
type Language struct {
	// Arity returns the most arguments a function takes, and false if the name
	// is not a function.
	Arity func(name string) (int, bool)
	// InDegrees reports whether a field is in degrees, or a function takes them.
	InDegrees func(name string) bool
	// InPercent reports whether a field is in percent.
	InPercent func(name string) bool
	// InSeconds reports whether a field, a variable or the result of a function is in seconds.
	InSeconds func(name string) bool
	// TakesSeconds reports whether a function's argument, counted from 0, is in seconds.
	TakesSeconds func(function string, argument int) bool
	// IsReading reports whether a dotted name starts with an interface, or with prev and an interface.
	IsReading func(name string) bool
	// ReadsRobot reports whether the value of a name or function depends on the robot that is tested.
	ReadsRobot func(name string) bool
	// IsExpression reports whether a text compiles.
	IsExpression func(text string) bool
	// IsCondition is false for a selected expression.
	IsCondition bool
}

// Correction is a corrected text.
type Correction struct {
	Text    string   // on one line, without comments
	Reasons []string // the rules that the original breaks; empty if none
	At      int      // offset of the first mistake, in characters
	// IsAmbiguous reports that Text still has a mistake with several remedies. It may compile, with another meaning.
	IsAmbiguous bool
}

type token struct {
	text     string
	at       int    // offset in characters
	spaced   bool   // white space precedes it
	function string // the innermost call around it
}

type corrector struct {
	Language
	Correction
	tokens []token
}

// Correct rewrites the notation it recognizes. String contents are unchanged.
func Correct(text string, language Language) Correction {
	c := corrector{Language: language}
	c.scan(text)
	c.spelling()
	c.decimalCommas()
	c.units()
	c.removeReplaced()
	c.durations()
	return c.result()
}

func (c *corrector) removeReplaced() {
	c.tokens = slices.DeleteFunc(c.tokens, func(t token) bool { return t.text == "" })
}

func (c *corrector) result() Correction {
	c.Text = c.join(span{0, len(c.tokens)})
	return c.Correction
}

const curlyQuotes = "“”„«»‘’‚"

var tokenPattern = regexp.MustCompile(`(?s)` + strings.Join([]string{
	`//[^\n]*|/\*.*?\*/`,
	`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|` + "`[^`]*`",
	`["“”„«»][^"“”«»]*["“”«»]|['‘’‚][^'‘’]*['‘’]`,
	`["'].*`, // an unterminated string
	`0[xXoObB]\w+|(?:\d[\d_]*(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?`,
	`[\pL_][\pL\d_]*(?:\.[\pL_][\pL\d_]*)*`,
	`[<>=!]=+|=[<>]|<>|&&|\|\||.`,
}, "|"))

func (c *corrector) scan(text string) {
	at, spaced := 0, false
	for text != "" {
		s := c.hyphenatedReading(text)
		if s == "" {
			s = tokenPattern.FindString(text)
		}
		text = text[len(s):]
		blank := strings.TrimSpace(s) == "" || strings.HasPrefix(s, "//") || strings.HasPrefix(s, "/*")
		if !blank {
			c.tokens = append(c.tokens, token{text: s, at: at, spaced: spaced})
		}
		at, spaced = at+utf8.RuneCountInString(s), blank
	}
}

var hyphenatedPattern = regexp.MustCompile(`^([\pL_][\pL\d_]*)((?:-[\pL\d_]+)+)\.([\pL_][\pL\d_]*(?:\.[\pL_][\pL\d_]*)*)`)

// hyphenatedReading returns a field after a robot's name with hyphens, such as port-6665.laser.min,
// at the start of the text that is not yet scanned. It returns "" for anything else, such as a subtraction.
func (c *corrector) hyphenatedReading(rest string) string {
	match := hyphenatedPattern.FindStringSubmatch(rest)
	if match == nil || !c.IsReading(match[3]) {
		return ""
	}
	first := match[1]
	suffix := match[2]
	previous := len(c.tokens) - 1
	isFieldOrUnit := c.text(previous) == "." || c.isNumber(previous)
	if isFieldOrUnit || strings.HasSuffix(suffix, "-prev") {
		return ""
	}
	continuesWithName := !digits(suffix[1:2])
	if continuesWithName && (c.isDeclared(first) || c.IsExpression(first+" - 1")) {
		return ""
	}
	return match[0]
}

// isDeclared reports whether a let among the tokens declares a name.
func (c *corrector) isDeclared(name string) bool {
	for i, t := range c.tokens {
		if t.text == "let" && c.text(i+1) == name {
			return true
		}
	}
	return false
}

// text returns the text of token i, or "" if there is none.
func (c *corrector) text(i int) string {
	if i < 0 || i >= len(c.tokens) {
		return ""
	}
	return c.tokens[i].text
}

// note records a mistake at token i.
func (c *corrector) note(i int, reason string) {
	if at := c.tokens[i].at; len(c.Reasons) == 0 || at < c.At {
		c.At = at
	}
	if !slices.Contains(c.Reasons, reason) {
		c.Reasons = append(c.Reasons, reason)
	}
}

// replace puts text in place of n tokens, starting with token i.
func (c *corrector) replace(i, n int, text, reason string) {
	c.note(i, reason)
	for k := range n {
		c.tokens[i+k].text = ""
	}
	c.tokens[i].text = text
}

var symbols = map[string]string{
	"≤": "<=", "⩽": "<=", "≦": "<=", "=<": "<=", "≥": ">=", "⩾": ">=", "≧": ">=", "=>": ">=",
	"≠": "!=", "<>": "!=", "!==": "!=", "=": "==", "===": "==",
	"&": "&&", "∧": "&&", "|": "||", "∨": "||", "¬": "!",
	"−": "-", "–": "-", "—": "-", "×": "*", "·": "*", "÷": "/", "π": "pi", "∞": "inf",
	"（": "(", "）": ")", "，": ",", "＜": "<", "＞": ">",
}

var keywords = strings.Fields("and or not in true false contains matches startsWith endsWith pi inf for")

// spelling corrects keywords, symbols and quotes.
func (c *corrector) spelling() {
	var declared []string
	for i, t := range c.tokens {
		first, head := utf8.DecodeRuneInString(t.text)
		last, tail := utf8.DecodeLastRuneInString(t.text)
		right := symbols[t.text]
		if k := slices.IndexFunc(keywords, func(k string) bool { return strings.EqualFold(k, t.text) }); k >= 0 {
			right = keywords[k]
		}
		switch {
		case c.text(i-1) == "let":
			declared = append(declared, t.text)
		case c.text(i-2) == "let", slices.Contains(declared, t.text), t.text == "|" && c.text(i+2) == "(":
			// The = of a let, a local, or a pipe.
		case right != "" && right != t.text:
			c.replace(i, 1, right, "write `"+right+"` instead of `"+t.text+"`")
			if i > 0 && (right == "and" || right == "or") {
				c.tokens[i].spaced = true
			}
		case len(c.tokens) == 1 && len(t.text) > head && strings.ContainsRune(curlyQuotes+`"'`, last):
			// A shell passes curly quotes on, and cmd.exe single quotes.
			c.replace(i, 1, t.text[head:len(t.text)-tail], "remove the quotes around the condition")
		case unicode.Is(unicode.Cf, first):
			c.replace(i, 1, "", "remove the invisible character")
		case len(t.text) > head && strings.ContainsAny(string(first)+string(last), curlyQuotes):
			c.replace(i, 1, `"`+t.text[head:len(t.text)-tail]+`"`, "strings need straight quotes")
		}
	}
}
