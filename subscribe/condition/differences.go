package condition

import (
	"fmt"
	"strings"
)

// difference is a way in which conditions depart from expr's language definition.
type difference struct{ subject, inExpr, here string }

var differences = []difference{
	{"now, date, duration, timezone, $env", "available", "refused; use time, and numbers of seconds"},
	{"log2, merge", "available", "refused"},
	{"a?.[i:j] if a is nil", "nil", "a failure"},
	{"mean, median of an empty list", "0", "NaN if filter has emptied a list with a valid element; otherwise unknown"},
	{"min, max of an empty list", "nil", "inf and -inf if filter has emptied it; otherwise unknown"},
	{"a loop drops every range as too near", "as for an empty list", "unknown, because the sensor may be covered"},
	{"a slice wholly beyond its list", "an empty list", "unknown"},
	{"NaN in sort, min, max", "can spoil the result", "sort puts it last; min and max skip it"},
	{"keys, values, toPairs", "random order", "in the order of the keys"},
	{"toPairs, fromPairs", "never equal to a literal", "equal to the same list or map"},
	{"#index", "in map and reduce", "in every predicate"},
	{"# in the last argument of reduce, sortBy", "its own first element", "the element of the enclosing loop"},
	{"a?.b.c", "fails if a.b is nil", "nil"},
	{"x ? 1 : \"a\", x ?? \"a\"", "any two types", "both values need the same type"},
	{"a whole reading, such as laser", "a value", "only in select, and in functions that take it"},
	{"a field of custom or of a topic", "has its own type", "a number unless its use needs another type; string(x) makes it a string"},
	{"an absent field of custom", "nil", "nil before ?? and beside nil; any other comparison with it is false"},
	{"gps.num_sats or custom.x as an integer", "refused", "accepted; a failure unless it is a whole number"},
	{"long loops, large lists and strings", "limited by memory", "limited by steps; see the limits"},
}

func writeDifferences(b *strings.Builder) {
	const format = "  %-40s %-26s %s\n"
	b.WriteString("Differences from expr. A failure makes a condition blind. So does an unknown term,\nunless the other terms decide it.\n\n")
	fmt.Fprintf(b, format, "", "In expr", "In conditions")
	for _, d := range differences {
		fmt.Fprintf(b, format, d.subject, d.inExpr, d.here)
	}
}
