package config

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
)

const (
	maxOpenTimeout = 3600 // s
	maxCoordinate  = 1e9  // m; keeps sums of coordinates finite
)

// robot reads the keys of a Robot.
func (t *table) robot() Robot {
	r := t.placement()
	r.Driving = t.driving()
	t.boolean("published", &r.Published)
	return r
}

// placement reads the keys that cannot be shared by several robots.
func (t *table) placement() (r Robot) {
	t.numbers("origin", &r.Origin)
	t.text("base", &r.Base)
	t.text("pose_source", &r.PoseSource)
	t.text("pose_topic", &r.PoseTopic)
	t.text("zeroed_odometry", &r.ZeroedOdometry)
	t.text("model", &r.Model)
	t.sub("device", func(t *table) { r.Devices = byName(t, (*table).device) })
	t.sub("topic", func(t *table) { r.Topics = byName(t, (*table).timing) })
	return r
}

func (t *table) device() (d Device) {
	var minimum float64
	if t.number("min_range", &minimum); t.keys["min_range"] != nil {
		d.MinRange = &minimum
	}
	t.numbers("mount", &d.Mount)
	t.text("invalid", &d.Invalid)
	d.Timing = t.timing()
	return d
}

// byName reads a table of tables whose names the user chooses.
func byName[T any](t *table, read func(*table) T) map[string]T {
	all := map[string]T{}
	for _, name := range sorting.Keys(t.keys) {
		t.sub(name, func(t *table) { all[name] = read(t) })
	}
	return all
}

// singleRobot reads the robot keys of a [[player]], after its other keys.
func (t *table) singleRobot(p *Player) {
	first := len(t.known)
	r := t.placement()
	for _, key := range t.known[first:] {
		switch {
		case t.keys[key] == nil:
		case p.CFG != "" || p.Robots != nil:
			t.r.problem(join(t.path, key), "applies to one robot, and this server can have several; expected it in a [robot.NAME] table")
		default:
			p.Settings = map[string]Robot{cmp.Or(p.Robot, DefaultRobot(p.Address)): r}
		}
	}
}

// numbers reads an array of numbers; an empty one is not nil.
func (t *table) numbers(key string, into *[]float64) {
	v, path, ok := t.get(key)
	if !ok {
		return
	}
	list, ok := asList(v)
	if !ok {
		t.wrong(path, v, "an array of numbers, such as [3, 4, 1.57]")
		return
	}
	*into = make([]float64, len(list))
	for i, e := range list {
		if (*into)[i], ok = asFloat(e); !ok {
			t.wrong(element(path, i), e, "a number")
		}
	}
}

func (k *checks) robotTables() {
	for _, name := range sorting.Keys(k.c.Robots) {
		k.say(join("robot", name), nameProblem(name))
		k.robot(join("robot", name), name, k.c.Robots[name])
	}
}

func (k *checks) playerSettings(key string, p Player) {
	k.driving(key, p.Driving)
	if t := p.OpenTimeout; !(t >= 0 && t <= maxOpenTimeout) {
		k.say(key+".open_timeout", fmt.Sprintf("is %v; expected a positive time of at most %d s", t, maxOpenTimeout))
	}
	for _, name := range sorting.Keys(p.Settings) {
		k.robot(key, name, p.Settings[name])
	}
}

