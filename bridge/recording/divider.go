package recording

// Divider gives each record of a recording to its segment, so that each segment reads as a recording of its own.
// It belongs to one goroutine.
type Divider struct {
	give     func(*Segment, *Record)
	follower *Follower
	reached  location // of the latest message

	sessions sessions
	open     map[*Segment]*openSegment
}

// openSegment is a segment that has got a record, and may get more.
type openSegment struct {
	began   map[string]bool          // by world: it has had a message
	isGiven map[*dividedSession]bool // it has got the Up
}

// NewDivider returns a Divider that calls give with the records of each segment. They are valid during the call.
func NewDivider(give func(*Segment, *Record)) *Divider {
	return &Divider{give: give, open: map[*Segment]*openSegment{}}
}

// Enter precedes the records of each part.
func (d *Divider) Enter(part *Follower) {
	d.follower = part
	d.reached = location{Part: part.part}
}

// CatchUp follows Enter. It learns the sessions of the earlier parts, which may not have been read.
func (d *Divider) CatchUp() {
	d.sessions.update(d.follower.index.sessions[d.follower.part])
}

// Take takes the next record.
func (d *Divider) Take(rec *Record) {
	s := d.follower.Take(rec)
	session := d.sessions.take(rec)
	switch {
	case rec.isBetweenTrials():
	case rec.Kind == Data:
		d.takeMessage(s, session, rec)
	case session == nil || d.opened(s).isGiven[session] || rec.Kind == Lost:
		d.opened(s)
		d.give(s, rec)
	case rec.Kind == Up && !d.opened(s).began[rec.World] && s.Trial == 0:
		d.announce(s, session)
	}
	// Any other Up waits for a message, which shows whether it begins the next trial.
}

func (d *Divider) takeMessage(s *Segment, session *dividedSession, rec *Record) {
	d.reached = locate(rec, d.follower.part, d.follower.index.Parts[d.follower.part].File.format)
	if session == nil || session.givenTo != s {
		d.beginWorld(s, rec.World)
	}
	if session != nil && session.givenTo != s {
		d.announce(s, session)
		session.givenTo = s
	}
	if !d.follower.IsOnlyClock(rec) {
		d.give(s, rec)
	}
}

// TakeEnded returns the segments that have got their last record since its previous call.
func (d *Divider) TakeEnded() (ended []*Segment) {
	for s := range d.open {
		if d.reached.isAfter(s.Last) {
			ended = append(ended, s)
			delete(d.open, s)
		}
	}
	return ended
}

// opened returns the state of a segment, whose first records are its absences.
func (d *Divider) opened(s *Segment) *openSegment {
	if d.open[s] == nil {
		d.open[s] = &openSegment{began: map[string]bool{}, isGiven: map[*dividedSession]bool{}}
		for _, a := range s.Absences {
			d.give(s, a.record())
		}
	}
	return d.open[s]
}

// beginWorld introduces all robots of a world, so that one which does not return after a restart is missed.
func (d *Divider) beginWorld(s *Segment, world string) {
	open := d.opened(s)
	if open.began[world] {
		return
	}
	open.began[world] = true
	for _, session := range d.sessions.latest {
		if session.up.World != world || open.isGiven[session] {
			continue
		}
		d.announce(s, session)
		if !session.isUp {
			d.give(s, &Record{Kind: Down, Robot: session.up.Robot, World: world, Player: session.up.Player})
		}
	}
}

// announce gives a segment the Up of a session, unless it has got it.
func (d *Divider) announce(s *Segment, session *dividedSession) {
	if open := d.opened(s); !open.isGiven[session] {
		open.isGiven[session] = true
		d.give(s, new(session.up))
	}
}

// segmentSource is the source of a Reader with Options.Segment.
type segmentSource struct {
	source
	divider *Divider
	queue   []*Record
	given   int // of queue
}

func (f *File) segmentReader(o Options) (*Reader, error) {
	wanted := o.Segment
	s := &segmentSource{}
	s.divider = NewDivider(func(to *Segment, rec *Record) {
		if to == wanted {
			s.queue = append(s.queue, rec)
		}
	})
	follower := wanted.index.Follow(f)
	s.divider.Enter(follower)
	o.Topics = follower.WithClock(o.Topics)
	o.Segment = nil
	whole, err := f.Reader(o)
	if err != nil {
		return nil, err
	}
	s.source = whole.source
	return &Reader{s}, nil
}

func (s *segmentSource) next() (*Record, error) {
	for s.given == len(s.queue) {
		rec, err := s.source.next()
		if err != nil {
			return nil, err
		}
		s.queue = s.queue[:0]
		s.given = 0
		s.divider.Take(rec)
	}
	s.given++
	return s.queue[s.given-1], nil
}
