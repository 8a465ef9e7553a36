package notation

import (
	"slices"
	"strconv"
)

// durations corrects `p for 2`. It suggests min_over, because historically is true from its first sample.
func (c *corrector) durations() {
	isDuration := func(i int) bool {
		seconds, err := strconv.ParseFloat(c.text(i+1), 64)
		return c.text(i) == "for" && err == nil && seconds > 0
	}
	count := 0
	for i := range c.tokens {
		if isDuration(i) {
			count++
		}
	}
	for i := 0; i < len(c.tokens); i++ {
		if !isDuration(i) {
			continue
		}
		// A single duration at the end applies to everything before it.
		held := c.around(i, c.endsExpression)
		if count > 1 || held.to != i+2 {
			held = c.around(i, c.endsTerm)
		}
		if held.from == i {
			continue
		}
		seconds := c.text(i + 1)
		reason := "`for` is not an operator: remove it and set the option `for` (`--for " + seconds + "`), or use a window"
		if count > 1 {
			reason = "`for` is not an operator: use a window for each duration"
		}
		if held.to != i+2 { // an unknown unit, or a formula
			c.note(i, "`for` is not an operator: remove it and set the option `for` (`--for SECONDS`)")
			continue
		}
		test := c.join(span{held.from, i})
		if slices.ContainsFunc(c.tokens[held.from+1:i], func(t token) bool { return t.spaced }) {
			test = "(" + test + ")"
		}
		c.rewrite(held, i, "min_over("+test+" ? 1 : 0, "+seconds+") >= 1", reason)
		i = held.from
	}
}
