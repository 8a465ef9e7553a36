package overlay

import (
	"iter"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// An edge keeps a roster of each source broker that its clients have keys at. It asks for
// changes once a period, so a lost message only delays them.

// outPeriods is how many answers in a row may be missing until a source broker
// is out of reach. Periods are counted and not time, so that a broker that
// stood still itself looks at what has come meanwhile first.
const outPeriods = 3

// roster returns a source broker's roster, a new one if need be.
func (b *edge) roster(id api.BrokerID) *roster {
	if b.rosters[id] == nil {
		b.rosters[id] = newRoster(id)
	}
	return b.rosters[id]
}

// use counts an inbox of a key of a source broker, whose robots are watched
// while there are such.
func (b *edge) use(id api.BrokerID) {
	v := b.roster(id)
	if v.users++; v.users == 1 {
		v.missed, v.out, v.stale = 0, false, true
		if b.started {
			b.watch(v)
		}
	}
}

func (b *edge) unuse(id api.BrokerID) {
	if v := b.rosters[id]; v != nil {
		v.users--
	}
}

func (b *edge) watch(v *roster) {
	if b.network.Reaches(v.broker) {
		m := &api.Watch{Version: v.version, Asked: v.asked}
		if v.guessed {
			m.Version = 0
		}
		b.registry.Watch(v.broker, m, v.heardOf() && v.asked == v.answered)
	}
}

// passRosters asks again, once a period, and finds out who does not answer.
func (b *edge) passRosters() {
	for _, id := range base.SortedKeys(b.rosters) {
		v := b.rosters[id]
		switch {
		case id == b.cfg.ID:
			continue
		case v.users == 0:
			if v.version == 0 || !b.network.Knows(id) {
				b.dropRoster(v)
			}
			continue
		case v.out && v.version == 0:
			b.registry.AskOthers(id, 0)
		case v.missed < outPeriods || v.out:
		default:
			if v.version < v.kept.version {
				b.guessRoster(v)
			}
			v.out, v.stale = true, false
			v.heard = max(v.heard, b.now-api.Instant(v.missed+1)*api.Instant(b.cfg.Heartbeat))
			b.tellReach(v)
			b.registry.AskOthers(id, v.version)
		}
		v.missed++
		b.watch(v)
	}
}

// OnAskOther answers with what is known of another source broker's robots, if that is
// newer than what whoever asks knows.
func (b *edge) OnAskOther(from api.BrokerID, ask *api.Watch) {
	if v := b.rosters[ask.Of]; v != nil && !v.guessed && v.version > ask.Version && ask.Of != b.cfg.ID {
		m := &api.Robots{Of: ask.Of, Version: v.version, Whole: true}
		for _, name := range v.names {
			m.Robots = append(m.Robots, *v.robots[name])
		}
		b.network.Route(from, m)
	}
}

// onOther takes what another broker knows of the robots of a source broker that does
// not answer, if that is newer than what is known here.
func (b *edge) onOther(m *api.Robots) {
	v := b.rosterFor(m.Of, m)
	switch {
	case v == nil || m.Version <= v.version:
	case v.out:
		b.updateRoster(v, m)
	case v.version == 0:
		v.heard = b.now
		v.replace(m)
		b.keepRoster(v, m)
	}
}

// watchAgain asks at once, now that paths have changed: a source broker may have
// begun another life.
func (b *edge) watchAgain() {
	b.retryAll()
	for _, id := range base.SortedKeys(b.rosters) {
		if v := b.rosters[id]; v.users > 0 && id != b.cfg.ID {
			b.watch(v)
		}
	}
}

// OnKnown takes what a bulletin says of a source broker's robots, unless that broker
// was out of reach: then it has to say itself that it is back, since the bulletin may
// be of an earlier life. It also has to say itself that its version has decreased, since
// its answers can overtake its bulletin.
func (b *edge) OnKnown(id api.BrokerID, m *api.Robots) {
	if v := b.rosters[id]; v != nil && v.heardOf() && m.Version >= v.version {
		b.OnRobots(id, m)
	} else if v != nil && v.out {
		b.registry.AskOthers(id, v.version) // it may name more robots that are away
	}
}

// OnRobots takes what a source broker says of its robots.
func (b *edge) OnRobots(from api.BrokerID, m *api.Robots) {
	if m.Of != "" {
		b.onOther(m)
		return
	}
	v := b.rosterFor(from, m)
	if v == nil || m.Version == 0 || v.guessed && !m.Whole || v.overtook(m) {
		return
	}
	back := v.out
	overdue := !v.heardOf()
	v.missed, v.heard, v.out = 0, b.now, false
	answers := m.Asked == v.asked && v.answered != v.asked
	if answers {
		v.answered = v.asked
	}
	switch follows := m.Whole || m.From <= v.version && m.Version >= v.version; {
	case follows && v.stale:
		b.beginRoster(v, m)
	case follows:
		b.updateRoster(v, m)
	case m.From > v.version:
		b.watch(v) // something between was lost
	}
	if back {
		b.tellReach(v)
	}
	if answers || overdue {
		b.retryAll()
	}
}

// retryAll wakes all sessions that wait.
func (b *edge) retryAll() {
	for _, s := range b.order {
		b.retry(s)
	}
}

// hasVersion reports whether a roster is as new as a version, and asks for it if not.
// A source whose clock was set back answers with a lower one.
func (b *edge) hasVersion(v *roster, version uint64) bool {
	if version <= v.version || version == v.answered || v.broker == b.cfg.ID {
		return true
	}
	if v.asked == v.answered {
		v.asked = version
		b.watch(v)
	}
	return false
}

// rosterFor returns the roster that a word of a source broker's robots belongs to; nil
// if there is none and the word is not of all of them. What is heard is kept, whether
// a client needs it now or not: this edge asked for a client that has left, or in an
// earlier life, and another edge may ask for what this one has heard.
func (b *edge) rosterFor(id api.BrokerID, m *api.Robots) *roster {
	v := b.rosters[id]
	if v == nil && (m.Whole || m.From == 0) && b.network.Knows(id) {
		v = b.roster(id)
	}
	return v
}

func (b *edge) updateRoster(v *roster, m *api.Robots) {
	v.version = m.Version
	named := map[string]bool{}
	var all []reconcile.Event
	for i := range m.Robots {
		a := &m.Robots[i]
		named[a.Robot] = true
		old := v.robots[a.Robot]
		if old != nil && (*old == *a || a.Changed < old.Changed && !m.Whole) {
			continue
		}
		v.put(a)
		all = appendEvents(all, a, old)
	}
	if m.Whole {
		all = append(all, b.removeUnnamed(v, named)...)
	}
	b.keepRoster(v, m)
	b.queue(v, all)
}

// removeUnnamed removes the entries that a whole roster lacks, and returns the events of that.
// A departure has been reported already, and the event of a robot covers its devices.
func (b *edge) removeUnnamed(v *roster, named map[string]bool) (events []reconcile.Event) {
	v.removeFunc(func(name string) bool {
		if named[name] {
			return false
		}
		old := v.robots[name]
		robot, device := protocol.SplitAwayName(name)
		isReported := old.Removed || old.Left || device != "" && !named[robot]
		if !isReported {
			events = appendEvents(events, &api.Availability{Robot: name, Since: b.now, Changed: v.version, Gone: v.version}, old)
		}
		return true
	})
	return events
}

// beginRoster takes the first word of a source broker's robots since the roster
// came into use.
func (b *edge) beginRoster(v *roster, m *api.Robots) {
	v.stale = false
	v.replace(m)
	b.keepRoster(v, m)
	for _, s := range b.order {
		if s.follows(b, v.broker) {
			s.feed(v.broker).Unload()
			b.review(s)
		}
	}
}

// tellReach has clients reconciled whose source has become unreachable, or is back.
func (b *edge) tellReach(v *roster) {
	for _, s := range b.order {
		if in := s.follower(v.broker); in != nil {
			b.outdate(in)
		}
		if s.follows(b, v.broker) {
			b.review(s)
		}
	}
}

// follows reports whether a client is told of a broker's robots.
func (s *session) follows(b *edge, id api.BrokerID) bool {
	return id == b.cfg.ID || s.hasKeyAt(id) || s.watched(id) != 0
}

func (s *session) hasKeyAt(id api.BrokerID) bool {
	return slices.ContainsFunc(s.inboxes, func(in *inbox) bool { return in.key.Source == id })
}

// watched returns the stamp with which a client's belief names a broker, or 0.
func (s *session) watched(id api.BrokerID) api.Stamp {
	if at := slices.IndexFunc(s.watches, func(w api.SourceBroker) bool { return w.Broker == id }); at >= 0 {
		return s.watches[at].Stamp
	}
	return 0
}

// rostersOf lists the rosters that a client follows.
func (b *edge) rostersOf(s *session) iter.Seq[*roster] {
	return func(yield func(*roster) bool) {
		if !yield(b.rosters[b.cfg.ID]) {
			return
		}
		for i, in := range s.inboxes {
			id := in.key.Source
			if id != b.cfg.ID && (i == 0 || s.inboxes[i-1].key.Source != id) && !yield(b.rosters[id]) {
				return
			}
		}
		for _, w := range s.watches {
			if !s.hasKeyAt(w.Broker) && !yield(b.rosters[w.Broker]) {
				return
			}
		}
	}
}

// wordOf returns the word by which a client knows a source broker.
func (b *edge) wordOf(s *session, id api.BrokerID) (word string) {
	if id == b.cfg.ID {
		word = api.SourceWord(id, b.source.Present())
	} else if stamp := s.watched(id); stamp != 0 {
		word = api.SourceWord(id, stamp)
	}
	for _, in := range s.inboxes {
		if in.key.Source == id && (word == "" || !in.ended) {
			word = in.word
		}
	}
	return word
}

// keptRoster is what the store has of a roster: the names, for an edge that restarts while
// their source is down.
type keptRoster struct {
	version uint64
	robots  map[string]bool
}

// keepRoster stores what a message has changed. Robots of a fleet need none: another
// broker tells of them.
func (b *edge) keepRoster(v *roster, m *api.Robots) {
	if v.guessed = false; v.version < v.kept.version { // hearsay from before
		return
	}
	for i := range m.Robots {
		if robot, device := protocol.SplitAwayName(m.Robots[i].Robot); device == "" && m.Robots[i].Turn == 0 && !v.kept.robots[robot] {
			b.keep(v, &api.RosterRecord{Source: v.broker, Robot: robot, IsListed: true})
		}
	}
	if m.Whole {
		for _, robot := range base.SortedKeys(v.kept.robots) {
			if v.robots[robot] == nil {
				b.keep(v, &api.RosterRecord{Source: v.broker, Robot: robot})
			}
		}
	}
	version := v.version
	if len(v.kept.robots) == 0 {
		version = 0
	}
	if version != v.kept.version {
		b.keep(v, &api.RosterRecord{Source: v.broker, Version: version})
	}
}

// dropRoster forgets a roster, in the store too.
func (b *edge) dropRoster(v *roster) {
	delete(b.rosters, v.broker)
	b.keepRoster(&roster{broker: v.broker, version: v.kept.version, kept: v.kept}, &api.Robots{Whole: true})
}

func (b *edge) keep(v *roster, r *api.RosterRecord) {
	v.kept.take(r)
	b.record(r)
}

func (k *keptRoster) take(r *api.RosterRecord) {
	switch {
	case r.Robot == "":
		k.version = r.Version
	case !r.IsListed:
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
	v.heard = b.now - api.Instant(v.missed)*api.Instant(b.cfg.Heartbeat)
	for _, robot := range base.SortedKeys(v.kept.robots) {
		v.put(&api.Availability{Robot: robot, Since: v.heard})
	}
}
