package lawtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// expression is a tree. Its form has a %s for each part.
type expression struct {
	form  string
	parts []expression
}

func node(form string, parts ...expression) expression { return expression{form, parts} }

func (e expression) String() string {
	parts := make([]any, len(e.parts))
	for i, part := range e.parts {
		parts[i] = part
	}
	return fmt.Sprintf(e.form, parts...)
}

func (e expression) mentions(words ...string) bool {
	text := e.String()
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(text, word) })
}

func (e expression) hasWindow() bool {
	return e.mentions("once", "historically", "since", "_over", "delta", "moved", "elapsed")
}

func (e expression) comparesRobots() bool {
	return e.mentions("nearest", "neighbours", "occupancy", "fleet_", "other")
}

// dual returns the same condition by De Morgan's laws, with once and historically exchanged.
func (e expression) dual() expression {
	parts := make([]expression, len(e.parts))
	negated := make([]expression, len(e.parts))
	for i, part := range e.parts {
		parts[i] = part.dual()
		negated[len(parts)-1-i] = node("!(%s)", parts[i])
	}
	exchanged := strings.NewReplacer("&&", "||", "||", "&&", "once", "historically", "historically", "once").Replace(e.form)
	if exchanged == e.form {
		return node(e.form, parts...)
	}
	return node("!("+exchanged+")", negated...)
}

// features are the parts of the language that a generator may use.
type features uint

const (
	windows   features = 1 << iota // those whose value does not depend on the number of samples
	nested                         // windows in windows
	counting                       // prev, count_over and avg_over
	unbounded                      // windows without an end
	ages
	proximate
	fleet
	formulas // branches, arithmetic and mathematical functions

	everything = windows | nested | counting | unbounded | ages | proximate | fleet
)

var numberFields = map[string][]string{
	"laser":    {"laser.min", "laser.max", "laser.front", "mean(laser.ranges)", "sort(laser.ranges)[2]"},
	"sonar":    {"sonar.min", "sonar.ranges[-1]"},
	"position": {"position.x", "position.y", "position.speed"},
	"bumper":   {"bumper.pressed"},
}

var truthFields = map[string][]string{
	"laser":    {"any(laser.ranges, # < 1.1)"},
	"sonar":    {"all(sonar.ranges, # > 1.1)"},
	"position": {"position.stall", `inside("zone")`},
	"bumper":   {"bumper.any"},
}

var (
	truthFormulas      = []string{"(%s == %s)", "(%s != %s)", "(%s ? %s : false)"}
	comparisonFormulas = []string{"(%s <= %s + 0.00037)", "(%s + 0.00037 >= %s)", "(round(%s) == round(%s))", "any([%s, %s], # > 1.10037)"}
	unaryFormulas      = []string{
		"(2 - %s)", "(-%s)", "(%s ** 2)", "abs(%s - 1)", "floor(%s)", "ceil(%s)", "float(%s)", "deg(%s)", "sqrt(%s)", "exp(%s)", "log(%s)", "sin(%s)", "cos(%s)",
	}
	binaryFormulas = []string{
		"(%s - %s)", "(%s * %s)", "(%s / %s)", "min(%s, %s)", "max(%s, %s)", "hypot(%s, %s)", "atan2(%s, %s)", "angle_diff(%s, %s)", "mean([%s, %s])",
	}
)

// generator makes random conditions.
type generator struct {
	random   *rand.Rand
	kinds    []string
	features features
	robots   int
	spans    []float64 // of windows, in s
}

func oneOf[T any](random *rand.Rand, all ...T) T { return all[random.IntN(len(all))] }

func (g generator) without(f features) generator {
	g.features &^= f
	return g
}

// inWindow returns the generator for the argument of a window.
func (g generator) inWindow() generator {
	if g.features&nested == 0 {
		return g.without(windows)
	}
	return g
}

func (g generator) inFleet() generator { return g.without(proximate | fleet) }

// choice is a way to make an expression, and the features that it needs.
type choice struct {
	needs features
	make  func() expression
}

func (g generator) choose(all ...choice) expression {
	allowed := slices.DeleteFunc(all, func(c choice) bool { return g.features&c.needs != c.needs })
	return oneOf(g.random, allowed...).make()
}

func (g generator) span() string { return fmt.Sprint(oneOf(g.random, g.spans...)) }

// bounds returns the last arguments of once, historically or since.
func (g generator) bounds() string {
	span := oneOf(g.random, g.spans...)
	switch form := g.random.IntN(6); {
	case form == 0 && g.features&unbounded != 0:
		return ""
	case form == 1:
		return fmt.Sprintf(", %g, %g", g.spans[0], g.spans[0]+span)
	}
	return fmt.Sprintf(", %g", span)
}

