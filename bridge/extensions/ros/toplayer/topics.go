package toplayer

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/iface"
)

// maxTopicBytes limits the messages of topic devices that queue behind a reading
// which waits for transforms.
const maxTopicBytes = 64 << 20

// within reports whether a topic or namespace is below a namespace.
func within(name, ns string) bool { return ns == "/" || strings.HasPrefix(name, ns+"/") }

// owners returns the robots that have a topic as a device: its sensor's robot, or
// those with the closest enclosing namespace, or else all.
func (l *Layout) owners(t *Topic) []*robot {
	if t.robot != nil && t.robot.namespace != "/" {
		return []*robot{t.robot}
	}
	var closest []*robot
	for _, r := range l.robots {
		switch {
		case !within(t.Name, r.namespace):
		case len(closest) == 0 || len(r.namespace) > len(closest[0].namespace):
			closest = []*robot{r}
		case r.namespace == closest[0].namespace:
			closest = append(closest, r)
		}
	}
	if len(closest) == 0 {
		return l.robots
	}
	return closest
}

// TopicDevices returns the devices of InterfaceTopic for a topic, one for each
// robot that has it. The caller adds a Definition or Problem to their descriptions.
func (l *Layout) TopicDevices(t *Topic, index uint16) (devices []*player.Device) {
	for _, r := range l.owners(t) {
		devices = append(devices, r.topicDevice(t, index))
	}
	return devices
}

// ForeignTopicDevices is TopicDevices for the robots that do not have the topic.
func (l *Layout) ForeignTopicDevices(t *Topic, index uint16) (devices []*player.Device) {
	owners := l.owners(t)
	for _, r := range l.robots {
		if !slices.Contains(owners, r) {
			d := r.topicDevice(t, index)
			d.Annotation.Topic.Foreign = true
			devices = append(devices, d)
		}
	}
	return devices
}

func (r *robot) topicDevice(t *Topic, index uint16) *player.Device {
	return &player.Device{
		Addr:       player.Addr{Robot: r.port, Interf: player.InterfaceTopic, Index: index},
		Robot:      r.name,
		World:      r.world,
		Driver:     driverName,
		Annotation: player.Annotation{Topic: &player.Topic{Name: t.Name, Namespace: r.namespace, Type: t.Type, Encoding: t.Encoding}},
	}
}

// HasSensors reports whether any robot has a device besides its topics.
func (l *Layout) HasSensors() bool {
	return slices.ContainsFunc(l.robots, func(r *robot) bool { return len(r.topics) > 0 })
}

// addPlainRobots makes the robots of a bag that has neither sensors nor base
// frames: one for each outermost namespace with a cmd_vel, or else one at the root.
func (l *Layout) addPlainRobots() {
	var driven []string
	for _, t := range l.topics {
		if path.Base(t.Name) == "cmd_vel" {
			ns := namespace(t.Name)
			for ns != "/" && isPart(path.Base(ns)) {
				ns = path.Dir(ns)
			}
			driven = append(driven, ns)
		}
	}
	sorting.Sort(driven)
	for _, ns := range slices.Compact(driven) {
		nested := slices.ContainsFunc(l.robots, func(r *robot) bool { return within(ns, r.namespace) })
		if !nested && len(l.robots) < maxDevices {
			l.addRobot(ns, "/", "")
		}
	}
	l.addPosedRobots()
	if len(l.robots) == 0 {
		l.addRobot("/", "/", "")
	}
}

// topicTiming is the topic whose stamps are the clock of robots without sensors.
type topicTiming struct {
	topic       *Topic
	messageType *rosdef.Type
	offset      int64 // ns, its first stamp minus the receive time
}

// SetClock makes a topic's stamps the clock of robots without sensors. Its first
// message has a stamp and a receive time in ns. Call it before NewConverter.
func (l *Layout) SetClock(t *Topic, messageType *rosdef.Type, stamp, received int64) {
	l.timing = topicTiming{topic: t, messageType: messageType, offset: stamp - received}
}

// followed is a topic whose messages become readings of topic devices.
type followed struct {
	messageType *rosdef.Type
	devices     []*topicDevice
}

type topicDevice struct {
	device *player.Device
	clock  topicClock
}

// Follow makes Convert pass on the messages of a topic, as readings of some of
// its TopicDevices. That changes no other reading.
func (c *Converter) Follow(t *Topic, messageType *rosdef.Type, devices []*player.Device) {
	f := &followed{messageType: messageType}
	for _, d := range devices {
		clock := topicClock{robot: c.clocks[d.Addr.Robot], unusable: t.sample.repeats}
		f.devices = append(f.devices, &topicDevice{device: d, clock: clock})
	}
	c.followed[t] = f
}

// queueTopic validates a message, and queues it for each device of its topic.
func (c *Converter) queueTopic(f *followed, received int64, data []byte) error {
	value, err := f.messageType.Decode(data)
	if err != nil {
		return &MisfitError{err}
	}
	m := message{subtype: iface.DataTopicMessage}
	m.stamp, _ = value.Stamp()
	for _, d := range f.devices {
		if m.payload == nil && c.want(d.device, m.subtype) {
			m.payload = &iface.TopicData{Data: bytes.Clone(data)}
			c.topicBytes += int64(len(data))
		}
		c.topicBytes += messageCost
		c.enqueue(waiting{topicDevice: d, message: m, received: received})
	}
	return nil
}

// MisfitError reports a message that does not fit its topic's definition.
type MisfitError struct{ Err error }

func (e *MisfitError) Error() string { return e.Err.Error() }
func (e *MisfitError) Unwrap() error { return e.Err }

// releaseTopic returns a waiting message of a topic device. Its stamp does not set
// the robot's clock, so that no time depends on which topics are followed.
func (c *Converter) releaseTopic(m *waiting) Reading {
	d := m.topicDevice
	robotClock := *d.clock.robot
	r := player.Reading{Device: d.device, Subtype: m.subtype, Time: d.clock.time(m.stamp, m.received)}
	*d.clock.robot = robotClock
	if c.want(r.Device, r.Subtype) {
		r.Payload = m.payload
	}
	return Reading{r, m.received}
}
