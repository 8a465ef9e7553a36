package toplayer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
)

// Live converts the messages of a running robot. Its survey never ends, and no reading waits for
// later transforms. Arrange makes a new Layout from what the survey has shown so far.
type Live struct {
	poses     map[string]PoseSetting
	topics    []*LiveTopic
	listed    int     // how many of them Add has added
	survey    *Layout // only its tf tree is used
	histories map[*edge]*history
	outdated  bool

	layout    *Layout // nil before Arrange
	converter *Converter
}

// LiveTopic is a topic of a Live.
type LiveTopic struct {
	surveyed Topic
	arranged *Topic // in the current Layout, or nil
	index    uint16 // of its topic devices
	isListed bool   // Add has added it; otherwise only Expect has

	expected *KnownSensor // what an earlier connection has shown of it, or nil
	pin      pin
	stamped  bool // see KnownSensor

	// StampUsers are the namespaces of the robots whose topic devices have used its stamps. Their later
	// devices do so too, because a stamp that has frozen or fallen far behind looks like one of another clock.
	StampUsers []string
}

// LiveRobot is a robot of the current Layout.
type LiveRobot struct {
	Name, Namespace string
	Port            uint32           // in the addresses of its devices
	Devices         []*player.Device // without those of topics, and without missing sensors
	Topics          []Mapping
	Identity        Identity
	AwaitsStatic    bool // one of its static transforms is from an earlier connection
}

// IsAway reports whether all of the robot's sensors are missing.
func (r *LiveRobot) IsAway() bool { return len(r.Devices) == 0 && len(r.Identity.Sensors) > 0 }

// Mapping says what becomes of one topic of a robot.
type Mapping struct {
	Topic  *LiveTopic
	Use    Use
	Reason string         // why it is skipped
	Sensor *player.Device // of its readings, or nil
	Frame  string         // of Sensor, if the topic has a Mapping for each of several
	Device *player.Device // of InterfaceTopic, without Definition or Problem
}

// NewLive returns a Live without topics. The settings are those of Layout.SetPoses.
func NewLive(poses map[string]PoseSetting) *Live {
	own := map[string]PoseSetting{}
	maps.Copy(own, poses)
	return &Live{poses: own, survey: NewLayout(nil), histories: map[*edge]*history{}, outdated: true}
}

// Add adds a topic. Until it has a message or SetPublished is called, it makes no device.
func (l *Live) Add(name, messageType, encoding string) *LiveTopic {
	t := l.find(KnownTopic{name, messageType})
	if t == nil {
		t = l.newTopic(name, messageType, encoding)
	} else {
		l.resetSurvey(t, name, messageType, encoding)
	}
	t.isListed = true
	t.index = uint16(l.listed)
	l.listed++
	return t
}

func (l *Live) newTopic(name, messageType, encoding string) *LiveTopic {
	t := &LiveTopic{}
	l.resetSurvey(t, name, messageType, encoding)
	l.topics = append(l.topics, t)
	return t
}

func (l *Live) resetSurvey(t *LiveTopic, name, messageType, encoding string) {
	t.surveyed = Topic{Name: name, Type: messageType, Encoding: encoding, sensorFrames: t.surveyed.sensorFrames}
	t.arranged = nil
	NewLayout([]*Topic{&t.surveyed}).SetPoses(l.poses)
	t.surveyed.Empty = t.surveyed.Use == Readings
	l.outdated = true
}

// SetPose adds the setting of a robot, whose topic the settings of NewLive must name too.
func (l *Live) SetPose(robot string, setting PoseSetting) {
	l.outdated = l.outdated || l.poses[robot] != setting
	l.poses[robot] = setting
}

// SetPublished notes that a topic has a publisher, so that a sensor counts even while it is silent.
func (l *Live) SetPublished(t *LiveTopic) {
	l.outdated = l.outdated || t.surveyed.Empty
	t.surveyed.Empty = false
}

// IsNeeded reports whether robots, devices or poses depend on the topic's messages.
func (t *LiveTopic) IsNeeded() bool {
	return t.surveyed.Use == Readings || t.surveyed.Use == Transforms || t.surveyed.Use == Poses
}

