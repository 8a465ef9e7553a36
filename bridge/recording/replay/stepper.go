package replay

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/input"
)

// maxStepRecords ends a step whose clock has stopped. A fleet may have as many again for each device.
const maxStepRecords = 4096

// firstInterval, in s, stands for the time between steps until two have shown it.
const firstInterval = 1

// rounding, in s, is the error of a difference of timestamps.
const rounding = 1e-4

// Step is a moment of a recording.
type Step struct {
	At    float64 // s since the first step; it never runs back
	Stamp float64 // s, of its readings
}

// Listener takes the events of a Stepper, in recorded order.
type Listener interface {
	// Known takes a device's new description.
	Known(d *player.Device)
	// Arrive takes a reading, which is valid during the call.
	Arrive(r player.Reading)
	// Down begins an outage of a robot, and Up ends it.
	Down(robot string)
	Up(robot string)
	// Lost reports that messages are missing here. robot is "" if they may be any robot's, and count 0 if it is unknown.
	Lost(robot string, count uint64)
}

// Stepper plays one trial of a recording on the caller's goroutine, with constant memory. A step has the
// readings of one timestamp, and the late ones that were recorded among them. A pause or an
// outage has steps without readings, in which the missing inputs show.
type Stepper struct {
	replay  *Replay // arranges the ports; it does not run
	source  *Source
	reader  *recording.Reader
	outages outages
	clock   *stepClock

	notices []func(Listener)  // what precedes message
	hasDown bool              // one of them begins an outage
	message *recording.Record // the next; nil at the end
	begins  *Step             // the step that message begins; nil if it belongs to the current one

	current  Step
	interval float64 // s, before the latest step with readings
	err      error
}

// NewStepper returns a Stepper before its first step. It reads all topics of a ROS bag. The caller must call Close.
func NewStepper(source Source) (*Stepper, error) {
	r, err := New(Config{Sources: []Source{source}})
	if err != nil {
		return nil, err
	}
	s := &Stepper{replay: r, source: &r.cfg.Sources[0], outages: newOutages(), clock: newStepClock(source.Survey)}
	for _, port := range r.ports { // the caller paces the steps
		port.infos = slices.DeleteFunc(port.infos, func(d server.DeviceInfo) bool { return d.Interf == logAddr.Interf && d.Index == logAddr.Index })
	}
	topics := s.source.topicsOfFeed(func(*player.Topic) bool { return true })
	if s.reader, err = source.File.Reader(recording.Options{Topics: topics, ForeignTopics: s.source.SharesTopics, Segment: source.Segment}); err != nil {
		return nil, err
	}
	s.interval = firstInterval
	s.current.Stamp = source.Survey.First
	if s.advance(); s.err != nil {
		s.Close()
		return nil, s.err
	}
	return s, nil
}

// Close ends the reading. It does not close the file.
func (s *Stepper) Close() { s.reader.Close() }

// Ports lists the recorded Player servers. Step publishes to those that have been attached.
func (s *Stepper) Ports() []*Port { return s.replay.ports }

// Robots returns the robots that have devices. Begun has all devices of each, as they were first described.
func (s *Stepper) Robots() ([]recording.Robot, error) {
	all, err := withTopics(*s.source)
	all = slices.DeleteFunc(all, func(r recording.Robot) bool { return len(r.Devices) == 0 })
	for i, robot := range all {
		begun := begunDevices(robot)
		all[i].Begun = slices.Clone(robot.Devices)
		for k, d := range robot.Devices {
			if first := begun[d.Addr]; first != nil {
				all[i].Begun[k] = first
			}
		}
	}
	return all, err
}

// Answer returns the recorded answer to a request to a robot's device, or nil.
func (s *Stepper) Answer(robot string, a player.Addr, subtype uint8) any {
	if d := s.deviceAt(robot, a); d != nil {
		return d.port.answer(a, subtype)
	}
	return nil
}

// Arrival returns the time of the current step on a robot's own scale, which starts as Step.At does. Its
// readings are late or outdated by that scale, because worlds may run at different speeds. recorded is
// the recorded arrival time in s of its latest message, or 0.
func (s *Stepper) Arrival(robot string) (at, recorded float64) {
	return s.clock.arrival(robot, s.current.At)
}

// Next returns the step that Step will play. It reports false at the end.
func (s *Stepper) Next() (Step, bool) {
	if s.begins == nil {
		return s.current, s.message != nil
	}
	if empty, isDue := s.emptyStep(); isDue {
		return empty, true
	}
	return *s.begins, true
}

