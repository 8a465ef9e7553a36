package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
)

// snapshot tracks whether an inbox of a remote source knows the source's states and its
// last number. It stops knowing them when it resumes, renews or meets a gap, and asks
// (Recall) once reconciling needs them.
type snapshot struct {
	stale  bool
	empty  bool        // it became stale with no change subscription, so no state is missing
	since  api.Epoch   // answers to older questions do not count
	hole   uint64      // nor do those that end before this number
	roster uint64      // nor those from before this version of the roster, which has overtaken them
	after  uint64      // parts up to this number have arrived
	last   uint64      // the source's last number, by its latest answer
	asked  api.Instant // the period of the latest question
}

// outdate notes that an inbox may have missed states.
func (b *edge) outdate(in *inbox) {
	if in.far != nil {
		in.far.snapshot = snapshot{stale: true, empty: in.session.changes == 0, since: in.session.epoch}
		b.wake(in.session)
	}
}

// missed notes that numbers up to seq have arrived without their content.
func (b *edge) missed(in *inbox, seq uint64) {
	p := &in.far.snapshot
	if in.session.changes == 0 {
		return
	}
	if seq > p.last && (!p.stale || p.empty) {
		b.outdate(in)
	}
	p.hole = seq
	b.review(in.session)
}

// complete reports whether an inbox's table has the source's states, and asks for them if not.
func (b *edge) complete(in *inbox) bool {
	if in.far == nil {
		return in.ended || in.asked == in.answered
	}
	return in.far.snapshot.empty || b.recall(in)
}

// recall asks for a snapshot, once a period, and reports whether none is needed.
func (b *edge) recall(in *inbox) bool {
	p := &in.far.snapshot
	if p.stale && p.asked < b.period && b.network.Reaches(in.key.Source) {
		p.asked = b.period
		b.network.Route(in.key.Source, &api.Recall{Key: in.key, Epoch: in.session.epoch, After: p.after})
	}
	return !p.stale
}

// OnRecalled takes a part of a snapshot.
func (b *edge) OnRecalled(m *api.Recalled) {
	in := b.inboxOf(m.Asked.Key)
	if in == nil || in.far == nil {
		return
	}
	s, p := in.session, &in.far.snapshot
	if !p.stale || m.Asked.Epoch.Compare(p.since) < 0 || m.Asked.After != p.after || m.Hash != s.hash {
		return
	}
	if m.Last > 0 && !b.admit(in, m.Incarnation) { // every history begins with the empty sequence
		return
	}
	var part []state
	last := m.Last
	for _, h := range m.States {
		if h.Reading != nil && s.subs[h.ID] != nil {
			part = append(part, state{ID: h.ID, Robot: h.Reading.Robot, Value: !h.False, Blind: h.Blind, Seq: h.Seq, Reading: h.Reading, Values: h.Values})
		}
		if m.More {
			last = h.Seq
		}
	}
	in.buf.Roster = max(in.buf.Roster, m.Roster)
	in.far.head = max(in.far.head, m.Last) // as A2, but sooner
	reconcile.ReplaceStates(&in.states, p.after, last, part)
	if last > p.after {
		p.after, p.asked = last, 0
	}
	isOvertaken := m.Version != 0 && m.Version < min(p.roster, b.rosters[in.key.Source].version)
	if !m.More && last >= p.hole && !isOvertaken {
		p.stale = false
		p.last = last
		b.review(s)
	}
	b.recall(in)
}

// sent returns the number up to which nothing waits to be sent.
func (in *inbox) sent() uint64 {
	if i, waits := in.buf.Waits(in.buf.Next); waits {
		return in.buf.Items[i].From - 1
	}
	return in.buf.Last
}

// expects reports whether a reachable source may have notifications that have not arrived.
func (b *edge) expects(in *inbox) bool {
	if in.far == nil || b.rosters[in.key.Source].out || !b.network.Reaches(in.key.Source) {
		return false
	}
	r := b.network.RouteOf(in.key)
	return r == nil || r.Up == "" || !b.recall(in) || in.buf.Last < max(in.far.snapshot.last, in.known())
}

// behind reports whether a source has notifications that the client has yet to get.
// The session is woken when that changes.
func (b *edge) behind(s *session, v *roster) bool {
	for _, in := range s.inboxes {
		if in.key.Source == v.broker && (in.sent() < in.buf.Last || b.expects(in)) {
			in.watched = true
			return true
		}
	}
	return false
}
