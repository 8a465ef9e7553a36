package toplayer

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"callboard/player"
)

const (
	maxDevices   = 4096
	maxTopicName = 1024 // bytes
	firstPort    = 6665
	driverName   = "rosbag"
)

var interfaces = map[string]player.Interface{
	"sensor_msgs/LaserScan":    player.InterfaceLaser,
	multiEchoScan:              player.InterfaceLaser,
	odometryType:               player.InterfacePosition2D,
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
	Poses      Use = "pose"
)

// Topic is a topic of a bag. NewLayout and Finish set the fields from Use on.
type Topic struct {
	Name, Type, Encoding string
	Empty                bool // it is known to have no messages

	Use    Use
	Reason string         // why it is skipped
	Device *player.Device // of its readings, without a mount

	percentage float32 // the highest that FindScale has seen

	interf          player.Interface
	namespace, tree string // of the robot that its name suggests, and of its tf topics
	robot           *robot
	sample          sample
	frames          []string // in its headers, up to maxTopicFrames
	child           string   // of its first Odometry message
	span            span
	pin             pin  // of a live sensor
	expected        bool // an earlier connection had this live sensor

	sensorFrames []sensorFrame // of a ranging topic
	isSibling    bool          // it stands for a further frame of such a topic

	givesPoses bool     // it is ground truth, or may be a robot's pose_topic
	poses      *edge    // what the survey shows of them
	positions  []*Topic // that are derived from them
}

// Decodable reports whether the topic has an encoding of ROS.
func (t *Topic) Decodable() bool { return t.Encoding == "ros1" || t.Encoding == "cdr" }

// frame returns the first frame in the topic's headers.
func (t *Topic) frame() string {
	if len(t.frames) == 0 {
		return ""
	}
	return t.frames[0]
}

// sample is what the start of the bag shows of a topic.
type sample struct {
	seen, advances, repeats bool
	first                   message // without payload
	received                int64   // ns, of first
}

type robot struct {
	name, namespace, tree string
	port                  uint32
	topics                []*Topic
	base                  string // its frame, or ""
	root                  string // the frame that its pose is in, or ""
	placed                bool   // tf identifies it; otherwise topic names do
	ambiguous             bool   // another robot has the same frames
	world                 string
	pose                  *Topic // gives its pose instead of tf, or nil
	poseSource            player.PoseSource
	awaitsPose            bool // it is live, and its pose_topic has given no pose yet
}

// Layout assigns the topics of a bag to robots and devices. It is immutable
// after Finish.
type Layout struct {
	World    string               // of the floor plan; "" without one
	Warnings []string             // about what Finish had to guess
	concerns map[string][]concern // of each of those

	topics  []*Topic
	sensors []*Topic
	grid    *Topic // the floor plan, or nil
	robots  []*robot
	frames  forest
	fixed   map[frame]bool   // the frames that odometry is measured in
	derived map[frame]*Topic // positions that come from tf, by the frame that moves
	hasTF   bool
	waiting int // sensor topics whose stamps have not advanced yet

	poseSettings map[string]PoseSetting
	unrotated    map[link]int // counts the transforms with a zero quaternion
	frameless    bool         // see FinishWithoutFrames
	timing       topicTiming
	live         *Live // nil for a bag
}

// NewLayout decides on the use of each topic. Call Survey with the messages of
// the bag, then Finish.
func NewLayout(topics []*Topic) *Layout {
	l := &Layout{topics: topics, unrotated: map[link]int{}, frames: forest{}, fixed: map[frame]bool{}, derived: map[frame]*Topic{}}
	var sensors, grids []*Topic
	trees := map[string]bool{}
	for _, t := range topics {
		t.Use, t.interf = Skipped, interfaces[t.Type]
		switch last := path.Base(t.Name); {
		case t.Empty:
			t.Reason = "no messages"
		case !t.Decodable():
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
		t.Use, t.Reason, l.World, l.grid = FloorPlan, "", "map", t
	}
	group(sensors)
	for _, t := range sensors {
		t.givesPoses = t.isGroundTruth()
		l.hasTF = l.hasTF || t.givesPoses
		for t.tree = namespace(t.Name); t.tree != "/" && !trees[t.tree]; {
			t.tree = path.Dir(t.tree)
		}
	}
	l.sensors, l.waiting = sensors, len(sensors)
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

// Finish ends the survey and makes the robots. It returns the position devices
// that it adds for robots that move in tf but have no odometry topic.
// Its error is about a pose_topic.
func (l *Layout) Finish() (derived []*player.Device, err error) {
	l.makeRobots()
	for _, r := range l.robots {
		if l.live != nil {
			l.keepIndexes(r)
		}
		if err := l.choosePose(r); err != nil && l.live == nil {
			return nil, err
		} else if err != nil {
			r.awaitsPose = true
			l.warnf("%s has no pose: %v", r.name, err)
		}
		if t := l.derive(r); t != nil {
			derived = append(derived, t.Device)
		}
		l.deriveFromPose(r)
		l.findRoot(r)
	}
	l.nameWorlds()
	l.warn()
	return derived, nil
}

// FinishWithoutFrames ends a survey of only the first messages, for a Converter
// that gives neither poses nor mounts. It reports false, and the Layout is
// unusable, unless later transforms can change no robot, device or reading time.
// That holds for one robot with odometry whose sensors all hang from its base.
func (l *Layout) FinishWithoutFrames() bool {
	l.makeRobots()
	if len(l.robots) != 1 || l.HasSharedTopics() {
		return false
	}
	r := l.robots[0]
	_, odometry := r.positions()
	if odometry == nil || !r.placed || l.choosePose(r) != nil {
		return false
	}
	base := l.frames.highest(frame{r.tree, r.base}, isBase)
	for _, t := range l.sensors {
		f := frame{t.tree, t.frame()}
		if t.interf == player.InterfacePosition2D {
			f.name = t.child
		}
		if base == "" || t.tree != r.tree || l.frames.highest(f, isBase) != base {
			return false
		}
	}
	l.frameless = true
	l.nameWorlds()
	l.warnOfOdometry(r)
	return true
}

// Converts reports whether a Converter needs the topic's messages.
func (l *Layout) Converts(t *Topic) bool {
	return t.Use == Readings || !l.frameless && (t.Use == Transforms || t.Use == Poses)
}

func (r *robot) add(t *Topic) {
	t.robot = r
	t.Device = &player.Device{Addr: player.Addr{Robot: r.port, Interf: t.interf}, Robot: r.name, Driver: driverName}
	if t.interf == player.InterfacePosition2D {
		t.Device.Geometry = &player.Geometry{} // clients of a replay ask for it; a bag has no size
		// With robot_localization, tf corrects the filtered odometry, not the wheels'.
		t.Device.Annotation.Base = t.namespace == r.namespace && t.is("odometry/filtered")
	}
	if n := len(r.topics); n > 0 && r.topics[n-1].interf == t.interf {
		t.Device.Index = r.topics[n-1].Device.Index + 1
	}
	r.topics = append(r.topics, t)
}

// positions returns the robot's position topics, and the one that is its base.
func (r *robot) positions() (all []*Topic, base *Topic) {
	for _, t := range r.topics {
		if t.interf != player.InterfacePosition2D {
			continue
		}
		if all = append(all, t); base == nil || t.Device.Annotation.Base {
			base = t
		}
	}
	return all, base
}
