package condition

import (
	"slices"
	"strings"

	"callboard/player"
	"callboard/subscribe/view"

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

// playerFields maps the names in Player's messages and client libraries to fields, by interface.
var playerFields = map[string]map[string]string{
	"position": {
		"pos": "x", "px": "x", "py": "y", "pz": "z", "pa": "yaw", "pyaw": "yaw", "proll": "roll", "ppitch": "pitch",
		"pos.px": "x", "pos.py": "y", "pos.pz": "z", "pos.pa": "yaw", "pos.pyaw": "yaw", "pos.proll": "roll", "pos.ppitch": "pitch",
		"vel": "vx", "va": "vyaw", "vel.px": "vx", "vel.py": "vy", "vel.pz": "vz", "vel.pa": "vyaw", "vel.pyaw": "vyaw",
		"vel.proll": "vroll", "vel.ppitch": "vpitch",
	},
	"laser": {
		"scan": "ranges", "ranges_count": "count", "scan_count": "count", "intensity": "intensities", "min_angle": "angle_min",
		"max_angle": "angle_max", "scan_start": "angle_min", "scan_res": "resolution", "angular_res": "resolution",
		"min_left": "left", "min_right": "right",
	},
	"sonar":      {"scan": "ranges", "ranges_count": "count", "scan_count": "count"},
	"ir":         {"ranges_count": "count"},
	"bumper":     {"bumpers_count": "count", "bumper_count": "count"},
	"fiducial":   {"fiducials": "ids", "fiducials_count": "count"},
	"blobfinder": {"blobs_count": "count"},
	"power":      {"charge": "volts"},
	"gps":        {"lat": "latitude", "lon": "longitude", "alt": "altitude", "sat_count": "num_sats"},
	"imu":        {"pose": "yaw", "pose.proll": "roll", "pose.ppitch": "pitch", "pose.pyaw": "yaw"},
}

// sonarSectors are the bearings of the fields that only a laser has.
var sonarSectors = map[string]string{"front": "-30, 30", "left": "30, 90", "right": "-90, -30"}

// fieldSuggestion ends the message about a field that an interface lacks.
func fieldSuggestion(i *Interface, name string) string {
	if field := playerFields[i.Name()][name]; field != "" {
		return suggest(field)
	}
	if bearings := sonarSectors[name]; i.Kind == view.KindSonar && bearings != "" {
		return suggest("sector(sonar, " + bearings + ")")
	}
	if (i.Kind == view.KindSonar || i.Kind == view.KindIR) && (name == "max_range" || name == "range_max") {
		return maxRangeHint(i.Name())
	}
	return didYouMean(name, attributeNames(i))
}

// playerName improves the error about a path with Player's names, such as position2d.pos.px.
func (c *checker) playerName(n *ast.MemberNode, err *Error) *Error {
	path, isPrevious := strings.CutPrefix(n.String(), "prev.")
	owner, name, _ := strings.Cut(path, ".")
	kind := owner
	if interf, ok := player.ParseInterface(owner); ok && findInterface(owner) == nil {
		kind = firstKindOf(interf)
	}
	field := playerFields[kind][name]
	if field == "" {
		return err
	}
	message, _, _ := strings.Cut(err.Message, ": ")
	better := *err
	better.Message = message + suggest(attributeKey(kind, field, isPrevious))
	return &better
}

// firstKindOf returns the name that conditions use for one of Player's interfaces, or "".
func firstKindOf(interf player.Interface) string {
	for k := range view.Kind(view.NumKinds) {
		if slices.Contains(k.Interfaces(), interf) {
			return k.String()
		}
	}
	return ""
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
