package toplayer

import (
	"slices"

	"callboard/player"
)

// frameGoneAfter is the time in ns for which a topic must have continued without a frame, before
// Forget drops that sensor. A bridge lists only topics, so nothing else shows its removal.
const frameGoneAfter = 10e9

// isInFirstRound reports whether more sensors are likely to take their turn on the topic.
func (t *Topic) isInFirstRound() bool {
	hasRepeated := func(f sensorFrame) bool { return f.messages > 1 }
	mayTakeTurns := t.interf == player.InterfaceSonar || t.isShared()
	return mayTakeTurns && !slices.ContainsFunc(t.sensorFrames, hasRepeated)
}

// unpin releases the indexes of the topic's sensors in a namespace.
func (t *LiveTopic) unpin(namespace string) {
	if t.pin.namespace == namespace {
		t.pin = pin{}
	}
	for i := range t.surveyed.sensorFrames {
		if f := &t.surveyed.sensorFrames[i]; f.pin.namespace == namespace {
			f.pin = pin{}
		}
	}
}

// pinSensor keeps the index of one of the topic's sensors. Release 0.6 stored all frames of a topic
// as one sensor, whose index goes to the first by name.
func (t *LiveTopic) pinSensor(frames []string, p pin) {
	if !t.surveyed.IsRanging() || len(frames) == 0 {
		t.pin = p
		return
	}
	for _, name := range frames {
		t.surveyed.addFrame([]byte(name))
	}
	t.surveyed.addFrame([]byte(slices.MinFunc(frames, compareFrames))).pin = p
	t.pin = pin{}
}

// trustStamps notes that the stamps of the sensor with these frames have been usable.
func (t *LiveTopic) trustStamps(frames []string) {
	t.stamped = true
	for _, name := range frames {
		if f := t.surveyed.findFrame([]byte(name)); f != nil {
			f.stamped = true
		}
	}
}

// trustsStamps asks for each sensor of a shared topic, because they may be on different clocks.
func (t *LiveTopic) trustsStamps(sensor *Topic) bool {
	if !t.stamped || !t.surveyed.isShared() {
		return t.stamped
	}
	f := t.surveyed.findFrame([]byte(sensor.frame()))
	return f != nil && f.stamped
}

// hasLost reports whether the topic continues without one of its sensors.
func (t *Topic) hasLost(known KnownSensor) bool {
	if len(known.Frames) == 0 {
		return false
	}
	lost := t.findFrame([]byte(known.Frames[0]))
	return lost != nil && slices.ContainsFunc(t.sensorFrames, func(f sensorFrame) bool {
		return f.messages > 0 && f.received-max(lost.received, f.since) > frameGoneAfter
	})
}

// dropFrames removes one of the topic's sensors, and reports whether others remain.
func (t *Topic) dropFrames(known KnownSensor) bool {
	t.sensorFrames = slices.DeleteFunc(t.sensorFrames, func(f sensorFrame) bool {
		return len(known.Frames) == 0 || slices.Contains(known.Frames, f.name)
	})
	return len(t.sensorFrames) > 0
}

// frameMappings returns a Mapping for each of a robot's sensors on a shared topic.
func (t *LiveTopic) frameMappings(topicDevice *player.Device) (all []Mapping) {
	for _, s := range t.arranged.FrameSensors() {
		if s.Device.Addr.Robot == topicDevice.Addr.Robot && !t.isMissing() {
			all = append(all, Mapping{Topic: t, Use: Readings, Sensor: s.Device, Frame: s.Frame, Device: topicDevice})
		}
	}
	return all
}

// Label names the sensor by its topic, and by its frame if another of a robot's sensors shares the topic.
func (s KnownSensor) Label(all []KnownSensor) string {
	isSibling := func(other KnownSensor) bool { return other.KnownTopic == s.KnownTopic && other.Index != s.Index }
	if len(s.Frames) > 0 && slices.ContainsFunc(all, isSibling) {
		return s.Frames[0] + " on " + s.Name
	}
	return s.Name
}