// IsSensor reports whether the topic's messages are readings.
func (t *LiveTopic) IsSensor() bool { return t.surveyed.Use == Readings }

// IsAwaited reports whether the topic may have a sensor that has sent nothing yet.
func (t *LiveTopic) IsAwaited() bool {
	return t.IsSensor() && (!t.surveyed.span.known || t.surveyed.isInFirstRound())
}

// IsStatic reports whether the topic has static transforms.
func (t *LiveTopic) IsStatic() bool {
	return t.surveyed.Use == Transforms && strings.HasSuffix(t.surveyed.Name, "_static")
}

// Outdated reports whether Arrange could give other robots, devices or mounts.
func (l *Live) Outdated() bool { return l.outdated }

// Convert takes a message, received at a time in ns, and appends its readings.
// Those of a topic or frame that is newer than the Layout are left out.
func (l *Live) Convert(out []Reading, t *LiveTopic, received int64, data []byte) ([]Reading, error) {
	switch {
	case t.surveyed.Use == Transforms:
		l.surveyTransforms(t, received, data)
	case t.IsNeeded():
		l.surveySensor(t, received, data)
	}
	if t.arranged == nil {
		return out, nil
	}
	t.arranged.percentage = t.surveyed.percentage
	out, err := l.converter.Convert(out, t.arranged, received, data)
	if f := l.converter.followed[t.arranged]; f != nil {
		t.noteStampUsers(f.devices)
	}
	return out, err
}

func (t *LiveTopic) noteStampUsers(devices []*topicDevice) {
	for _, d := range devices {
		user := d.device.Annotation.Topic.Namespace
		if d.clock.judged && !d.clock.unusable && !slices.Contains(t.StampUsers, user) {
			t.StampUsers = append(t.StampUsers, user)
		}
	}
}

func (l *Live) surveyTransforms(t *LiveTopic, received int64, data []byte) {
	frames := l.survey.frames
	w := newWire(data, t.surveyed.Encoding)
	tree := Topic{tree: t.surveyed.tree}
	w.transforms(&tree, received, l.survey.unrotated, func(child frame, parent string, s stamped) {
		var before edge
		if e := frames[child]; e != nil {
			before = *e
		}
		if before.inherited {
			delete(l.histories, frames[child])
			delete(frames, child)
		}
		frames.note(child, parent, t.IsStatic(), s)
		e := frames[child]
		if e == nil {
			return
		}
		if before.inherited && before.parent == parent && !e.static {
			e.varies = before.varies
		}
		isRemounted := e.static && e.last.pose != before.last.pose
		hasNewShape := e.parent != before.parent || e.varies != before.varies || (e.rival == "") != (before.rival == "")
		l.outdated = l.outdated || before.inherited || isRemounted || hasNewShape
	})
}

// traits are the results of a topic's survey that a Layout depends on.
type traits struct {
	frames                             int
	child                              string
	known, repeats, advances, hasPoses bool
}

func (t *Topic) traits() traits {
	return traits{len(t.frames) + len(t.sensorFrames), t.child, t.span.known, t.sample.repeats, t.sample.advances, t.poses != nil}
}

func (l *Live) surveySensor(t *LiveTopic, received int64, data []byte) {
	s := &t.surveyed
	before := s.traits()
	l.survey.Survey(s, received, data, true)
	if s.NeedsScale() {
		s.FindScale(data)
	}
	if s.traits() != before {
		s.Empty = false
		l.outdated = true
	}
}

// Arrange replaces the Layout. Clocks and transforms continue, but Follow must be called again.
func (l *Live) Arrange() []LiveRobot {
	byName := slices.Clone(l.topics)
	sorting.SortStableFunc(byName, func(a, b *LiveTopic) int { return cmp.Compare(a.surveyed.Name, b.surveyed.Name) })
	var topics []*Topic
	for _, t := range byName {
		t.arranged = t.forLayout()
		topics = append(topics, t.arranged)
	}
	layout := NewLayout(topics)
	layout.live = l
	layout.frames = l.survey.frames
	layout.unrotated = l.survey.unrotated
	if layout.grid != nil {
		layout.grid.Use = Skipped
		layout.grid.Reason = "a live map is not drawn; use --world"
	}
	layout.SetPoses(l.poses)
	_, _ = layout.Finish() // a live Layout has warnings instead
	converter := layout.NewConverter(func(*player.Device, uint8) bool { return true })
	if l.converter != nil {
		converter.resume(l.converter)
	}
	for _, t := range byName {
		for _, sensor := range t.arranged.withSiblings() {
			if d := converter.devices[sensor]; d != nil && t.trustsStamps(sensor) {
				d.clock.judged = true
			}
		}
	}
	l.layout = layout
	l.converter = converter
	l.outdated = false
	return l.robots(byName)
}

