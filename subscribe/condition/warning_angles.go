package condition

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// heading is an angle that jumps by a full turn somewhere on the circle. The zero value is none.
type heading struct {
	text     string  // its expression, in radians
	scale    float64 // the factor that has been applied to it, such as 180 / pi
	endsAtPi bool
}

// headingFields are the names of such angles.
var headingFields = []string{"yaw", "yaws", "goal_yaw", "waypoint_yaw", "course", "bearing", "bearings", "direction"}

// fullTurnFields often run from 0 to 2π.
var fullTurnFields = []string{"gps.course", "laser.bearing", "sonar.bearing"}

// headingOf returns the heading that a checked node gives, or of which it is a list.
func (c *checker) headingOf(n node) heading {
	inner := c.innerHeading(c.unwrap(n))
	if inner.scale == 1 {
		inner.text = textOf(n)
	}
	return inner
}

func (c *checker) innerHeading(n node) heading {
	switch n := n.(type) {
	case *ast.PointerNode:
		if list := c.bound[n]; list != nil {
			return c.headingOf(*list)
		}
	case *ast.MemberNode:
		a, _ := c.newBuilder().attribute(n)
		if a == nil {
			return c.headingOf(n.Node)
		}
		if a.Unit == "rad" && slices.Contains(headingFields, a.Name) {
			name := attributeKey(c.types[n.Node].kind.String(), a.Name, false)
			return heading{scale: 1, endsAtPi: !slices.Contains(fullTurnFields, name)}
		}
	case *ast.BinaryNode:
		return c.convertedHeading(n)
	case *ast.CallNode:
		switch functionName(n) {
		case "atan2":
			return heading{scale: 1, endsAtPi: true}
		case "min_over", "max_over":
			return c.headingOf(n.Arguments[0])
		case "other", "fleet_min", "fleet_max":
			return replacedArgument(n.Arguments).heading
		}
	}
	return heading{}
}

// convertedHeading returns a heading that has a constant factor or offset.
func (c *checker) convertedHeading(n *ast.BinaryNode) heading {
	operand := n.Left
	number := c.constantOrNaN(n.Right)
	if math.IsNaN(number) && n.Operator != "/" {
		operand = n.Right
		number = c.constantOrNaN(n.Left)
	}
	if !(number > 0) {
		return heading{}
	}
	h := c.headingOf(operand)
	switch n.Operator {
	case "*":
		h.scale *= number
	case "/":
		h.scale /= number
	case "+", "-":
		h.endsAtPi = false
	default:
		return heading{}
	}
	return h
}

// noteWrapped marks the differences whose jump does no harm, because a function around them
// ignores full turns, or because the expression corrects it with 2 * pi.
func (l *linter) noteWrapped(root node) {
	mark := func(term node) { l.visitTerm(term, func(n node) { l.wrapped[n] = true }) }
	l.visitTerm(root, func(n node) {
		operation, isBinary := n.(*ast.BinaryNode)
		switch name := functionName(n); {
		case l.wrapped[n]:
		case name == "angle_diff", name == "sin", name == "cos":
			mark(n)
		case !isBinary:
		case operation.Operator == "==", operation.Operator == "!=":
			if l.constantOrNaN(operation.Right) == 0 {
				mark(n)
			}
		case operation.Operator == "+", operation.Operator == "-", operation.Operator == "*":
			if l.isFullTurn(operation.Left) || l.isFullTurn(operation.Right) {
				mark(root)
			}
		}
	})
}

func (l *linter) isFullTurn(n node) bool { return math.Abs(l.constantOrNaN(n)-2*math.Pi) < 0.01 }

func (l *linter) warnOfJump(n node, h heading, operation, form string) {
	l.warn(n, "`%s` jumps by a full turn where it wraps around, so %s is wrong there: write `%s`", h.text, operation, form)
}

// headingCall checks a function that subtracts or averages headings.
func (l *linter) headingCall(n node) {
	_, arguments := calledFunction(n)
	name := functionName(n)
	var h heading
	switch name {
	case "delta", "avg_over", "mean", "median":
		h = l.headingOf(arguments[0])
	case "fleet_avg":
		h = replacedArgument(arguments).heading
	}
	if h.text == "" {
		return
	}
	further := ""
	if len(arguments) > 1 {
		further = ", " + textOf(arguments[1])
	}
	switch {
	case name == "delta" && !l.wrapped[n]:
		l.warnOfJump(n, h, "`delta`", fmt.Sprintf("angle_diff(delta(%s%s), 0)", h.text, further)+h.factor())
	case name == "avg_over" || name == "fleet_avg":
		l.warnOfJump(n, h, quoted(name), fmt.Sprintf("atan2(%[1]s(sin(%[2]s)%[3]s), %[1]s(cos(%[2]s)%[3]s))", name, h.text, further)+h.factor())
	case len(arguments) == 1:
		l.warnOfJump(n, h, quoted(name), fmt.Sprintf("atan2(sum(%[1]s, sin(#)), sum(%[1]s, cos(#)))", h.text))
	}
}

