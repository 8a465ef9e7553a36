package overlay

import (
	"cmp"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// lookAhead is how many waiting changes settlePending skips. Matchers and the registry answer in
// order, so the changes after those nearly always wait too. Each period examines all of them.
const lookAhead = 16

// pending is a subscribed that waits for the matcher.
type pending struct {
	id    string
	set   api.Hash // after the change
	ask   uint64   // of the entry's installs: the one whose answer counts its robots
	hello bool     // the connection is ready when there is no such one any more
	fresh bool     // the client has no other subscription to the same robots
	done  bool     // it was answered or has ended, and only awaits removal from the queue

	lookup  bool        // it waits for the registry
	missing bool        // which knows no robot that it can match
	warning string      // or why it has not answered
	counts  bool        // it waits for the counts of other source brokers
	since   api.Instant // see settleLate
}

// unanswered holds a session's changes that await their subscribed. All lists are oldest first.
type unanswered struct {
	pending      map[string][]*pending // by subscription
	pendingCount int
	answerQueue  []*pending
	lookupQueue  []*pending // those that may wait for the registry
}

func (u *unanswered) addPending(p *pending) {
	if u.pending == nil {
		u.pending = map[string][]*pending{}
	}
	u.pending[p.id] = append(u.pending[p.id], p)
	u.pendingCount++
	u.answerQueue = append(u.answerQueue, p)
	if p.lookup {
		u.lookupQueue = append(u.lookupQueue, p)
	}
}

func (u *unanswered) removePending(p *pending) {
	p.done = true
	p.lookup = false
	u.pendingCount--
	switch same := u.pending[p.id]; {
	case len(same) == 1:
		delete(u.pending, p.id)
	case same[0] == p:
		u.pending[p.id] = same[1:]
	default:
		u.pending[p.id] = slices.DeleteFunc(same, func(other *pending) bool { return other == p })
	}
}

// awaitsSubscribed reports whether a subscription's subscribed has yet to be sent.
func (u *unanswered) awaitsSubscribed(id string) bool { return len(u.pending[id]) > 0 }

// endLookups takes the registry's answer for the oldest count changes that wait for it.
func (u *unanswered) endLookups(count int, missing func(id string) bool) {
	for _, p := range u.lookupQueue[:count] {
		if p.lookup {
			p.lookup = false
			p.missing = missing(p.id)
		}
	}
	u.lookupQueue = u.lookupQueue[count:]
}

// mustWait reports whether a change lacks an answer of a matcher or the registry.
func (s *session) mustWait(p *pending) bool {
	installing := s.local != nil && p.ask > s.local.answered
	return installing || p.lookup || p.counts && s.uncounted(p.id)
}

// settlePending confirms the subscriptions that are in force now. The client
// is ready for notifications when all that its hello listed are.
func (b *edge) settlePending(s *session) { b.settleQueue(s, lookAhead) }

// settleQueue answers changes until it has skipped limit of them.
func (b *edge) settleQueue(s *session, limit int) {
	waiting := s.answerQueue[:0]
	next := 0
	for ; next < len(s.answerQueue) && len(waiting) < limit; next++ {
		if p := s.answerQueue[next]; !b.settleOne(s, p) {
			waiting = append(waiting, p)
		}
	}
	awaitsHello := slices.ContainsFunc(waiting, func(p *pending) bool { return p.hello }) // those come first
	s.answerQueue = s.answerQueue[next-len(waiting):]
	copy(s.answerQueue, waiting)
	if s.pendingCount == 0 {
		s.unanswered = unanswered{}
	}
	if s.conn != nil && !s.conn.ready && s.conn.welcomed && !awaitsHello {
		b.becomeReady(s)
	}
}

// settleOne answers a change if it can, and reports whether the change is done.
func (b *edge) settleOne(s *session, p *pending) bool {
	if !p.done && !s.mustWait(p) {
		s.removePending(p)
		b.tellSubscribed(s, p)
	}
	return p.done
}

// settleNamed sends the subscribed of subscriptions before their first notification.
func (b *edge) settleNamed(s *session, names []protocol.Matched) {
	if len(s.pending) == 0 {
		return
	}
	var named []*pending
	for _, name := range names {
		named = append(named, s.pending[name.ID]...)
	}
	for _, p := range named {
		p.lookup = false
		p.counts = false
	}
	b.settlePending(s)
	for _, p := range named { // those beyond lookAhead
		b.settleOne(s, p)
	}
}

// settleEnding answers the changes of a subscription that ends now: each
// subscribe and update has its subscribed, before the reply to what ends it.
func (b *edge) settleEnding(s *session, id string) {
	for _, p := range s.pending[id] {
		p.fresh = false // its robots' events are not wanted any more
		b.tellSubscribed(s, p)
	}
}

// lookupPatience is for how many periods a change waits for a registry that is answering earlier ones.
const lookupPatience = 30

// registryWarning returns why no answer of the registry is to be expected soon, or "".
func (b *edge) registryWarning() string {
	switch {
	case !b.networked || !b.registry.Away():
		return ""
	case b.registry.Reachable():
		return RegistryLate
	}
	return RegistryUnreachable
}

// settleLate answers the changes that have waited for other brokers for a period. They wait longer
// for a registry that is only busy.
func (b *edge) settleLate(s *session) {
	if len(s.answerQueue) == 0 {
		return
	}
	period := api.Instant(b.cfg.Heartbeat)
	warning := b.registryWarning()
	for _, p := range s.answerQueue {
		waited := b.now - p.since
		if waited < period || p.lookup && warning == "" && waited < lookupPatience*period {
			continue
		}
		if p.lookup {
			p.warning = cmp.Or(warning, RegistryLate)
		}
		p.lookup = false
		p.counts = false
	}
	s.lookupQueue = slices.DeleteFunc(s.lookupQueue, func(p *pending) bool { return !p.lookup })
	b.settleQueue(s, len(s.answerQueue))
}

// retryAfterAnswer wakes a session that may have waited for the answer to a change. A retry visits every
// waiting robot, so a burst of changes leaves it to its last answers, or to the next period.
func (b *edge) retryAfterAnswer(s *session) {
	if s.pendingCount <= lookAhead {
		b.retry(s)
	}
}

// reviewSelected has the robots of a new subscription reconciled.
func (b *edge) reviewSelected(s *session, sub *sub) {
	names := sub.selector.Names()
	if names == nil || sub.Compares {
		b.review(s)
		return
	}
	for _, robot := range names {
		s.work.Mark(robot)
	}
	b.touch(s)
}
