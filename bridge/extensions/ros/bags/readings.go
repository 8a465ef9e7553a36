package bags

import (
	"errors"
	"io"
	"slices"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/iface"
)

// bagSource implements recording.BagReadings.
type bagSource struct {
	bag       *bag
	in        *rosbag.Reader
	topics    map[*rosbag.Topic]*toplayer.Topic
	converter *toplayer.Converter
	devices   []*player.Device
	readings  []toplayer.Reading // that the latest message released
	given     int                // of readings
	ending    error              // follows the readings
	offset    int64              // estimated, in the bag's files
	decoded   int64              // bytes of messages

	guesses []*problem.Problem // warnings that precede the first record
}

func (b *bag) Readings(o recording.Options, reads func(player.Interface) bool) (recording.BagReadings, error) {
	s, err := newBagSource(b, o, reads)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func newBagSource(b *bag, o recording.Options, reads func(player.Interface) bool) (*bagSource, error) {
	v, err := b.view(o.SkipFrames)
	if err != nil {
		return nil, err
	}
	clock := b.findClock(v)
	guesses := v.layout.Warnings
	if reads != nil {
		guesses = v.layout.WarningsFor(reads, !o.SkipFrames)
	}
	s := &bagSource{guesses: b.warnings(guesses), bag: b, converter: v.layout.NewConverter(o.Want)}
	s.devices = slices.Clone(s.converter.Devices())
	followed := s.followTopics(v, o)
	if s.in, err = b.acquire(); err != nil {
		return nil, err
	}
	wantsPower := func(d *player.Device) bool {
		return d.Interf == player.InterfacePower && o.Want(d, iface.DataPowerState)
	}
	if slices.ContainsFunc(s.converter.Devices(), wantsPower) {
		s.guesses = append(s.guesses, b.findScales(v, s.in)...)
	}
	s.topics = v.choose(s.in, func(t *toplayer.Topic) bool { return v.layout.Converts(t) || followed[t] || t == clock })
	return s, nil
}

// followTopics adds the topic devices that the options choose, and returns the topics to read for them.
func (s *bagSource) followTopics(v *bagView, o recording.Options) map[*toplayer.Topic]bool {
	if o.Topics == nil {
		return nil
	}
	isUnwanted := func(d *player.Device) bool { return !o.Topics(d.Annotation.Topic) }
	followed := map[*toplayer.Topic]bool{}
	for _, listed := range s.bag.listed {
		devices := slices.DeleteFunc(s.bag.topicDevices(v, listed, ownDevices), isUnwanted)
		if len(devices) == 0 {
			continue
		}
		if o.ForeignTopics {
			devices = append(devices, slices.DeleteFunc(s.bag.topicDevices(v, listed, foreignDevices), isUnwanted)...)
		}
		messageType := s.bag.describe(listed, devices)
		s.devices = append(s.devices, devices...)
		if t := v.topics[keyOf(listed)]; messageType != nil {
			s.converter.Follow(t, messageType, devices)
			followed[t] = true
		}
	}
	return followed
}

func (s *bagSource) Devices() []*player.Device { return s.devices }

func (s *bagSource) Progress() (offset, decoded int64) { return s.offset, s.decoded }

func (s *bagSource) Next() (*recording.BagReading, error) {
	if len(s.guesses) > 0 {
		p := s.guesses[0]
		s.guesses = s.guesses[1:]
		return nil, p
	}
	for s.given == len(s.readings) {
		if err := s.read(); err != nil {
			return nil, err
		}
	}
	next := &s.readings[s.given]
	s.given++
	return (*recording.BagReading)(next), nil
}

// read converts the next message.
func (s *bagSource) read() error {
	if s.in == nil {
		return io.EOF
	}
	if err := s.bag.ctx.Err(); err != nil {
		return err
	}
	if err := s.ending; err != nil {
		s.ending = nil
		return err
	}
	m, err := s.in.Next()
	if p, ok := errors.AsType[*problem.Problem](err); ok && !p.Ends {
		return err
	} else if err != nil {
		s.readings, s.given, s.ending = s.converter.Flush(s.readings[:0]), 0, err
		return nil
	}
	s.given, s.offset = 0, int64(s.in.Progress()*float64(s.bag.size))
	s.decoded += int64(len(m.Data))
	if s.readings, err = s.converter.Convert(s.readings[:0], s.topics[m.Topic], m.Time, m.Data); err != nil {
		p := undecodable(s.in, m, err)
		if errors.As(err, new(*toplayer.MisfitError)) {
			s.bag.misfit.CompareAndSwap(nil, p)
		}
		return p
	}
	return nil
}

func (s *bagSource) Close() {
	if s.in != nil {
		s.bag.release(s.in)
		s.in = nil
	}
}
