package notation

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// bracket is an open bracket, or the whole text.
type bracket struct {
	function string // the innermost call
	room     int    // commas it can still take; negative if it has too many
	between  []int  // its commas that directly join two integers
}

// decimalCommas corrects 0,8. In a call, commas count as decimal only if that
// gives the right number of arguments. It also sets each token's function.
func (c *corrector) decimalCommas() {
	open := []bracket{{}}
	for i, t := range c.tokens {
		top := &open[len(open)-1]
		c.tokens[i].function = top.function
		switch t.text {
		case "[":
			open = append(open, bracket{function: top.function, room: math.MaxInt})
		case "(", "{":
			b, name := bracket{function: top.function}, c.text(i-1)
			if n, ok := c.Arity(name); ok {
				b = bracket{function: name, room: n - 1}
			} else if startsOperand(name) && name != "(" {
				b.room = math.MaxInt // an unknown function
			}
			open = append(open, b)
		case ")", "]", "}":
			if len(open) > 1 {
				c.joinDecimals(*top)
				open = open[:len(open)-1]
			}
		case ",":
			top.room--
			if digits(c.text(i-1)) && digits(c.text(i+1)) && !t.spaced && !c.tokens[i+1].spaced {
				top.between = append(top.between, i)
			}
		}
	}
	c.joinDecimals(open[0])
	c.removeReplaced()
}

func (c *corrector) joinDecimals(b bracket) {
	if len(b.between) != -b.room {
		return
	}
	for _, i := range b.between {
		if whole, fraction := c.text(i-1), c.text(i+1); whole != "0" && len(fraction) == 3 {
			// 1,500 may be 1.5 or 1500, so it stays as it is.
			c.replace(i, 1, ",", "numbers take a decimal point and no thousands separator")
		} else {
			c.replace(i-1, 3, whole+"."+fraction, "numbers take a decimal point, not a comma")
		}
	}
}

func digits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }

var operandPattern = regexp.MustCompile(`^[\pL\d_(#]`)

func startsOperand(s string) bool {
	return operandPattern.MatchString(s) && !slices.Contains(keywords, s)
}

// factors convert units to those of conditions.
var factors = map[string]float64{
	"m": 1, "meter": 1, "meters": 1, "metre": 1, "metres": 1, "cm": 0.01, "mm": 0.001, "km": 1000, "ft": 0.3048,
	"s": 1, "sec": 1, "second": 1, "seconds": 1, "ms": 0.001, "min": 60, "minutes": 60, "h": 3600,
	"m/s": 1, "cm/s": 0.01, "mm/s": 0.001, "km/h": 1 / 3.6, "rad/s": 1,
	"v": 1, "volts": 1, "mv": 0.001, "w": 1, "j": 1, "px": 1,
}

// units corrects numbers that are followed by a unit.
func (c *corrector) units() {
	for i, t := range c.tokens {
		value, err := strconv.ParseFloat(t.text, 64)
		if err != nil {
			continue
		}
		unit, n := strings.ToLower(c.text(i+1)), 2
		if per := c.text(i + 3); c.text(i+2) == "/" && (per == "s" || per == "h") {
			unit, n = unit+"/"+per, 4
		}
		isPercentage := unit == "%" || unit == "percent"
		next := c.text(i + n)
		isShare := isPercentage && next == "of" && startsOperand(c.text(i+n+1))
		if !isPercentage && unit != "pi" && c.wantsSeconds(i) {
			c.convertDuration(i)
			continue
		}
		if startsOperand(next) && !isShare || unit == "%" && c.isSignedRemainder(i+1) {
			continue // a remainder, or a missing operator
		}
		if isPercentage {
			c.percentage(i, value)
		} else if unit == "pi" {
			c.replace(i, 2, t.text+" * pi", "multiplication needs `*`")
		} else if text := c.convert(i, value, unit); text != "" {
			c.replace(i, n, text, "numbers take no unit")
		}
	}
}

// convert writes the number at token i without its unit. It returns "" if the
// unit is unknown.
func (c *corrector) convert(i int, value float64, unit string) string {
	factor := factors[unit]
	switch unit {
	case "deg", "degree", "degrees", "°", "º", "deg/s", "°/s":
		if !c.wantsDegrees(i) {
			return "deg(" + c.text(i) + ")"
		}
		factor = 1
	case "rad", "radian", "radians":
		factor = 1
		if c.wantsDegrees(i) {
			factor = 180 / math.Pi
		}
	}
	switch factor {
	case 0:
		return ""
	case 1:
		return c.text(i)
	}
	return strconv.FormatFloat(value*factor, 'g', 9, 64)
}

// wantsDegrees reports whether token i is an argument that takes degrees, or is
// in a comparison with a field in degrees.
func (c *corrector) wantsDegrees(i int) bool {
	ends := []string{"&&", "||", "and", "or", ";", "?", ":"}
	for _, step := range []int{-1, 1} {
		for k := i; k >= 0 && k < len(c.tokens) && !slices.Contains(ends, c.text(k)); k += step {
			if strings.Contains(c.text(k), ".") && c.InDegrees(c.text(k)) {
				return true
			}
		}
	}
	return c.InDegrees(c.tokens[i].function)
}
