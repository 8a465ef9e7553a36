package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/selector"
)

// lookUp asks the registry which source brokers a client's set can match.
func (b *edge) lookUp(s *session) {
	if b.networked && s.looksUp() {
		s.lookedUp = false
		b.registry.lookUp(s)
	}
}

// setEdit is a client's change of its set. Looking it up takes no time for the rest of the set (G4).
type setEdit struct {
	before api.Hash
	drop   []string
	put    []*sub
}

// lookUpEdit is lookUp after a change of the set.
func (b *edge) lookUpEdit(s *session, edit setEdit) {
	if b.networked && s.looksUp() && s.lookup == edit.before {
		b.registry.lookUpEdit(s, edit)
	} else {
		b.lookUp(s)
	}
}

// looksUp reports whether a session's set is the client's, and its client here as
// far as is known.
func (s *session) looksUp() bool { return s.elsewhere == 0 && !s.unsure }

// LookUpAll asks again for all clients, once a period.
func (b *edge) LookUpAll() {
	if !b.networked {
		return
	}
	var all []*session
	for _, s := range b.order {
		b.watchPredecessor(s)
		if s.looksUp() {
			all = append(all, s)
		}
		if b.cfg.Fleet { // ends the wait of awaitsSources
			b.retry(s)
		}
	}
	b.registry.lookUpAll(all)
}

// An unanswered lookup is repeated each period. Sets larger than repeatedSet would add to the backlog that
// delays the answer, so they send only their hash, with a version that makes the registry answer.
const (
	repeatedSet    = 8
	outdatedAnswer = 1 // versions are 0 or times
)

// clientLookup says of a client what the registry of mode one is told: with the
// set if it is asked for, or if that registry may not have it.
func (b *edge) clientLookup(s *session, whole bool) api.ClientLookup {
	whole = whole || s.lookup != s.hash || !s.lookedUp && len(s.subs) <= repeatedSet
	c := s.beginLookup()
	c.Whole = whole
	if !whole && !s.lookedUp {
		c.Version = outdatedAnswer
	}
	for _, p := range s.lookupQueue {
		if p.lookup {
			c.Ask = append(c.Ask, p.id)
		}
	}
	if whole {
		for _, sub := range s.sorted() {
			c.Wants = append(c.Wants, sub.want())
		}
		if s.comparing > 0 {
			c.Wants = append(c.Wants, neighboursWant)
		}
	}
	return c
}

// beginLookup notes that the registry is asked about the present set, and returns the question without wants.
func (s *session) beginLookup() api.ClientLookup {
	s.lookup = s.hash
	return api.ClientLookup{Client: s.client, Session: s.birth, Attachment: s.epoch.Attachment, New: s.fresh && !s.settled, Claims: s.fresh || s.claims, Began: s.began, Hash: s.hash, Version: s.answer}
}

// memberOf returns a test for membership in ids.
func memberOf(ids []string) func(string) bool {
	members := make(map[string]bool, len(ids))
	for _, id := range ids {
		members[id] = true
	}
	return func(id string) bool { return members[id] }
}

// OnSources takes the registry's answer: the edge subscribes at the source
// brokers that are new to it.
func (b *edge) OnSources(m *api.Sources) {
	for i := range m.Clients {
		c := &m.Clients[i]
		s := b.sessions[c.Client]
		if s == nil || s.elsewhere != 0 || s.unsure {
			continue
		}
		if c.Newest != (api.Epoch{}) {
			b.AttachedAt(c.Client, c.Newest)
			continue
		}
		if s.birth != c.Session {
			continue
		}
		if c.Forbidden {
			if s.fresh && !s.settled {
				b.expel(s)
			}
			continue
		}
		if s.fresh && !s.settled {
			b.locatePredecessor(s, c.PreviousEdge)
		}
		s.settled, s.claims = true, c.Claims
		if c.Again {
			if c.Hash == s.hash {
				s.lookedUp = false // whole with the next period
				b.lookUp(s)
			}
			continue
		}
		settled := true
		for _, source := range c.Sources {
			settled = b.nameSource(s, source) && settled
		}
		if settled {
			s.answer = c.Version
		} else {
			s.answer = 0 // it is to answer again
		}
		if c.Hash == s.hash {
			s.lookedUp = true
			s.endLookups(len(s.lookupQueue), memberOf(c.Missing))
			b.settlePending(s)
			if b.cfg.Fleet { // see awaitsSources
				b.retry(s)
			}
		} else if len(s.lookupQueue) > 0 && s.lookupQueue[0].set == c.Hash { // later changes are in flight
			s.endLookups(1, memberOf(c.Missing))
			b.settlePending(s)
		}
	}
}