// forLayout returns what the survey shows of the topic, or else what an earlier connection did.
func (t *LiveTopic) forLayout() *Topic {
	s := &t.surveyed
	next := &Topic{
		Name: s.Name, Type: s.Type, Encoding: s.Encoding, Empty: s.Empty,
		sample: s.sample, frames: slices.Clone(s.frames), child: s.child, span: s.span, poses: s.poses, pin: t.pin,
		sensorFrames: slices.Clone(s.sensorFrames),
	}
	next.sample.repeats = s.sample.repeats && !t.stamped // receive times would make a frozen sensor look current
	if t.expected != nil && !s.span.known {
		next.Empty = false
		next.expected = true
		next.frames = t.expected.Frames
		next.child = t.expected.Child
	}
	return next
}

func (l *Live) robots(topics []*LiveTopic) []LiveRobot {
	missing := map[*Topic]bool{}
	for _, t := range topics {
		for _, sensor := range t.arranged.withSiblings() {
			missing[sensor] = t.isMissing()
		}
	}
	for f, t := range l.layout.derived {
		missing[t] = l.layout.frames[f].inherited
	}
	all := make([]LiveRobot, len(l.layout.robots))
	for i, r := range l.layout.robots {
		all[i] = LiveRobot{Name: r.name, Namespace: r.namespace, Port: r.port, Identity: l.identify(r, topics)}
		all[i].AwaitsStatic = slices.ContainsFunc(all[i].Identity.Edges, func(e KnownEdge) bool {
			return e.Static && l.layout.frames[frame{e.Tree, e.Child}].inherited
		})
		for _, t := range r.topics {
			if !missing[t] {
				all[i].Devices = append(all[i].Devices, l.converter.devices[t].current)
			}
		}
	}
	for _, t := range topics {
		if !t.isListed {
			continue
		}
		for _, d := range l.layout.TopicDevices(t.arranged, t.index) {
			r := &all[d.Addr.Robot-firstPort]
			if shared := t.frameMappings(d); shared != nil {
				r.Topics = append(r.Topics, shared...)
				continue
			}
			m := Mapping{Topic: t, Use: t.arranged.Use, Reason: t.arranged.Reason, Sensor: t.arranged.Device, Device: d}
			if m.Sensor != nil && m.Sensor.Addr.Robot != d.Addr.Robot {
				m = Mapping{Topic: t, Use: Skipped, Reason: "a sensor of " + m.Sensor.Robot, Device: d}
			}
			if m.Sensor != nil && t.isMissing() {
				m = Mapping{Topic: t, Use: Skipped, Reason: m.Sensor.Addr.String() + " is missing since a reconnect", Device: d}
			}
			r.Topics = append(r.Topics, m)
		}
	}
	return all
}

// ForeignTopic returns the mapping that gives a robot the topic of another. It reports false if
// the robot has the topic itself.
func (l *Live) ForeignTopic(robot *LiveRobot, t *LiveTopic) (Mapping, bool) {
	if !t.isListed || t.arranged == nil {
		return Mapping{}, false
	}
	for _, d := range l.layout.ForeignTopicDevices(t.arranged, t.index) {
		if d.Addr.Robot == robot.Port {
			return Mapping{Topic: t, Use: Skipped, Reason: "a topic of another robot", Device: d}, true
		}
	}
	return Mapping{}, false
}

