package condition

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// synonyms maps everyday and ROS terms to the names that conditions use.
var synonyms = map[string]string{
	"battery": "power.percent", "batt": "power.percent", "battery_level": "power.percent", "charge": "power.percent",
	"soc": "power.percent", "percentage": "power.percent", "voltage": "power.volts",
	"heading": "position.yaw", "theta": "position.yaw", "orientation": "position.yaw",
	"velocity": "position.speed", "stalled": "position.stall", "stuck": "position.stall",
	"lidar": "laser.min", "scan": "laser.min", "obstacle": "laser.min", "range_max": "laser.max_range",
	"ultrasonic": "sonar.min", "odom": "position.x", "odometry": "position.x", "collision": "bumper.any",
	"lat": "gps.latitude", "lon": "gps.longitude", "lng": "gps.longitude", "timestamp": "time", "infinity": "inf",
}

func suggest(text string) string { return ": did you mean `" + text + "`?" }

// synonymHint suggests the schema's term for a name, in the form that fits where
// one of the known names is expected.
func synonymHint(name string, known []string) string {
	full := synonyms[strings.ToLower(name)]
	switch kind, field, _ := strings.Cut(full, "."); {
	case slices.Contains(known, kind):
		return suggest(full)
	case slices.Contains(known, field) && !slices.Equal(known, functionNames()):
		return suggest(field)
	}
	return ""
}

// unknownOwner improves the error about the first name in `battery.voltage`, so
// that the suggestion keeps the field.
func (c *checker) unknownOwner(n *ast.MemberNode, err *Error) *Error {
	id, isName := n.Node.(*ast.IdentifierNode)
	field, isField := n.Property.(*ast.StringNode)
	if !isName || !isField {
		return err
	}
	kind, _, _ := strings.Cut(synonyms[strings.ToLower(id.Value)], ".")
	name := field.Value
	if right, ok := strings.CutPrefix(synonyms[name], kind+"."); ok {
		name = right
	}
	if i := findInterface(kind); i == nil || i.attribute(name) == nil {
		return err
	}
	return c.wrong(id, "unknown name %s%s", quoted(id.Value), suggest(kind+"."+name))
}

// methodCall explains a call such as `prev.inside("dock")` or `laser.min()`.
// Conditions have no methods.
func (c *checker) methodCall(m *ast.MemberNode, name *ast.StringNode) *Error {
	owner, err := c.visit(m.Node)
	f := findFunction(name.Value)
	switch {
	case err != nil && f == nil:
		return err
	case owner.base == baseView && interfaces[owner.kind].attribute(name.Value) != nil:
		return c.wrong(name, "%s is a field, not a function: remove the parentheses", quoted(attributeKey(owner.kind.String(), name.Value, owner.prev)))
	case f == nil:
		return c.wrong(name, "%s is not a function%s", quoted(name.Value), didYouMean(name.Value, functionNames()))
	case owner.base != basePrev && !owner.prev:
		return c.wrong(name, "%s is not a method: write `%s(%s)`", quoted(f.Name), f.Name, f.Args)
	}
	advice := "put `prev` in the arguments, as in `sector(prev.laser, -30, 30)`"
	switch f.Name {
	case "inside":
		advice = "to detect entering or leaving a zone, use `inside(…)` with the trigger `rising` or `change`"
	case "distance":
		advice = "write `hypot(prev.position.x - x, prev.position.y - y)`"
	}
	return c.wrong(name, "`prev` holds readings, not functions: %s", advice)
}