func (k *checks) robot(key, name string, r Robot) {
	k.driving(key, r.Driving)
	k.pose(key+".origin", r.Origin, "[x, y, yaw]", 3)
	if a, indexed, _ := parseDevice(r.Base); r.Base != "" && !(indexed && isPosition(a.Interf)) {
		k.say(key+".base", fmt.Sprintf("%q is not a position device; expected one such as \"position2d:1\"", problem.Short(r.Base)))
	}
	switch source, known := player.ParsePoseSource(r.PoseSource); {
	case r.PoseSource != "" && !known:
		k.say(key+".pose_source", fmt.Sprintf("%q is unknown; expected origin, simulation, localize, world or odometry", problem.Short(r.PoseSource)))
	case source == player.SourceOrigin && r.Origin == nil && k.c.Robot(name).Origin == nil:
		k.say(key+".pose_source", `is "origin", but the robot has none; expected origin = [x, y, yaw]`)
	}
	if !slices.Contains([]string{"", "origin", "continue"}, r.ZeroedOdometry) {
		k.say(key+".zeroed_odometry", fmt.Sprintf("%q is unknown; expected origin or continue", problem.Short(r.ZeroedOdometry)))
	}
	for _, device := range sorting.Keys(r.Devices) {
		k.device(join(key+".device", device), device, r.Devices[device])
	}
	k.topicTimings(key+".topic", r.Topics)
	if r.Published && len(r.Topics) > 0 {
		k.warn(key+".topic", "has no effect, because a published robot has no ROS topics; expected a setting such as device.custom.events")
	}
}

func (k *checks) device(key, name string, d Device) {
	if _, _, ok := parseDevice(name); !ok {
		k.say(key, cmp.Or(deviceProblem(name), fmt.Sprintf("%q is not a device; expected one such as \"ranger:0\", or an interface such as ranger", problem.Short(name))))
	}
	if m := d.MinRange; m != nil && !(*m >= 0 && *m <= maxCoordinate) {
		k.say(key+".min_range", fmt.Sprintf("is %v; expected a distance of 0 m or more", *m))
	}
	if d.Invalid != "" && d.Invalid != "free" && d.Invalid != "unseen" {
		k.say(key+".invalid", fmt.Sprintf(`is %q; expected "free" or "unseen"`, problem.Short(d.Invalid)))
	}
	k.timing(key, d.Timing)
	k.pose(key+".mount", d.Mount, "[x, y, yaw] or [x, y, z, roll, pitch, yaw]", 3, 6)
}

// parseDevice parses "ranger" or "ranger:0", spelled as player.Addr prints it.
func parseDevice(text string) (a player.Addr, indexed, ok bool) {
	name, index, _ := strings.Cut(text, ":")
	interf, known := player.ParseInterface(name)
	n, _ := strconv.ParseUint(index, 10, 16) // a bad index fails the comparison
	a = player.Addr{Interf: interf, Index: uint16(n)}
	indexed = known && text == a.String()
	return a, indexed, indexed || known && text == interf.String()
}

// pose checks coordinates that are followed by angles.
func (k *checks) pose(key string, pose []float64, form string, lengths ...int) {
	if pose != nil && !slices.Contains(lengths, len(pose)) {
		k.say(key, fmt.Sprintf("has length %d; expected %s in m and rad", len(pose), form))
		return
	}
	const fullTurn = 6.3 // rad, rounded up
	firstAngle := (len(pose) + 1) / 2
	for i, v := range pose {
		switch {
		case !(math.Abs(v) <= maxCoordinate):
			k.say(element(key, i), fmt.Sprintf("is %v; expected a number from %g to %g", v, -maxCoordinate, maxCoordinate))
		case i >= firstAngle && math.Abs(v) > fullTurn:
			k.say(element(key, i), fmt.Sprintf("is %v, more than a full turn; expected radians (%v degrees are %.4f)", v, v, v*math.Pi/180))
		}
	}
}

// unusedRobots warns about [robot.NAME] tables that match no robot. The robots
// of a fleet, and of a file without Player servers, are not known in advance.
func (c *Config) unusedRobots() problem.List {
	if len(c.Robots) == 0 || len(c.Players) == 0 || c.FindsRobots() {
		return nil
	}
	var names []string
	for _, p := range c.Players {
		names = append(names, p.Names()...)
	}
	k := &checks{c: c}
	for _, name := range sorting.Keys(c.Robots) {
		if !slices.Contains(names, name) && !c.Robots[name].Published && len(k.problems) < maxProblems {
			k.warn(join("robot", name), "matches no robot of a Player server; expected a name such as "+cmp.Or(problem.Nearest(name, names), names[0])+", or published = true")
		}
	}
	return k.problems
}
