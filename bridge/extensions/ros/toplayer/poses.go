package toplayer

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"callboard/internal/problem"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
)

const (
	odometryType         = "nav_msgs/Odometry"
	transformStampedType = "geometry_msgs/TransformStamped"
)

var poseTypes = []string{odometryType, "geometry_msgs/PoseStamped", "geometry_msgs/PoseWithCovarianceStamped", transformStampedType}

// PoseSetting is what a robot's settings say about its pose.
type PoseSetting struct {
	Topic     string // pose_topic, absolute or relative to the robot's namespace
	Localized bool   // pose_source is "localize", so ground truth does not replace tf, and the pose ends with the localizer
}

// isGroundTruth reports whether the topic is the true pose of stage_ros or stage_ros2.
func (t *Topic) isGroundTruth() bool {
	name := path.Base(t.Name)
	return t.Use == Readings && t.Type == odometryType && (name == "base_pose_ground_truth" || name == "ground_truth")
}

// SetPoses takes the settings of robots by name. The name "" stands for the only
// robot. Call it before Survey.
func (l *Layout) SetPoses(settings map[string]PoseSetting) {
	l.poseSettings = settings
	for _, t := range l.topics {
		if !t.Decodable() || t.Empty || !slices.Contains(poseTypes, t.Type) {
			continue
		}
		for _, setting := range settings {
			if setting.Topic == "" || !strings.HasSuffix(t.Name, path.Join("/", setting.Topic)) {
				continue
			}
			t.givesPoses = true
			l.hasTF = true
			if t.Use == Skipped {
				t.Use = Poses
				t.Reason = ""
			}
		}
	}
}

// stampedPose reads a message of one of poseTypes.
func (w wire) stampedPose(t *Topic, received int64) (s stamped, child string, err error) {
	s.received = received
	s.stamp, _ = w.header()
	if t.Type == odometryType || t.Type == transformStampedType {
		child = string(w.frame())
	}
	s.pose = w.transform()
	return s, child, w.Err()
}

// surveyPose notes a message of a topic that may give a robot's pose.
func (t *Topic) surveyPose(w wire, received int64) {
	s, child, err := w.stampedPose(t, received)
	switch {
	case err != nil || !s.pose.plausible():
	case t.poses == nil:
		t.poses = &edge{varies: true, first: s, last: s}
		t.child = cmp.Or(t.child, child)
	default:
		t.poses.advances = t.poses.advances || s.stamp != t.poses.first.stamp
		t.poses.last = s
	}
}

// addPosedRobots adds a robot for each name with a pose_topic in the bag, unless
// a robot has that name.
func (l *Layout) addPosedRobots() {
	for _, name := range sorting.Keys(l.poseSettings) {
		topic := l.poseSettings[name].Topic
		if name == "" || topic == "" || slices.ContainsFunc(l.robots, func(r *robot) bool { return robotName(r.namespace) == name }) {
			continue
		}
		for _, ns := range []string{"/" + name, "/"} {
			if t := l.topicNamed(player.ResolveTopic(ns, topic)); t != nil && within(t.Name, ns) {
				l.addRobot(ns, "/", "").name = name
				break
			}
		}
	}
}

func (l *Layout) topicNamed(name string) *Topic {
	if i := slices.IndexFunc(l.topics, func(t *Topic) bool { return t.Name == name }); i >= 0 {
		return l.topics[i]
	}
	return nil
}

func (l *Layout) poseSetting(r *robot) PoseSetting {
	if setting, found := l.poseSettings[""]; found && len(l.robots) <= 1 {
		return setting
	}
	return l.poseSettings[r.name]
}

// choosePose finds the topic that gives a robot's pose: its pose_topic, or else its ground truth.
func (l *Layout) choosePose(r *robot) error {
	setting := l.poseSetting(r)
	if setting.Topic == "" {
		i := slices.IndexFunc(r.topics, (*Topic).isGroundTruth)
		switch {
		case i < 0 || setting.Localized:
		case r.topics[i].poses != nil:
			r.pose = r.topics[i]
			r.poseSource = player.SourceSimulation
		case r.topics[i].expected:
			return fmt.Errorf("%s is missing since a reconnect; if it was removed, use `send ROBOT forget`", r.topics[i].Name)
		}
		return nil
	}
	name := player.ResolveTopic(r.namespace, setting.Topic)
	t := l.topicNamed(name)
	switch {
	case t == nil:
		return fmt.Errorf("%s.pose_topic: the bag has no topic %q%s", r.table(), name, l.suggestTopic(name))
	case !slices.Contains(poseTypes, t.Type):
		return fmt.Errorf("%s.pose_topic: %q has the type %q, expected %s", r.table(), name, t.Type, strings.Join(poseTypes, ", "))
	case t.poses == nil:
		return fmt.Errorf("%s.pose_topic: %q has no valid pose", r.table(), name)
	}
	r.pose = t
	r.poseSource = player.SourceLocalize
	return nil
}

func (l *Layout) suggestTopic(name string) string {
	var names []string
	for _, t := range l.topics {
		names = append(names, t.Name)
	}
	if nearest := problem.Nearest(name, names); nearest != "" {
		return fmt.Sprintf("; did you mean %q?", nearest)
	}
	return ""
}

// deriveFromPose adds a position device to a robot that has only a pose topic.
func (l *Layout) deriveFromPose(r *robot) {
	if _, base := r.positions(); base != nil || r.pose == nil {
		return
	}
	first := r.pose.poses.first
	t := &Topic{interf: player.InterfacePosition2D, tree: r.tree}
	t.sample = sample{seen: true, first: message{stamp: first.stamp}, received: first.received}
	r.add(t)
	r.pose.positions = append(r.pose.positions, t)
}

// placeByTopic makes a placement follow the robot's pose topic instead of tf.
func (c *Converter) placeByTopic(p *placement, r *robot) {
	if c.poses[r.pose] == nil {
		c.poses[r.pose] = c.newHistory(r.pose.poses)
	}
	c.waits = true
	p.source = r.poseSource
	p.motion = c.poses[r.pose]
	toChild := c.layout.frames.route(frame{r.tree, r.base}, r.pose.child)
	moves := func(f frame) bool { return !c.layout.frames[f].rigid() }
	if !slices.ContainsFunc(slices.Concat(toChild.up, toChild.down), moves) {
		p.below = c.chain(toChild)
	}
}

// takePose stores a message of a pose topic, and queues the positions derived from it.
func (c *Converter) takePose(t *Topic, received int64, w wire) error {
	s, _, err := w.stampedPose(t, received)
	if err != nil || !s.pose.plausible() {
		return err
	}
	c.accept(received)
	c.poses[t].add(s, c.horizon(received))
	for _, position := range t.positions {
		c.queuePosition(position, s)
	}
	return nil
}

// queuePosition queues a reading of a position device that has no topic of its own.
func (c *Converter) queuePosition(position *Topic, s stamped) {
	m := message{stamp: s.stamp, tilt: tiltOf(s.pose), subtype: iface.DataPosition2DState, payload: &iface.Position2DData{Pos: pose2D(s.pose.planar())}}
	c.enqueue(waiting{topic: position, message: m, received: s.received})
}
