package recording

import (
	"errors"
	"io"
	"slices"
	"time"

	"callboard/internal/problem"
	"callboard/player"
)

// bagSource makes records of the readings of a ROS bag.
type bagSource struct {
	tracker
	in      BagReadings
	waiting *BagReading // for the records that introduce its device; nil: none
	out     Record
	choose  func(player.Interface) Choice // of blocks
}

func newBagSource(b BagReader, o Options, reads func(player.Interface) bool) (*bagSource, error) {
	in, err := b.Readings(o, reads)
	if err != nil {
		return nil, err
	}
	s := &bagSource{tracker: newTracker(), in: in}
	for _, d := range in.Devices() {
		r := s.robotNamed(d.Robot)
		r.world = d.World
		s.put(place{addr: d.Addr}, &tracked{robot: r, device: d})
	}
	return s, nil
}

func (s *bagSource) next() (_ *Record, err error) {
	if s.waiting == nil {
		if s.waiting, err = s.in.Next(); err != nil {
			return nil, err
		}
	}
	r := s.waiting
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
		s.waiting = nil
		h := player.Header{Addr: at.addr, Type: player.Data, Subtype: r.Subtype, Timestamp: r.Time}
		s.out = d.robot.about(Record{Kind: Data, Device: r.Device, Header: h, Payload: r.Payload})
	}
	s.out.Logged = time.Unix(0, r.Received)
	s.out.Offset, _ = s.in.Progress()
	return &s.out, nil
}

func (s *bagSource) close() { s.in.Close() }

// bagBlock holds records that are already decoded, because tf makes each
// message depend on the earlier ones.
type bagBlock struct {
	records []Record // one without a Kind stands for the problem in Odd
	size    int      // bytes of messages
}

// newBagBlockSource reads all sensor topics whatever is chosen, so that reading times do not
// depend on the query.
func newBagBlockSource(b BagReader, o BlockOptions) (*bagSource, error) {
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
	return k.fillRecords(s, func() int64 {
		_, decoded := s.in.Progress()
		return decoded
	})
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
