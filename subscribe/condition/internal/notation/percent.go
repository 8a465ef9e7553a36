package notation

import (
	"slices"
	"strconv"
)

// percentage corrects the number at token i, which a percent sign follows. If the text does not
// show whether 50% means 50 or 0.5, it stays as it is.
func (c *corrector) percentage(i int, value float64) {
	const reason = "numbers take no unit"
	fraction := strconv.FormatFloat(value/100, 'g', 9, 64)
	asFraction := reason + ", so write the share as `" + fraction + "`"
	term := c.around(i, c.endsTerm)
	switch {
	case c.text(i+2) == "of":
		c.replace(i, 3, fraction+" *", asFraction)
	case c.isFactor(i):
		c.replace(i, 2, fraction, asFraction)
	case c.hasPercentField(term) && !c.has(term, "*", "/"):
		c.replace(i, 2, c.text(i), reason)
	case c.isRatio(term):
		c.replace(i, 2, fraction, asFraction)
	default:
		c.IsAmbiguous = true
		c.note(i, reason+": write `"+c.text(i)+"` for a value in percent, or `"+fraction+"` for a fraction")
	}
}

// isSignedRemainder reports whether the % at token i is the operator in `7 % -2`, not the unit in `100% - 20%`.
func (c *corrector) isSignedRemainder(i int) bool {
	hasSign := c.text(i+1) == "-" || c.text(i+1) == "+"
	if !hasSign || i+2 >= len(c.tokens) {
		return false
	}
	isPercentNext := c.text(i+3) == "%" || c.text(i+3) == "percent" || c.InPercent(c.text(i+2))
	isSpacedAsSum := c.tokens[i+2].spaced && !c.tokens[i].spaced
	if isPercentNext || isSpacedAsSum {
		return false
	}
	return c.tokens[i].spaced || !c.hasPercentField(c.around(i, c.endsTerm))
}

func (c *corrector) hasPercentField(term span) bool {
	return slices.ContainsFunc(c.tokens[term.from:term.to], func(t token) bool { return c.InPercent(t.text) })
}

// isFactor reports whether the percentage at token i scales something other than a plain number.
func (c *corrector) isFactor(i int) bool {
	scalesNext := c.text(i+2) == "*" && !c.isNumber(i+3)
	scalesPrevious := (c.text(i-1) == "*" || c.text(i-1) == "/") && !c.isNumber(i-2)
	return scalesNext || scalesPrevious
}

// isRatio reports whether a comparison divides by something other than a plain number, and scales nothing.
func (c *corrector) isRatio(term span) bool {
	for i := term.from; i < term.to; i++ {
		if c.text(i) == "/" && !c.isNumber(i+1) {
			return !c.has(term, "*")
		}
	}
	return false
}

func (c *corrector) isNumber(i int) bool {
	_, err := strconv.ParseFloat(c.text(i), 64)
	return err == nil
}
