package overlay

import (
	"strings"

	"callboard/subscribe/protocol"
)

// An edge that begins again asks source brokers for their robots and for what is true. One
// of them may have gone down with it, and stay down. For that case alone the edge stores
// the robots' names and the true states: enough to tell away and false. And it stores which
// of them it has told to be false: no source broker knows that these are to be given again.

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

// overMark begins the id under which it is stored that a state was told to be false, as
// number Seq of the source that Values names. No subscription's id has a control character.
const overMark = "\x01"

// keepState has the store say of a state that comes through an inbox that it is true, and
// whether the client was told that it is false.
func (b *edge) keepState(in *inbox, id, robot string) {
	if in == nil || in.far == nil || !in.stored() {
		return
	}
	keep := func(r *StateRecord) {
		in.far.kept.take(r)
		b.record(r)
	}
	st, over := in.session.states[id][robot], in.far.kept[overMark+id][robot]
	if st != nil && (st.source != in.key.Source || st.stamp != in.key.Stamp || st.reading.Turn != 0) {
		st = nil
	}
	if over != nil && (st == nil || st.over != over.seq) {
		b.unkeepState(in, overMark+id, robot)
		b.unkeepState(in, id, robot)
		over = nil
	}
	switch {
	case st == nil || over != nil:
	case st.over != 0:
		keep(&StateRecord{Handle: in.handle, ID: id, Seq: st.seq, Reading: st.reading, Values: st.values})
		keep(&StateRecord{Handle: in.handle, ID: overMark + id, Seq: st.over, Reading: &Reading{Robot: robot}, Values: []byte(st.by)})
	case in.far.kept[id][robot] == nil:
		keep(&StateRecord{Handle: in.handle, ID: id, Seq: st.number(), Reading: st.reading, Values: st.values})
	}
}

// keptOver calls do with the states of an inbox that are stored as told to be false.
func (in *inbox) keptOver(do func(id, robot string, over *trueState)) {
	if in.far == nil || len(in.far.kept) == 0 {
		return
	}
	for _, marked := range sortedKeys(in.far.kept) {
		if id, is := strings.CutPrefix(marked, overMark); is {
			for _, robot := range sortedKeys(in.far.kept[marked]) {
				do(id, robot, in.far.kept[marked][robot])
			}
		}
	}
}

// keepOver brings those up to date.
func (b *edge) keepOver(s *session) {
	for _, in := range s.inboxes {
		in.keptOver(func(id, robot string, _ *trueState) { b.keepState(in, id, robot) })
	}
}

// restoreOver brings them back. The client's hello shows whether it has had the false.
func (s *session) restoreOver(in *inbox) {
	in.keptOver(func(id, robot string, over *trueState) {
		if st := in.far.kept[id][robot]; st != nil && s.subs[id] != nil {
			s.states.put(id, robot, &farState{
				trueState: *st, source: in.key.Source, stamp: in.key.Stamp, over: over.seq, by: string(over.values), unsure: true, at: s.epoch.Attachment,
			})
		}
	})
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
			if s.states[strings.TrimPrefix(id, overMark)][robot] == nil {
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
		if in.far == nil || len(in.far.kept) == 0 {
			continue
		}
		for _, id := range [...]string{overMark + id, id} {
			if in.far.kept[id] != nil {
				delete(in.far.kept, id)
				b.record(&StatesEnded{Handle: in.handle, ID: id})
			}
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
