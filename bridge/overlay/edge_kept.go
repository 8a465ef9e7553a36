package overlay

import "callboard/subscribe/protocol"

// An edge that begins again asks source brokers for their robots and for what is true. One
// of them may have gone down with it, and stay down. For that case alone the edge stores
// the robots' names and the true states: enough to tell away and false.

// keptRoster is what the store has of a roster.
type keptRoster struct {
	version uint64
	robots  map[string]bool
}

// keepRoster stores what a message has changed. Robots of a fleet need none: another
// broker tells of them.
func (b *edge) keepRoster(v *roster, m *Robots) {
	if v.guessed = false; v.version < v.kept.version { // hearsay from before
		return
	}
	for i := range m.Robots {
		if robot, device := protocol.SplitAwayName(m.Robots[i].Robot); device == "" && m.Robots[i].Turn == 0 && !v.kept.robots[robot] {
			b.keep(v, &ToldRecord{Source: v.broker, Robot: robot, Away: true})
		}
	}
	if m.Whole {
		for _, robot := range sortedKeys(v.kept.robots) {
			if v.robots[robot] == nil {
				b.keep(v, &ToldRecord{Source: v.broker, Robot: robot})
			}
		}
	}
	version := v.version
	if len(v.kept.robots) == 0 {
		version = 0
	}
	if version != v.kept.version {
		b.keep(v, &ToldRecord{Source: v.broker, Version: version})
	}
}

// dropRoster forgets a roster, in the store too.
func (b *edge) dropRoster(v *roster) {
	delete(b.rosters, v.broker)
	b.keepRoster(&roster{broker: v.broker, version: v.kept.version, kept: v.kept}, &Robots{Whole: true})
}

func (b *edge) keep(v *roster, r *ToldRecord) {
	v.kept.take(r)
	b.record(r)
}

func (k *keptRoster) take(r *ToldRecord) {
	switch {
	case r.Robot == "":
		k.version = r.Version
	case !r.Away:
		delete(k.robots, r.Robot)
	case k.robots == nil:
		k.robots = map[string]bool{r.Robot: true}
	default:
		k.robots[r.Robot] = true
	}
}

// guessRoster makes a roster of what is stored, which is newer than what was heard. It is good
// only while its broker is out of reach.
func (b *edge) guessRoster(v *roster) {
	v.version, v.guessed = v.kept.version, true
	v.heard = b.now - Instant(v.missed)*Instant(b.cfg.Heartbeat)
	for _, robot := range sortedKeys(v.kept.robots) {
		v.put(&Availability{Robot: robot, Since: v.heard})
	}
}

// keepState stores whether a state that comes through an inbox is true for its client.
func (b *edge) keepState(in *inbox, id, robot string) {
	if in == nil || in.far == nil || !in.stored() {
		return
	}
	r := &StateRecord{Handle: in.handle, ID: id}
	st, kept := in.session.states[id][robot], in.far.kept[id][robot]
	switch is := st != nil && st.over == 0 && st.source == in.key.Source && st.stamp == in.key.Stamp && st.reading.Turn == 0; {
	case is && (kept == nil || kept.seq != st.number()):
		r.Seq, r.Reading, r.Values = st.number(), st.reading, st.values
	case !is && kept != nil:
		r.Reading = &Reading{Robot: robot}
	default:
		return
	}
	in.far.kept.take(r)
	b.record(r)
}

// dropStates forgets the states of a subscription that ends or begins anew.
func (b *edge) dropStates(s *session, id string) {
	delete(s.states, id)
	for _, in := range s.inboxes {
		if in.far != nil && in.far.kept[id] != nil {
			delete(in.far.kept, id)
			b.record(&StatesEnded{Handle: in.handle, ID: id})
		}
	}
}

// recallKept takes the stored states that the client has had, in place of an answer from a
// source broker that is out of reach.
func (b *edge) recallKept(in *inbox) {
	s := in.session
	if in.far == nil || in.ended || in.far.recall.done || !b.rosters[in.key.Source].out || !b.hears(s, in.key.Source) {
		return
	}
	for id, of := range in.far.kept { // each by itself: order decides nothing
		for robot, st := range of {
			if st.seq <= in.buf.last && s.subs[id] != nil && s.states[id][robot] == nil {
				s.states.put(id, robot, &farState{trueState: *st, source: in.key.Source, stamp: in.key.Stamp})
			}
		}
	}
}
