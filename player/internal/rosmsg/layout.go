package rosmsg

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"callboard/player"
)

const (
	maxDevices   = 4096
	maxTopicName = 1024 // bytes
	firstPort    = 6665
)

var interfaces = map[string]player.Interface{
	"sensor_msgs/LaserScan":    player.InterfaceLaser,
	multiEchoScan:              player.InterfaceLaser,
	"nav_msgs/Odometry":        player.InterfacePosition2D,
	"sensor_msgs/Range":        player.InterfaceSonar,
	"sensor_msgs/Imu":          player.InterfaceIMU,
	"sensor_msgs/NavSatFix":    player.InterfaceGPS,
	"sensor_msgs/BatteryState": player.InterfacePower,
}

// Use says what becomes of a topic's messages.
type Use string

// The uses of a topic.
const (
	Skipped    Use = "skipped"
	Readings   Use = "readings"
	Transforms Use = "transforms"
	FloorPlan  Use = "floor_plan"
)

// Topic is a topic of a bag. NewLayout sets the fields from Use on.
type Topic struct {
	Name, Type, Encoding string
	Empty                bool // it is known to have no messages

	Use    Use
	Reason string         // why it is skipped
	Device *player.Device // of its readings, without a mount

	percentage float32 // the highest that FindScale has seen

	interf          player.Interface
	namespace, tree string
	robot           *robot
	sample          sample
}

// sample is what the start of the bag shows of a topic.
type sample struct {
	seen, advances, repeats bool
	first                   message // without payload
	received                int64   // ns, of first
}

type robot struct {
	name, world, namespace, tree string
	port                         uint32
	topics                       []*Topic
	base                         string // its frame, if the start of the bag shows it
}

// Layout assigns the topics of a bag to robots and devices. It is immutable
// after Finish.
type Layout struct {
	World string // of all robots; "" without a floor plan

	robots  []*robot
	frames  forest           // the first transform of each frame
	stamps  map[frame]sample // of those transforms
	derived map[frame]*Topic // positions that come from tf, by base frame
	hasTF   bool
	waiting int // sensor topics whose stamps have not advanced yet
}

// NewLayout decides on the use of each topic. Call Preview with the first
// messages of the bag, then Finish.
func NewLayout(topics []*Topic) *Layout {
	l := &Layout{frames: forest{}, stamps: map[frame]sample{}, derived: map[frame]*Topic{}}
	var sensors, grids []*Topic
	trees := map[string]bool{}
	for _, t := range topics {
		t.Use, t.interf = Skipped, interfaces[t.Type]
		switch last := path.Base(t.Name); {
		case t.Empty:
			t.Reason = "no messages"
		case t.Encoding != "ros1" && t.Encoding != "cdr":
			t.Reason = "unsupported encoding"
		case len(t.Name) > maxTopicName:
			t.Reason = "the name is too long"
		case t.interf != 0 && len(sensors) == maxDevices:
			t.Reason = fmt.Sprintf("more than %d devices", maxDevices)
		case t.interf != 0:
			t.Use, sensors = Readings, append(sensors, t)
		case t.Type == "tf2_msgs/TFMessage" || t.Type == "tf/tfMessage":
			if last != "tf" && last != "tf_static" {
				t.Reason = "not named tf or tf_static"
				break
			}
			t.Use, t.tree, l.hasTF = Transforms, namespace(t.Name), true
			trees[t.tree] = true
		case t.Type != "nav_msgs/OccupancyGrid":
			t.Reason = "unsupported type"
		case strings.Contains(t.Name, "local_costmap"):
			t.Reason = "a local costmap"
		default:
			t.Reason, grids = "another grid is the floor plan", append(grids, t)
		}
	}
	if len(grids) > 0 {
		t := slices.MinFunc(grids, func(a, b *Topic) int {
			return cmp.Or(before(isMap(a.Name), isMap(b.Name)), len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name))
		})
		t.Use, t.Reason, l.World = FloorPlan, "", "map"
	}
	l.assign(sensors, trees)
	return l
}