// factor returns the text that converts radians to the heading's unit.
func (h heading) factor() string {
	if h.scale == 1 {
		return ""
	}
	return fmt.Sprintf(" * %.6g", h.scale)
}

// headingPair checks two headings that are subtracted or ordered.
func (l *linter) headingPair(n *ast.BinaryNode) {
	if l.wrapped[n] || n.Operator != "-" && opposites[n.Operator] == "" {
		return
	}
	a := l.headingOf(n.Left)
	b := l.headingOf(n.Right)
	if a.text == "" || b.text == "" {
		return
	}
	difference := fmt.Sprintf("angle_diff(%s, %s)", a.text, b.text)
	mean := l.meanFor(n.Left)
	if mean == "" {
		mean = l.meanFor(n.Right)
	}
	switch {
	case mean != "":
		l.warn(n, "the smallest and largest heading are a full turn apart where it wraps around: "+
			"use `%s`, which is 1 if the headings agree and falls as they spread", mean)
	case n.Operator == "-":
		l.warnOfJump(n, a, "the difference", difference+a.factor())
	default:
		l.warnOfJump(n, a, "the comparison", difference+" "+n.Operator+" 0")
	}
}

// meanFor returns the length of the mean direction of the headings whose extreme a node gives, or "".
func (l *linter) meanFor(n node) string {
	n = l.unwrap(n)
	name := functionName(n)
	average := strings.NewReplacer("min", "avg", "max", "avg").Replace(name)
	if average == name {
		return ""
	}
	_, arguments := calledFunction(n)
	further := ""
	if len(arguments) > 1 {
		further = ", " + textOf(arguments[1])
	}
	return fmt.Sprintf("hypot(%[1]s(sin(%[2]s)%[3]s), %[1]s(cos(%[2]s)%[3]s))", average, l.innerHeading(n).text, further)
}

// headingBound checks `x operator y` for a constant that a heading cannot reach.
func (l *linter) headingBound(x node, operator string, y node) {
	bound := l.known[y]
	isReported := l.known[x].limit > 0 && looksLikeDegrees(bound, l.known[x].limit)
	if !bound.fixed || isReported {
		return
	}
	if _, arguments := calledFunction(l.unwrap(x)); functionName(l.unwrap(x)) == "abs" {
		x = arguments[0]
		l.headingTolerance(l.unwrap(x), bound.value)
	}
	h := l.headingOf(x)
	if functionName(l.unwrap(x)) == "angle_diff" {
		h = heading{text: textOf(x), scale: 1, endsAtPi: true}
	}
	if !h.endsAtPi {
		return
	}
	angle := bound.value / h.scale
	size := math.Abs(angle)
	if angle < 0 {
		operator = flipped[operator]
	}
	isBeyond := size > math.Pi+1e-9 || size >= math.Pi && operator == ">"
	isEndOfCircle := size < math.Pi*1.02 || size > 2*math.Pi*0.99 // as in yaw < 3.2
	if !isBeyond || isEndOfCircle && (operator == "<" || operator == "<=") {
		return
	}
	l.warn(y, "`%s` normally runs from -pi to pi, so it never passes %.4g°: to test for that direction, write `abs(angle_diff(%[1]s, deg(%.4[2]g))) < deg(10)`",
		h.text, angle/radians(1))
}

// headingTolerance checks abs(heading - target), compared with a tolerance that reaches across ±π.
func (l *linter) headingTolerance(n node, tolerance float64) {
	difference, ok := n.(*ast.BinaryNode)
	if !ok || difference.Operator != "-" || l.wrapped[n] {
		return
	}
	h := l.headingOf(difference.Left)
	target := l.known[difference.Right]
	if h.text == "" {
		h = l.headingOf(difference.Right)
		target = l.known[difference.Left]
	}
	reachesAcross := target.fixed && math.Abs(target.value)+tolerance > math.Pi+1e-9
	if h.endsAtPi && h.scale == 1 && reachesAcross && !looksLikeDegrees(target, 2*math.Pi) {
		l.warnOfJump(n, h, "the difference", fmt.Sprintf("angle_diff(%s, %s)", textOf(difference.Left), textOf(difference.Right)))
	}
}

// narrowSector checks for two bearings that are small and not both whole, as radians are.
func (l *linter) narrowSector(n *ast.CallNode) {
	if functionName(n) != "sector" {
		return
	}
	from := l.known[n.Arguments[1]]
	to := l.known[n.Arguments[2]]
	if !from.bare() || !to.bare() || looksLikeRadians(from) || looksLikeRadians(to) {
		return
	}
	areSmall := !looksLikeDegrees(from, 2*math.Pi) && !looksLikeDegrees(to, 2*math.Pi)
	areWhole := from.value == math.Trunc(from.value) && to.value == math.Trunc(to.value)
	fitsOneTurn := math.Abs(to.value-from.value) <= 2*math.Pi*1.02
	if areSmall && !areWhole && fitsOneTurn {
		l.warn(n.Arguments[1], "`sector` takes degrees, so these bearings are only %.3g° apart: if they are radians, write `sector(%s, %.0f, %.0f)`",
			math.Abs(to.value-from.value), n.Arguments[0], from.value/radians(1), to.value/radians(1))
	}
}
