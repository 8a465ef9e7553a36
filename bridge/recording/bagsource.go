package recording

import (
	"errors"
	"io"
	"slices"
	"time"

	"callboard/bridge/extensions/ros/rosbag"
	"callboard/bridge/extensions/ros/toplayer"
	"callboard/internal/problem"
	"callboard/player"
	"callboard/player/iface"
)

// bagSource returns the records of a ROS bag. It does not reuse payloads.
type bagSource struct {
	tracker
	bag       *bag
	in        *rosbag.Reader
	topics    map[*rosbag.Topic]*toplayer.Topic
	converter *toplayer.Converter
	readings  []toplayer.Reading // that the latest message released
	given     int                // of readings
	ending    error              // follows the readings
	offset    int64              // estimated, in the bag's files
	decoded   int64              // bytes of messages
	out       Record
	choose    func(player.Interface) Choice // of blocks

	guesses []*problem.Problem // warnings that precede the first record
}

// newBagSource reports only the guesses about interfaces that reads accepts. With nil, it reports all.
func newBagSource(b *bag, o Options, reads func(player.Interface) bool) (*bagSource, error) {
	v, err := b.view(o.SkipFrames)
	if err != nil {
		return nil, err
	}
	clock := b.findClock(v)
	guesses := v.layout.Warnings
	if reads != nil {
		guesses = v.layout.WarningsFor(reads, !o.SkipFrames)
	}
	s := &bagSource{guesses: b.warnings(guesses), tracker: newTracker(), bag: b, converter: v.layout.NewConverter(o.Want)}
	s.track(s.converter.Devices())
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

func (s *bagSource) track(devices []*player.Device) {
	for _, d := range devices {
		r := s.robotNamed(d.Robot)
		r.world = d.World
		s.put(place{addr: d.Addr}, &tracked{robot: r, device: d})
	}
}

// followTopics adds the topic devices that the options choose, and returns the topics to read for them.
func (s *bagSource) followTopics(v *bagView, o Options) map[*toplayer.Topic]bool {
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
		s.track(devices)
		if t := v.topics[keyOf(listed)]; messageType != nil {
			s.converter.Follow(t, messageType, devices)
			followed[t] = true
		}
	}
	return followed
}

func (s *bagSource) next() (*Record, error) {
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
	r := &s.readings[s.given]
	at := place{addr: r.Device.Addr}
	switch d := s.devices[at]; {
	case !d.robot.up:
		d.device = r.Device
		s.introduce(at, at.addr, nil)
		s.take(&s.out)
	case d.device != r.Device:
		d.device = r.Device
		s.out = d.robot.about(Record{Kind: Known, Device: r.Device})
	default:
		s.given++
		h := player.Header{Addr: at.addr, Type: player.Data, Subtype: r.Subtype, Timestamp: r.Time}
		s.out = d.robot.about(Record{Kind: Data, Device: r.Device, Header: h, Payload: r.Payload})
	}
	s.out.Logged, s.out.Offset = time.Unix(0, r.Received), s.offset
	return &s.out, nil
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

func (s *bagSource) close() {
	if s.in != nil {
		s.bag.release(s.in)
		s.in = nil
	}
}

// bagBlock holds records that are already decoded, because tf makes each
// message depend on the earlier ones.
type bagBlock struct {
	records []Record // one without a Kind stands for the problem in Odd
	size    int      // bytes of messages
}

// blockSource reads all sensor topics whatever is chosen, so that reading times do not
// depend on the query.
func (b *bag) blockSource(o BlockOptions) (*bagSource, error) {
	choices := &choiceCache{ask: o.Choose}
	reads := func(i player.Interface) bool { return choices.choose(i) == Whole }
	want := func(d *player.Device, _ uint8) bool { return reads(d.Interf) }
	s, err := newBagSource(b, Options{Want: want, Topics: o.Topics, ForeignTopics: o.ForeignTopics, SkipFrames: o.SkipFrames}, reads)
	if err != nil {
		return nil, err
	}
	s.choose = choices.choose
	return s, nil
}

// choiceCache remembers the choices for the few interfaces of a bag, because each
// message needs its choice several times.
type choiceCache struct {
	ask        func(player.Interface) Choice
	interfaces []player.Interface
	choices    []Choice
}

func (c *choiceCache) choose(interf player.Interface) Choice {
	if i := slices.Index(c.interfaces, interf); i >= 0 {
		return c.choices[i]
	}
	choice := c.ask(interf)
	c.interfaces = append(c.interfaces, interf)
	c.choices = append(c.choices, choice)
	return choice
}

func (s *bagSource) fill(k *Block) error {
	k.choose = s.choose
	return k.fillRecords(s, func() int64 { return s.decoded })
}

// fillRecords fills a block from a source that has produced size() bytes so far.
func (k *Block) fillRecords(s source, size func() int64) error {
	const maxRecords = 1024
	if k.bag == nil {
		k.bag = &bagBlock{}
	}
	b, start := k.bag, size()
	b.records, b.size = b.records[:0], 0
	for ; len(b.records) < maxRecords && b.size < mcapBlockSize; b.size = int(size() - start) {
		rec, err := s.next()
		switch p, ok := errors.AsType[*problem.Problem](err); {
		case ok:
			b.records = append(b.records, Record{Odd: p})
		case err == io.EOF && len(b.records) > 0:
			return nil
		case err != nil:
			return err
		case rec.Kind != Data || k.choose(rec.Header.Interf) != Nothing:
			b.records = append(b.records, *rec)
		}
	}
	return nil
}

func (b *bagBlock) each(give func(*Record, *problem.Problem)) {
	for i := range b.records {
		if rec := &b.records[i]; rec.Kind == 0 {
			give(nil, rec.Odd)
		} else {
			give(rec, nil)
		}
	}
}
