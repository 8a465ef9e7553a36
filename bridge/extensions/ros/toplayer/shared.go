package toplayer

import (
	"cmp"
	"slices"
	"strings"

	"callboard/player"
)

const (
	// maxSensorFrames limits the scanners or sonars that share a topic.
	maxSensorFrames = 64
	// furtherFrames stands for all frames beyond a limit. Its device has no readings, so that
	// conditions are blind instead of clear.
	furtherFrames = "(further frames)"
)

// sensorFrame is a frame in the headers of a scan or range topic. Each is one sensor.
type sensorFrame struct {
	name     string
	messages int64  // 0 if only another file or an earlier connection has shown it
	received int64  // ns, of the latest
	since    int64  // ns, of the first
	stamped  bool   // see KnownSensor
	pin      pin    // of a live sensor
	sensor   *Topic // set by splitByFrame
}

// FrameSensor is one of several sensors that share a topic.
type FrameSensor struct {
	Frame    string
	Messages int64
	Device   *player.Device
}

// IsRanging reports whether the topic has scans or ranges, and so has a sensor for each frame.
func (t *Topic) IsRanging() bool {
	return t.Use == Readings && (t.interf == player.InterfaceLaser || t.interf == player.InterfaceSonar)
}

func (t *Topic) isShared() bool { return len(t.sensorFrames) > 1 }

// HasSharedTopics reports whether several sensors share a topic.
func (l *Layout) HasSharedTopics() bool { return slices.ContainsFunc(l.sensors, (*Topic).isShared) }

// FrameSensors returns the sensors of a topic that has several. Call it after Finish.
func (t *Topic) FrameSensors() (all []FrameSensor) {
	if !t.isShared() {
		return nil
	}
	for _, f := range t.sensorFrames {
		all = append(all, FrameSensor{Frame: f.name, Messages: f.messages, Device: f.sensor.Device})
	}
	return all
}

// findFrame returns a frame's entry, or else that of furtherFrames, or nil.
func (t *Topic) findFrame(name []byte) (further *sensorFrame) {
	for i := range t.sensorFrames {
		f := &t.sensorFrames[i]
		if f.name == string(name) {
			return f
		}
		if f.name == furtherFrames {
			further = f
		}
	}
	return further
}

// addFrame is findFrame, but adds an entry if there is room. The result is valid until the next call.
func (t *Topic) addFrame(name []byte) *sensorFrame {
	isFull := len(t.sensorFrames) >= maxSensorFrames
	if f := t.findFrame(name); f != nil && (f.name == string(name) || len(t.sensorFrames) > maxSensorFrames) {
		return f
	} else if f == nil && isFull {
		name = []byte(furtherFrames)
	}
	t.sensorFrames = append(t.sensorFrames, sensorFrame{name: string(name)})
	return &t.sensorFrames[len(t.sensorFrames)-1]
}

func (t *Topic) countFrame(name []byte, received int64) {
	f := t.addFrame(name)
	if f.messages == 0 {
		f.since = received
	}
	f.messages++
	f.received = received
}

// ResetFrames prepares a pass with SurveyFrame.
func (t *Topic) ResetFrames() { t.sensorFrames = nil }

// SurveyFrame is the part of Layout.Survey that every message of a ranging topic needs, because a
// sensor may start at any time.
func (t *Topic) SurveyFrame(received int64, data []byte) {
	w := newWire(data, t.Encoding)
	if _, name := w.header(); w.Err() == nil {
		t.countFrame(name, received)
	}
}

// compareFrames orders frames by name, with sonar_2 before sonar_10.
func compareFrames(a, b string) int {
	stem := func(name string) string {
		if digit := strings.IndexAny(name, "0123456789"); digit >= 0 {
			return name[:digit]
		}
		return name
	}
	return cmp.Or(before(a != furtherFrames, b != furtherFrames), cmp.Compare(stem(a), stem(b)), len(a)-len(b), cmp.Compare(a, b))
}

// splitByFrame leaves each ranging topic its first frame by name, and adds a sensor for each other one.
func (l *Layout) splitByFrame() {
	for _, t := range slices.Clone(l.sensors) {
		slices.SortFunc(t.sensorFrames, func(a, b sensorFrame) int { return compareFrames(a.name, b.name) })
		if room := 1 + max(0, maxDevices-len(l.sensors)); len(t.sensorFrames) > room {
			t.sensorFrames = append(t.sensorFrames[:room], sensorFrame{name: furtherFrames})
		}
		if t.isShared() {
			t.sample.first.minRange = 0 // it is that of only one sensor
		}
		for i := range t.sensorFrames {
			f := &t.sensorFrames[i]
			f.sensor = t
			if i > 0 {
				f.sensor = t.newSibling()
				l.sensors = append(l.sensors, f.sensor)
			}
			f.sensor.pin = cmp.Or(f.pin, f.sensor.pin)
			if f.name != "" || t.isShared() {
				f.sensor.frames = []string{f.name}
			}
		}
	}
}

func (t *Topic) newSibling() *Topic {
	sibling := *t
	sibling.sensorFrames = nil
	sibling.pin = pin{}
	sibling.isSibling = true
	return &sibling
}

// withSiblings returns the topic, and the sensors that splitByFrame has added for it.
func (t *Topic) withSiblings() []*Topic {
	all := []*Topic{t}
	for _, f := range t.sensorFrames {
		if f.sensor != nil && f.sensor != t {
			all = append(all, f.sensor)
		}
	}
	return all
}

// label names a sensor in a warning.
func (t *Topic) label() string {
	if t.isSibling || t.isShared() {
		return t.frame() + " on " + t.Name
	}
	return t.Name
}

// borrowFrames adds the sensors that a topic has only in another file, so that both files number
// them alike. Topics without a common frame are from different robots.
func (l *Layout) borrowFrames(other *Layout) {
	for _, theirs := range other.sensors {
		if !theirs.isShared() {
			continue
		}
		ours := l.topicNamed(theirs.Name)
		isCommon := func(f sensorFrame) bool { return ours.findFrame([]byte(f.name)) != nil }
		if ours == nil || !slices.ContainsFunc(theirs.sensorFrames, isCommon) {
			continue
		}
		for _, f := range theirs.sensorFrames {
			ours.addFrame([]byte(f.name))
		}
	}
}

// senderOf returns the sensor of a message, or nil if the Layout has none. It consumes nothing.
func (c *Converter) senderOf(t *Topic, w *wire) *Topic {
	if len(t.sensorFrames) == 0 {
		return t
	}
	head := *w
	_, name := head.header()
	f := t.findFrame(name)
	switch {
	case head.Err() != nil:
		w.Fail("%w", head.Err())
	case f == nil && c.layout.live == nil:
		w.Fail("the frame %q was not in the bag when it was opened", name)
	case f != nil && f.name != furtherFrames:
		return f.sensor
	}
	return nil
}

func (l *Layout) warnOfFurtherFrames(t *Topic) {
	l.warnOf(concern{interfaces: []player.Interface{t.interf}},
		"%s has too many frames: the limits are %d for a topic and %d devices in all. The further ones are not read, so conditions that include %s are blind. Give each sensor a fixed frame_id, or use more topics",
		t.Name, maxSensorFrames, maxDevices, t.Device.Addr)
}