func (g generator) robot() string { return fmt.Sprintf(`"r%d"`, g.random.IntN(g.robots)) }

func (g generator) field(fields map[string][]string) expression {
	text := oneOf(g.random, fields[oneOf(g.random, g.kinds...)]...)
	if g.features&counting != 0 && g.random.IntN(5) == 0 && !strings.Contains(text, "(") {
		text = "prev." + text
	}
	return node(text)
}

func (g generator) comparison(depth int) expression {
	number := g.number(depth - 1)
	limit := oneOf(g.random, 0.6, 1.1, 1.6, 2.1)
	if strings.HasPrefix(number.form, "age") {
		limit /= 20
	}
	if number.hasWindow() && !number.comparesRobots() && g.random.IntN(4) == 0 { // a term that is not monotone
		number = node("abs(%s - 1.5)", number)
		limit /= 2
	}
	return node(fmt.Sprintf("(%%s %s %.5f)", oneOf(g.random, "<", ">"), limit+0.00037), number)
}

func (g generator) condition(depth int) expression {
	compare := choice{0, func() expression { return g.comparison(depth) }}
	if depth <= 0 {
		return g.choose(compare, compare, choice{0, func() expression { return g.field(truthFields) }})
	}
	part := func() expression { return g.condition(depth - 1) }
	sampled := func() expression { return g.inWindow().condition(depth - 1) }
	logic := choice{0, func() expression { return node(oneOf(g.random, "(%s && %s)", "(%s || %s)"), part(), part()) }}
	past := choice{windows, func() expression {
		return node(oneOf(g.random, "once", "historically")+"(%s"+g.bounds()+")", sampled())
	}}
	return g.choose(compare, compare, compare, logic, logic, logic, past, past, past,
		choice{0, func() expression { return node("!(%s)", part()) }},
		choice{windows, func() expression { return node("since(%s, %s"+g.bounds()+")", sampled(), sampled()) }},
		choice{formulas, func() expression { return node(oneOf(g.random, truthFormulas...), part(), part()) }},
		choice{formulas, func() expression {
			return node(oneOf(g.random, comparisonFormulas...), g.number(depth-1), g.number(depth-1))
		}},
		choice{formulas, func() expression { return node("(%s > (%s ? 0.60037 : 1.10037))", g.number(depth-1), part()) }},
		choice{fleet, func() expression { return node("other("+g.robot()+", %s)", g.inFleet().condition(depth-1)) }},
	)
}

func (g generator) number(depth int) expression {
	field := choice{0, func() expression { return g.field(numberFields) }}
	near := choice{proximate, func() expression {
		return node(oneOf(g.random, "nearest.distance", "nearest.distance", "neighbours(1.50037)", `occupancy("zone")`))
	}}
	if depth <= 0 {
		return g.choose(field, field, field, field, field, near, near,
			choice{ages, func() expression { return node("age(" + oneOf(g.random, g.kinds...) + ")") }},
			choice{windows, func() expression { return node("moved(" + g.span() + ")") }},
		)
	}
	sampled := func(functions ...string) expression {
		return node(oneOf(g.random, functions...)+"(%s, "+g.span()+")", g.inWindow().number(depth-1))
	}
	aggregate := choice{windows, func() expression { return sampled("min_over", "max_over", "delta") }}
	return g.choose(field, near, aggregate, aggregate,
		choice{0, func() expression { return node("(%s + %s)", g.number(depth-1), g.number(depth-1)) }},
		choice{windows | counting, func() expression { return sampled("avg_over") }},
		choice{windows | counting, func() expression { return node("count_over(%s, "+g.span()+")", g.inWindow().condition(depth-1)) }},
		choice{windows | unbounded, func() expression { return node("elapsed(%s)", g.inWindow().condition(depth-1)) }},
		choice{formulas, func() expression { return node(oneOf(g.random, unaryFormulas...), g.number(depth)) }},
		choice{formulas, func() expression {
			return node(oneOf(g.random, binaryFormulas...), g.number(depth-1), g.number(depth-1))
		}},
		choice{formulas, func() expression {
			return node("(%s ? %s : %s)", g.condition(depth-1), g.number(depth-1), g.number(depth-1))
		}},
		choice{fleet, func() expression { return node("fleet_count(%s)", g.inFleet().condition(depth-1)) }},
		choice{fleet, func() expression {
			return node(oneOf(g.random, "fleet_sum", "fleet_avg", "fleet_min", "fleet_max")+"(%s)", g.inFleet().number(depth-1))
		}},
	)
}

// draw returns a condition that a filter accepts.
func (g generator) draw(accepts func(expression) bool) expression {
	const maxLength = 240
	for {
		e := g.condition(1 + g.random.IntN(3))
		if len(e.String()) <= maxLength && (accepts == nil || accepts(e)) {
			return e
		}
	}
}
