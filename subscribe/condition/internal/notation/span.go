package notation

import (
	"slices"
	"strings"
)

// span is the tokens from one index up to, but not including, another.
type span struct{ from, to int }

var (
	comparisons = strings.Fields("< <= > >= == != in matches contains startsWith endsWith")
	separators  = strings.Fields(", ; = ? : if else")
	connectives = strings.Fields("&& || and or")
	nesting     = map[string]int{"(": 1, "[": 1, "{": 1, ")": -1, "]": -1, "}": -1}
)

// endsExpression reports whether token i separates whole expressions.
func (c *corrector) endsExpression(i int) bool {
	isOperator := c.text(i-1) == "?" || c.text(i+1) == "?" || c.text(i+1) == "." // ?? or ?.
	if c.text(i) == "?" && isOperator {
		return false
	}
	return slices.Contains(separators, c.text(i))
}

// endsTerm reports whether token i ends a comparison.
func (c *corrector) endsTerm(i int) bool {
	return c.endsExpression(i) || slices.Contains(connectives, c.text(i))
}

// endsOperand reports whether token i ends one side of a comparison.
func (c *corrector) endsOperand(i int) bool { return c.endsTerm(i) || c.isComparison(i) }

func (c *corrector) isComparison(i int) bool { return slices.Contains(comparisons, c.text(i)) }

// around returns token i and its neighbours, up to the enclosing brackets or a token between them that ends the span.
func (c *corrector) around(i int, ends func(int) bool) span {
	return span{from: c.boundary(i, -1, ends) + 1, to: c.boundary(i, 1, ends)}
}

// boundary returns the first token outside the span in one direction.
func (c *corrector) boundary(i, step int, ends func(int) bool) int {
	depth := 0
	for i += step; i >= 0 && i < len(c.tokens); i += step {
		depth += step * nesting[c.text(i)]
		if depth < 0 || depth == 0 && ends(i) {
			break
		}
	}
	return i
}

// has reports whether a span has one of the tokens, at any depth.
func (c *corrector) has(s span, texts ...string) bool {
	return slices.ContainsFunc(c.tokens[s.from:s.to], func(t token) bool { return slices.Contains(texts, t.text) })
}

// join returns the text of a span.
func (c *corrector) join(s span) string {
	var b strings.Builder
	for _, t := range c.tokens[s.from:s.to] {
		if t.spaced && t.text != "" && b.Len() > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(t.text)
	}
	return b.String()
}

// rewrite puts text in place of a span, for a mistake at token i.
func (c *corrector) rewrite(s span, i int, text, reason string) {
	c.note(i, reason)
	c.tokens[s.from].text = text
	c.tokens = slices.Delete(c.tokens, s.from+1, s.to)
}