// Follow makes Convert pass on a topic's messages as readings of some of its devices, or of none.
func (l *Live) Follow(t *LiveTopic, messageType *rosdef.Type, devices []*player.Device) {
	if len(devices) == 0 {
		delete(l.converter.followed, t.arranged)
		return
	}
	l.converter.Follow(t.arranged, messageType, devices)
	for _, d := range l.converter.followed[t.arranged].devices {
		if slices.Contains(t.StampUsers, d.device.Annotation.Topic.Namespace) {
			d.clock.judged = true
			d.clock.unusable = false
		}
	}
}

// Repeat appends the reading of one followed device for an earlier message.
func (l *Live) Repeat(out []Reading, t *LiveTopic, to *player.Device, received int64, data []byte) []Reading {
	c := l.converter
	f := c.followed[t.arranged]
	if f == nil || c.queueTopic(f, received, data) != nil {
		return out
	}
	return slices.DeleteFunc(c.Flush(out), func(r Reading) bool { return r.Device != to })
}

// Warnings describes what the current Layout had to guess or leave out.
func (l *Live) Warnings() []string {
	var all []string
	for _, text := range l.layout.Warnings {
		all = append(all, liveWording.Replace(text))
	}
	for _, t := range l.topics {
		if text := t.surveyed.ScaleWarning(); text != "" {
			all = append(all, text)
		}
	}
	return all
}

var liveWording = strings.NewReplacer("the bag", "the bridge", "record /tf", "publish /tf", "record a transform", "publish a transform")

// history returns the transforms of an edge, which outlast the Layout.
func (l *Live) history(e *edge) *history {
	if l.histories[e] == nil {
		l.histories[e] = &history{edge: e}
	}
	l.histories[e].add(e.last, e.last.received-tfWindow)
	return l.histories[e]
}

// resume takes over the clocks and poses of the Converter of an earlier Layout.
func (c *Converter) resume(earlier *Converter) {
	identify := func(t *Topic) string {
		return fmt.Sprint(t.label(), " ", t.Type, " ", t.robot.name, " ", t.sample.repeats)
	}
	devices := map[string]*device{}
	for t, d := range earlier.devices {
		devices[identify(t)] = d
	}
	for t, d := range c.devices {
		old := devices[identify(t)]
		if old == nil {
			continue
		}
		if old.clock.robot.known {
			*d.clock.robot = *old.clock.robot
		}
		old.clock.robot = d.clock.robot
		d.clock = old.clock
		d.previous = old.previous
		d.time = old.time
		d.hasVelocity = old.hasVelocity
		if p := d.placement; p != nil && p.motion == old.placement.motion && p.source == old.placement.source && t.child != "" {
			p.drift = old.placement.drift
			p.unlocated = old.placement.unlocated
			p.anchored = old.placement.anchored
			p.uncovered = old.placement.uncovered
		}
	}
}

// describeLiveMount marks a scanner or sonar whose mount tf does not give. A sonar's mount is in
// its annotation, because a client asks for the geometry only once.
func (d *device) describeLiveMount(next *player.Device, mount chain) {
	a := &next.Annotation
	a.Unreported &^= player.UnreportedMount
	a.HasMount = mount.found && !mount.has(func(h *history) bool { return h.inherited && !h.rigid() })
	a.Mount = player.Pose{}
	if a.HasMount {
		a.Mount = d.mount.pose()
	} else {
		a.Unreported |= player.UnreportedMount
	}
	if next.Interf == player.InterfaceSonar {
		next.Geometry = centredSonar
	}
}

var centredSonar = &player.Geometry{Elements: []player.Pose{{}}}

// maxUncovered limits the readings that a placement keeps until tf catches up.
const maxUncovered = 64

// placed is a reading of a position.
type placed struct {
	reading player.Transform
	at      moment
}

// catchUp measures the drift at the earlier readings that tf covers by now, and keeps
// this one for later. A live reading often arrives before its transform.
func (p *placement) catchUp(reading player.Transform, m moment) {
	for len(p.uncovered) > 0 {
		oldest := p.uncovered[0]
		if _, cover := p.motion.at(oldest.at); cover == stale && len(p.uncovered) < maxUncovered {
			break
		}
		p.locate(oldest.reading, oldest.at)
		p.uncovered = slices.Delete(p.uncovered, 0, 1)
	}
	if _, cover := p.motion.at(m); cover == stale {
		p.uncovered = append(p.uncovered, placed{reading, m})
	}
}
