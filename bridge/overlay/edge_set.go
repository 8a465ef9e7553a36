package overlay

import (
	"fmt"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/internal/smallmap"
	"callboard/subscribe/protocol"
)

// revisionRoom is how many revisions are left free before each change of a set.
const revisionRoom = 1 << 16

// nextRevision counts the session's revisions: higher than the last, and than any that a lost
// store may have known. Until the client's hello, the set may come from an old store. Its
// revisions then stay in the free range, so that it cannot replace a newer set at a source.
func (b *edge) nextRevision(s *session) {
	s.epoch.Revision++
	if s.greeted {
		s.epoch.Revision = max(s.epoch.Revision, uint64(max(b.now, 0)))
	}
}

// reviseSet returns the revision of a change that the client makes to its set.
func (b *edge) reviseSet(s *session) uint64 {
	s.epoch.Revision += revisionRoom
	b.nextRevision(s)
	return s.epoch.Revision
}

// addSub puts a subscription into the set, in the place of one of the same id
// that it updates.
func (b *edge) addSub(s *session, subscription *api.Subscription, hash api.Hash, revision uint64) *sub {
	old := s.subs[subscription.ID]
	added := b.putSub(s.set, subscription, hash, revision)
	if old == nil {
		added.since = s.endedAt
	} else {
		b.dropStates(s, old)
		reconcile.Repeat(&s.belief, old.ID)
	}
	if !s.anonymous {
		b.record(&api.SubscriptionRecord{Client: s.client, Born: added.born, Subscription: subscription})
	}
	return added
}

// endSub takes a subscription out of the set for good.
func (b *edge) endSub(s *session, old *sub) {
	b.takeSub(s.set, old)
	b.dropStates(s, old)
	reconcile.Forget(&s.belief, old.ID)
	s.endedAt = s.epoch
	s.ends++
	for s.awaitsSubscribed(old.ID) {
		s.removePending(s.pending[old.ID][0])
	}
	if !s.anonymous {
		b.record(&api.SubscriptionEnded{Client: s.client, ID: old.ID})
	}
}

func (b *edge) subscribe(in *api.Subscribe) {
	id := in.Subscription.ID
	s := b.attached(in.Conn, id)
	if s == nil {
		return
	}
	if wrong := checkID("id", id); wrong != "" {
		b.fail(in.Conn, id, protocol.BadMessage, "%s", wrong)
		return
	}
	if s.subs[id] != nil {
		b.fail(in.Conn, id, protocol.Conflict, "the id %q is in use; unsubscribe it first, or update it", api.Clip(id))
		return
	}
	if len(s.subs) >= b.cfg.Subscriptions {
		b.fail(in.Conn, id, protocol.Overloaded, "the client has %d subscriptions, which is the limit", len(s.subs))
		return
	}
	if b.busy(s, in.Conn, id) {
		return
	}
	if b.refused(s, in.Conn, in.Subscription, nil) {
		return
	}
	before := s.hash
	added := b.addSub(s, in.Subscription, in.Subscription.Hash(), b.reviseSet(s))
	b.changeSet(s, before, nil, []*sub{added}, []*sub{added}, false)
}

// refused refuses a subscription for which the limits leave no room. It comes
// in place of an old one, if that is not nil.
func (b *edge) refused(s *session, c api.Conn, sub *api.Subscription, old *sub) bool {
	var more usage
	more.count(sub, 1)
	if old != nil {
		more.count(old.Subscription, -1)
	}
	refusal := b.setFits(s.bytes + int(more.texts))
	if refusal == nil {
		refusal = b.hasRoomFor(more)
	}
	if refusal == nil {
		refusal = b.statesFit(s.set, sub, old)
	}
	if refusal == nil {
		return false
	}
	b.fail(c, sub.ID, refusal.Code, "%s", refusal.Message)
	return true
}

// busy refuses a change while more than a set's worth of them waits for the matcher.
func (b *edge) busy(s *session, c api.Conn, id string) bool {
	if s.pendingCount < b.cfg.Subscriptions+1000 {
		return false
	}
	b.fail(c, id, protocol.Overloaded, "%d changes of the client's subscriptions wait to be answered, which is the limit", s.pendingCount)
	return true
}