// AttachedAt takes the newest attachment that is known of a client (G2).
func (b *edge) AttachedAt(client string, newest api.Epoch) {
	s := b.sessions[client]
	if s != nil && !s.unsure && newest.Compare(api.Epoch{Attachment: s.epoch.Attachment, Edge: s.epoch.Edge}) > 0 {
		b.attachedElsewhere(s, newest)
	}
}

// PlaceOf returns the attachment of a client that is here as far as is known.
func (b *edge) PlaceOf(client string) (place api.ClientPlace, isHere bool) {
	s := b.sessions[client]
	if s == nil || !s.looksUp() {
		return api.ClientPlace{}, false
	}
	return api.ClientPlace{Client: client, Attachment: s.epoch.Attachment, Began: s.began}, true
}

// untested returns the filters of a session unless the directory of robots was
// searched for its present set.
func (b *edge) untested(s *session) (all []selector.Filter) {
	if s.lookedUp && s.lookup == s.hash {
		return nil
	}
	for _, sub := range s.subs { // all are tested: order decides nothing
		all = append(all, sub.filter())
	}
	if len(all) > 0 && s.comparing > 0 {
		all = append(all, selector.FilterOf(&neighboursWant))
	}
	return all
}

// tested takes note that the directory of robots here was searched for what a
// session wants. What is not settled is to be searched for again.
func (b *edge) tested(s *session, settled bool, missing func(*sub) bool) {
	s.settled, s.claims = true, true
	s.lookup, s.lookedUp = s.hash, settled
	s.endLookups(len(s.lookupQueue), func(id string) bool { return missing(s.subs[id]) })
	b.settlePending(s)
}

// lookAgain has all be looked up again that a session wants.
func (s *session) lookAgain() {
	s.lookedUp = false
}

// AppearedAt has those clients here subscribe at a source broker that can match a
// robot of it, which is new or has changed (6).
func (b *edge) AppearedAt(source api.SourceBroker, r api.Advertisement) {
	mayMatch := func(sub *sub) bool { return sub.filter().MayMatch(&r) }
	b.selectors.NextEvent()
	for _, s := range b.order {
		if !s.looksUp() || !s.selects(&b.selectors, r.Robot) || !s.anySub(mayMatch) && !s.hasNeighbour(&r) {
			continue
		}
		if !b.nameSource(s, source) {
			s.lookAgain()
		}
	}
}

// nameSource makes a key for a source broker that has no live one in this
// session. It returns false if the registry has yet to learn what follows one that
// has ended.
func (b *edge) nameSource(s *session, source api.SourceBroker) bool {
	if s.follower(source.Broker) != nil {
		return true
	}
	if source.Broker == b.cfg.ID {
		if s.local == nil {
			b.enter(s, nil)
		}
		return true
	}
	if slices.ContainsFunc(s.inboxes, func(in *inbox) bool { return in.key.Source == source.Broker && in.key.Stamp >= source.Stamp }) {
		return false
	}
	k := b.pastTombstones(s, api.Key{Client: s.client, Session: s.birth, Source: source.Broker, Stamp: source.Stamp})
	if b.network.IsDead(k) {
		return false
	}
	if source.Stamp <= 0 || source.Broker == "" || len(s.inboxes) >= maxSources {
		return true
	}
	b.beginFar(s, k)
	return true
}
