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

// keepState stores that a state which comes through an inbox is true, unless it is stored.
func (b *edge) keepState(in *inbox, id, robot string) {
	if in == nil || in.far == nil || !in.stored() || in.far.kept[id][robot] != nil {
		return
	}
	if st := in.session.states[id][robot]; st != nil && st.over == 0 && st.source == in.key.Source && st.stamp == in.key.Stamp && st.reading.Turn == 0 {
		r := &StateRecord{Handle: in.handle, ID: id, Seq: st.number(), Reading: st.reading, Values: st.values}
		in.far.kept.take(r)
		b.record(r)
	}
}

// unkeepState takes one out of the store.
func (b *edge) unkeepState(in *inbox, id, robot string) {
	if in != nil && in.far != nil && in.far.kept[id][robot] != nil {
		in.far.kept.remove(id, robot)
		b.record(&StateRecord{Handle: in.handle, ID: id, Reading: &Reading{Robot: robot}})
	}
}

// unkeepFalse does so, once a period, for states whose false the client has acknowledged.
func (b *edge) unkeepFalse(in *inbox) {
	s, f := in.session, in.far
	if f == nil || len(f.kept) == 0 || s.blind && !f.recall.done || f.swept || in.buf.num < f.recall.changed {
		return
	}
	f.swept = true
	for _, id := range sortedKeys(f.kept) {
		for _, robot := range sortedKeys(f.kept[id]) {
			if s.states[id][robot] == nil {
				b.unkeepState(in, id, robot)
			}
		}
	}
}

// dropStates forgets the states of a subscription that ends or begins anew.
func (b *edge) dropStates(s *session, id string) {
	delete(s.states, id)
	delete(s.falses, id)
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