func (b *edge) update(in *api.Update) {
	id := in.Subscription.ID
	s := b.attached(in.Conn, id)
	if s == nil {
		return
	}
	old := s.subs[id]
	if old == nil {
		b.fail(in.Conn, id, protocol.NotFound, "there is no subscription %q to update", api.Clip(id))
		return
	}
	if b.busy(s, in.Conn, id) {
		return
	}
	hash := in.Subscription.Hash()
	if hash == old.hash {
		old.updated = true
		b.changeSet(s, s.hash, nil, nil, []*sub{old}, false)
		return
	}
	if b.refused(s, in.Conn, in.Subscription, old) {
		return
	}
	before := s.hash
	added := b.addSub(s, in.Subscription, hash, b.reviseSet(s))
	added.updated = true
	b.changeSet(s, before, nil, []*sub{added}, []*sub{added}, false)
}

func (b *edge) unsubscribe(in *api.Unsubscribe) {
	s := b.attached(in.Conn, in.ID)
	if s == nil {
		return
	}
	reply := &protocol.Reply{Op: protocol.OpReply, ID: in.ID, OK: true}
	if old := s.subs[in.ID]; old == nil {
		reply.OK, reply.Error = false, &protocol.ErrorInfo{Code: protocol.NotFound, Message: "there is no subscription \"" + api.Clip(in.ID) + "\""}
	} else {
		b.settleEnding(s, in.ID)
		before := s.hash
		b.reviseSet(s)
		b.recordSession(s)
		b.endSub(s, old)
		reconcile.Keep(&s.belief, s.wants)
		b.changeSet(s, before, []string{in.ID}, nil, nil, false)
	}
	b.send(in.Conn, reply)
}

// changeSet brings a change of a session's set to the source brokers (S3, S7)
// and sees that subscribed follows for those to be told. What hello changes
// has gone to those elsewhere.
func (b *edge) changeSet(s *session, before api.Hash, drop []string, put, tell []*sub, hello bool) {
	warning := b.registryWarning()
	for _, sub := range tell {
		p := &pending{id: sub.ID, set: s.hash, hello: hello, fresh: !hello && (s.selectors.Uses(sub.selector) == 1 || sub.Compares), since: b.now}
		p.warning = warning
		p.lookup = b.networked && warning == "" && !hello && s.hash != before
		p.counts = !hello
		s.addPending(p)
	}
	if s.local == nil && slices.ContainsFunc(put, b.source.canMatch) { // of the others it is known that none can
		b.enter(s, tell)
	} else if s.local != nil {
		b.change(s, drop, put, tell)
	}
	if s.local != nil {
		for _, p := range s.answerQueue[len(s.answerQueue)-len(tell):] {
			p.ask = s.local.asked
		}
	}
	if !hello && s.hash != before {
		b.changeElsewhere(s, before, drop, put)
	}
	if s.local == nil || b.networked {
		b.settlePending(s)
	}
}

// changeElsewhere brings a change of the set to the other source brokers that
// the session has keys to, and asks the registry for more.
func (b *edge) changeElsewhere(s *session, before api.Hash, drop []string, put []*sub) {
	var c *api.SetChange
	var missing *api.Missing
	if slices.ContainsFunc(put, func(sub *sub) bool { return sub.since != api.Epoch{} }) {
		missing = &api.Missing{} // as in beginFar: an older edge may have brought an equal set
	}
	for _, in := range slices.Clone(s.inboxes) {
		if in.far != nil && !in.ended {
			if c == nil {
				c = change(before, drop, put)
			}
			b.subscribeFar(s, in.key, resumed{num: in.buf.Num}, before, c, missing)
		}
	}
	b.lookUpEdit(s, setEdit{before, drop, put})
}

// uncounted reports whether another source broker has yet to tell how many of
// its robots match.
func (s *session) uncounted(id string) bool {
	sub := s.subs[id]
	return sub != nil && slices.ContainsFunc(s.inboxes, func(in *inbox) bool {
		return in.far != nil && !slices.ContainsFunc(sub.counted, func(c sourceCount) bool { return c.source == in.key.Source })
	})
}

// The warnings of a subscription whose sources could not be looked up.
const (
	RegistryUnreachable = "the registry is unreachable: robots of other brokers are found when it is back"
	RegistryLate        = "the registry has not answered yet: robots of other brokers are found when it does"
)

