package notation

import (
	"regexp"
	"strconv"
	"strings"
)

// secondsPerUnit has the units of the command line, in which m is minutes, and their longer names.
var secondsPerUnit = map[string]float64{
	"ns": 1e-9, "us": 1e-6, "µs": 1e-6, "μs": 1e-6, "ms": 0.001,
	"s": 1, "sec": 1, "secs": 1, "second": 1, "seconds": 1,
	"m": 60, "min": 60, "mins": 60, "minute": 60, "minutes": 60,
	"h": 3600, "hr": 3600, "hrs": 3600, "hour": 3600, "hours": 3600,
}

var durationPart = regexp.MustCompile(`^(\d*\.?\d+(?:e[+-]?\d+)?) ?(\pL+) ?`)

// convertDuration writes a duration such as 2m or 1m30s, which starts at token i, in seconds.
// It leaves a number with any other unit as it is.
func (c *corrector) convertDuration(i int) {
	end := i + 1
	for c.isNumber(end) || startsOperand(c.text(end)) {
		end++
	}
	seconds := 0.0
	for rest := strings.ToLower(c.join(span{i, end})); rest != ""; {
		part := durationPart.FindStringSubmatch(rest)
		if part == nil {
			return
		}
		value, err := strconv.ParseFloat(part[1], 64)
		factor, isKnown := secondsPerUnit[part[2]]
		if err != nil || !isKnown {
			return
		}
		seconds += value * factor
		rest = rest[len(part[0]):]
	}
	c.replace(i, end-i, strconv.FormatFloat(seconds, 'g', 9, 64), "numbers take no unit")
}

// wantsSeconds reports whether the number at token i follows `for`, bounds a window, or is compared with a time.
func (c *corrector) wantsSeconds(i int) bool {
	if c.text(i-1) == "for" {
		return true
	}
	operand := c.around(i, c.endsOperand)
	if c.has(operand, "*", "/") { // the unit may be that of another factor
		return false
	}
	return c.TakesSeconds(c.enclosingCall(i)) || c.comparesTimes(c.around(i, c.endsTerm))
}

// enclosingCall returns the name before the brackets around token i, and the index of the argument that has the token.
func (c *corrector) enclosingCall(i int) (function string, argument int) {
	isComma := func(k int) bool { return c.text(k) == "," }
	for i = c.boundary(i, -1, isComma); isComma(i); i = c.boundary(i, -1, isComma) {
		argument++
	}
	return c.text(i - 1), argument
}

// comparesTimes reports whether a comparison has a time outside all brackets, and scales nothing.
func (c *corrector) comparesTimes(term span) bool {
	depth := 0
	hasTime := false
	for _, t := range c.tokens[term.from:term.to] {
		depth += nesting[t.text]
		if depth > 0 {
			continue
		}
		if t.text == "*" || t.text == "/" {
			return false
		}
		hasTime = hasTime || c.InSeconds(t.text)
	}
	return hasTime
}
