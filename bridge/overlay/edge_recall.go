package overlay

// An edge knows what is true for a client from what has passed through it, and from the
// client's edge before. If it has begun again, or that edge is dead, it does not, and
// could not tell that a state is false when its source broker goes out of reach. So it
// asks the source brokers (Recall). The client is told nothing by that.

// recall is how far an edge has come with that, for one key.
type recall struct {
	upTo    uint64 // states that were given up to this number are known
	done    bool
	changed uint64 // the last number that brought a state: an answer from before it is out of date
}

// recallStates asks for what is not known yet, once a period.
func (b *edge) recallStates(s *session) {
	if !s.blind || !s.anySub(toChanges) {
		return
	}
	for _, in := range s.inboxes {
		b.recall(in)
		b.recallKept(in)
	}
}

func (b *edge) recall(in *inbox) {
	s, source := in.session, in.key.Source
	if in.far != nil && !in.ended && !in.far.recall.done && b.hears(s, source) && b.network.reaches(source) {
		b.network.route(source, &Recall{Key: in.key, Epoch: s.epoch, After: in.far.recall.upTo})
	}
}

// onRecalled takes the states that are not known here, unless the set or a state has
// changed since the question.
func (b *edge) onRecalled(m *Recalled) {
	in := b.inboxOf(m.Asked.Key)
	if in == nil || in.far == nil {
		return
	}
	s, r := in.session, &in.far.recall
	if m.Asked.Epoch != s.epoch || m.Hash != s.hash || m.Asked.After != r.upTo || m.Last < r.changed {
		return
	}
	for _, h := range m.States {
		r.upTo = max(r.upTo, h.Seq)
		switch {
		case h.Reading == nil || s.subs[h.ID] == nil || s.states[h.ID][h.Reading.Robot] != nil:
		case h.Seq > in.buf.last: // it is under way
		case h.Reading.Turn.before(s.turns[h.Reading.Robot]):
		default:
			s.states.put(h.ID, h.Reading.Robot, &farState{trueState: trueState{reading: h.Reading, values: h.Values, seq: h.Seq}, source: in.key.Source, stamp: in.key.Stamp})
			b.keepState(in, h.ID, h.Reading.Robot)
		}
	}
	r.done = !m.More
	b.recall(in)
}