// before orders true before false.
func before(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

// is reports whether the topic has a name within its robot's namespace.
func (t *Topic) is(name string) bool { return path.Join("/", t.Name) == path.Join(t.namespace, name) }

// assign makes the robots and numbers their devices.
func (l *Layout) assign(sensors []*Topic, trees map[string]bool) {
	group(sensors)
	slices.SortStableFunc(sensors, func(a, b *Topic) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.interf, b.interf),
			before(a.is("scan") || a.is("odom"), b.is("scan") || b.is("odom")), cmp.Compare(a.Name, b.Name))
	})
	var r *robot
	for _, t := range sensors {
		if r == nil || r.namespace != t.namespace {
			r = l.addRobot(t.namespace)
			for r.tree != "/" && !trees[r.tree] {
				r.tree = path.Dir(r.tree)
			}
		}
		r.add(t)
		// With robot_localization, tf corrects the filtered odometry, not the wheels'.
		t.Device.Annotation.Base = t.interf == player.InterfacePosition2D && t.is("odometry/filtered")
	}
	l.waiting = len(sensors)
}

func (l *Layout) addRobot(ns string) *robot {
	r := &robot{name: robotName(ns), world: l.World, namespace: ns, tree: ns, port: uint32(firstPort + len(l.robots))}
	for slices.ContainsFunc(l.robots, func(o *robot) bool { return o.name == r.name }) {
		r.name += fmt.Sprint("-", len(l.robots)+1)
	}
	l.robots = append(l.robots, r)
	return r
}

func (r *robot) add(t *Topic) {
	t.robot, t.tree = r, r.tree
	t.Device = &player.Device{Addr: player.Addr{Robot: r.port, Interf: t.interf}, Robot: r.name, World: r.world, Driver: "rosbag"}
	if t.interf == player.InterfacePosition2D {
		t.Device.Geometry = &player.Geometry{} // clients of a replay ask for it; a bag has no size
	}
	if n := len(r.topics); n > 0 && r.topics[n-1].interf == t.interf {
		t.Device.Index = r.topics[n-1].Device.Index + 1
	}
	r.topics = append(r.topics, t)
}

// Preview takes an early message, so that mounts and clocks are known from the
// first reading on. It reports whether more messages could help.
func (l *Layout) Preview(t *Topic, received int64, data []byte) bool {
	w := newWire(data, t.Encoding)
	if t.Use == Transforms {
		w.transforms(t, l.frames, func(child frame, e edge, stamp int64) {
			if _, known := l.frames[child]; !known {
				l.frames[child], l.stamps[child] = e, sample{seen: true, first: message{stamp: stamp}, received: received}
			}
		})
		return true
	}
	switch m, s := w.sensor(t, false), &t.sample; {
	case w.err != nil || s.advances:
	case !s.seen || s.first.stamp == 0:
		m.frame, m.child, m.payload = slices.Clone(m.frame), slices.Clone(m.child), nil
		*s = sample{seen: true, first: m, received: received}
	case m.stamp != s.first.stamp:
		s.advances, s.repeats = true, false
		l.waiting--
	default:
		s.repeats = true
	}
	return l.hasTF || l.waiting > 0
}

// Finish ends the preview. It returns the position devices that it adds for
// robots that move in tf but have no odometry topic.
func (l *Layout) Finish() (derived []*player.Device) {
	if len(l.robots) == 0 {
		l.addRobot("/")
	}
	for _, r := range l.robots {
		if i := slices.IndexFunc(r.topics, func(t *Topic) bool { return t.interf == player.InterfacePosition2D }); i >= 0 {
			r.base = string(r.topics[i].sample.first.child)
			continue
		}
		var names []string
		for _, t := range r.topics {
			names = append(names, string(t.sample.first.frame))
		}
		prefix := strings.Trim(strings.TrimPrefix(r.namespace, r.tree), "/")
		for _, name := range append(names, path.Join(prefix, "base_link"), path.Join(prefix, "base_footprint")) {
			base := frame{r.tree, l.frames.highest(frame{r.tree, name}, isBase)}
			if e, found := l.frames[base]; found && !e.static && l.derived[base] == nil {
				t := &Topic{interf: player.InterfacePosition2D, sample: l.stamps[base]}
				r.add(t)
				r.base, l.derived[base], derived = base.name, t, append(derived, t.Device)
				break
			}
		}
	}
	// A localizer's correction applies only from the time it was published.
	maps.DeleteFunc(l.frames, func(_ frame, e edge) bool { return !e.static && (isMap(e.parent) || isWorld(e.parent)) })
	return derived
}