// RegistrySubstituted is the warning of a subscription that a substitute for the registry has looked up (G5).
const RegistrySubstituted = "the configured registry is unreachable: robots of brokers that name it, or run 0.8, are found when it is back"

// tellSubscribed says that a subscription is in force.
func (b *edge) tellSubscribed(s *session, p *pending) {
	sub := s.subs[p.id]
	if sub == nil || s.conn == nil {
		return
	}
	message := &protocol.Subscribed{Op: protocol.OpSubscribed, ID: sub.ID, Sources: []string{}, Robots: sub.robots()}
	for _, in := range s.inboxes {
		if !in.ended {
			message.Sources = append(message.Sources, in.word)
		}
	}
	if p.warning != "" && !p.hello { // G3
		message.Sources = []string{}
		message.Warning = p.warning
	} else if b.registry.AbsentRegistry() != "" && !p.hello {
		message.Warning = RegistrySubstituted
	} else if source := s.unaware(sub); source != "" && !p.hello && !(s.reports && toChanges(sub)) {
		message.Warning = fmt.Sprintf("%s has not received the subscription yet: if this broker stops or the client moves before then, its state there is reported only when it changes", source)
	} else if (p.missing || !b.networked) && !b.source.canMatch(sub) {
		message.Warning = "no registered robot can match this subscription"
	}
	b.send(s.conn.id, message)
	b.retryAfterAnswer(s)
	if p.fresh {
		b.reviewSelected(s, sub)
	}
}

// announce sends the pending subscribed of the subscriptions that a local notification
// is about to name, without waiting for other brokers. It reports whether any was pending.
func (b *edge) announce(in *inbox, names []protocol.Matched) bool {
	pending := in != nil && b.networked && len(in.session.pending) > 0
	if pending {
		b.settleNamed(in.session, names)
	}
	return pending
}

// becomeReady lets notifications go: all that hello listed has had its subscribed.
func (b *edge) becomeReady(s *session) {
	s.conn.ready = true
	b.review(s)
	b.reconcile(s)
	if s.anySub(func(sub *sub) bool { return sub.untold != nil }) {
		for _, sub := range s.sorted() {
			if sub.untold != nil {
				b.send(s.conn.id, sub.untold)
				sub.untold = nil
			}
		}
	}
	for _, in := range slices.Clone(s.inboxes) { // one that has ended may go
		b.pump(in)
	}
}

// tellFailed tells a subscription's owner that it failed, once.
func (b *edge) tellFailed(s *session, sub *sub, message *protocol.Error) {
	if sub.failed && message.Code != protocol.TooCostly { // an earlier error must not hide the loss of history
		return
	}
	sub.failed = true
	if s.conn != nil && s.conn.ready {
		b.send(s.conn.id, message)
	} else {
		sub.untold = message
	}
}

// heardOf takes note that a source broker tests readings by a set, or by a later one.
func (s *session) heardOf(source api.BrokerID, set api.Epoch) {
	smallmap.Put(&s.tested, source, api.Later(smallmap.Get(&s.tested, source), set))
}

// unheard reports whether a source broker that tests by a set may not have heard that
// the subscription is another one than before.
func (s *sub) unheard(tested api.Epoch) bool { return s.began().Compare(tested) > 0 }

// anyUnheard reports whether some subscription, of any trigger, may have begun after the
// last set that a source broker has heard of.
func (s *session) anyUnheard(source api.BrokerID) bool {
	tested := smallmap.Get(&s.tested, source)
	return s.anySub(func(sub *sub) bool { return sub.since.Compare(tested) > 0 })
}

// unaware returns a source broker in use that may not have heard so; "" if there is none.
func (s *session) unaware(sub *sub) api.BrokerID {
	for _, in := range s.inboxes {
		if in.far != nil && !in.ended && sub.unheard(smallmap.Get(&s.tested, in.key.Source)) {
			return in.key.Source
		}
	}
	return ""
}

// dropStates forgets what remote sources said of a subscription that ends or changes.
func (b *edge) dropStates(s *session, old *sub) {
	for _, in := range s.inboxes {
		if in.far != nil {
			reconcile.ForgetInTable(&in.states, old.ID)
			if p := &in.far.snapshot; p.stale && !p.empty {
				b.outdate(in)
			}
		}
	}
}