// emptyStep returns the step without readings that is due before begins, if any. Those of
// a pause grow longer, so that its length does not matter.
func (s *Stepper) emptyStep() (Step, bool) {
	if s.begins == nil {
		return Step{}, false
	}
	isPause := s.begins.At-s.clock.previous > 2*s.interval
	left := s.begins.At - s.current.At
	length := max(input.MinTimeout, (s.current.At-s.clock.previous)/4)
	switch {
	case isPause && length < left-rounding:
	case s.hasDown:
		length = left / 2
	default:
		return Step{}, false
	}
	return Step{At: s.current.At + length, Stamp: math.Round((s.current.Stamp+length)*1e6) / 1e6}, true
}

// Step plays the next step.
func (s *Stepper) Step(to Listener) error {
	if empty, isDue := s.emptyStep(); isDue {
		s.current = empty
		s.notify(to)
		return nil
	}
	if s.begins != nil {
		s.interval = cmp.Or(s.begins.At-s.clock.previous, s.interval)
		s.current = *s.begins
		s.begins = nil
	}
	for left := maxStepRecords + 4*len(s.replay.devices); left > 0 && s.message != nil && s.begins == nil; left-- {
		s.notify(to)
		s.deliver(to)
		s.advance()
	}
	if s.message == nil {
		s.notify(lastStep{to})
	}
	return s.err
}

// lastStep leaves out the disconnects with which a recording ends, since no reading is missing before that end.
type lastStep struct{ Listener }

func (lastStep) Down(string) {}

func (s *Stepper) notify(to Listener) {
	for _, notice := range s.notices {
		notice(to)
	}
	s.notices = slices.Delete(s.notices, 0, len(s.notices))
	s.hasDown = false
}

func (s *Stepper) deviceAt(robot string, a player.Addr) *device {
	return s.replay.devices[place{robot: robot, key: key{a.Interf, a.Index}}]
}

// deliver passes the next message to the listener and to its port.
func (s *Stepper) deliver(to Listener) {
	rec := s.message
	d := s.deviceAt(rec.Robot, rec.Device.Addr)
	s.clock.noteArrival(rec, s.current.At)
	if d.connection.isDown {
		d.connection.setDown(false)
		to.Up(rec.Robot)
	}
	if d.described != rec.Device {
		d.describe(rec.Device)
		to.Known(rec.Device)
	}
	if d.port.pub != nil {
		d.port.pub.Publish(d.addr, rec.Header.Subtype, rec.Header.Timestamp, rec.Payload)
	}
	to.Arrive(player.Reading{Device: rec.Device, Subtype: rec.Header.Subtype, Time: rec.Header.Timestamp, Payload: rec.Payload})
}

// advance reads up to the next message.
func (s *Stepper) advance() {
	s.message = nil
	isDamaged := false
	for s.message == nil {
		rec, err := s.reader.Next()
		if fault, isFault := errors.AsType[*problem.Problem](err); isFault {
			isDamaged = isDamaged || recording.IsDamage(fault)
			continue
		}
		if err != nil {
			if err != io.EOF {
				s.err = fmt.Errorf("reading %s: %w", s.source.File.Name(), err)
			}
			file := s.source.File
			isDamaged = isDamaged || file.Incomplete() != nil && file.MissingPart() == nil
			break
		}
		s.take(rec)
	}
	if isDamaged {
		s.notices = append(s.notices, func(to Listener) { to.Lost("", 0) })
	}
}

// take makes a record the next message, or a notice before that.
func (s *Stepper) take(rec *recording.Record) {
	if ended := s.outages.take(0, rec, s.replay.devices); ended != nil {
		s.noteDown(ended)
	}
	switch rec.Kind {
	case recording.Up:
		for _, d := range rec.Devices {
			s.noteKnown(d)
		}
	case recording.Known:
		s.noteKnown(rec.Device)
	case recording.Lost:
		robot, count := rec.Robot, rec.Count
		s.notices = append(s.notices, func(to Listener) { to.Lost(robot, count) })
	case recording.Data:
		if rec.Payload == nil || s.deviceAt(rec.Robot, rec.Device.Addr) == nil {
			return
		}
		s.message = rec
		topic := rec.Device.Annotation.Topic
		s.begins = s.clock.take(rec, topic == nil || !s.source.readsOnDemand(topic))
	}
}

func (s *Stepper) noteDown(c *connection) {
	s.hasDown = true
	s.notices = append(s.notices, func(to Listener) {
		if !c.isDown {
			c.setDown(true)
			to.Down(c.devices[0].name)
		}
	})
}

func (s *Stepper) noteKnown(described *player.Device) {
	d := s.deviceAt(described.Robot, described.Addr)
	if d == nil {
		return
	}
	s.notices = append(s.notices, func(to Listener) {
		d.describe(described)
		to.Known(described)
	})
}

// describe takes the description that a Stepper has reached.
func (d *device) describe(described *player.Device) {
	d.described = described
	d.annotate(described.Resolved(d.robot))
	for _, answer := range iface.Answers(described.Interf, described.Geometry, described.Config) {
		d.learn(answer.Subtype, answer.Payload)
	}
}
