package overlay

import (
	"math"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// An inbox holds items of one history (A3). Only the source can confirm that another
// incarnation continues it.

// cursor returns the position that the inbox or its client has reached.
func (in *inbox) cursor() protocol.Cursor {
	return protocol.Cursor{Incarnation: in.history.Current(), Seq: max(in.buf.Last, in.client.Seq)}
}

// admit reports whether what an incarnation has sent belongs to the inbox's history.
// Otherwise the source is asked.
func (b *edge) admit(in *inbox, incarnation uint64) bool {
	switch {
	case incarnation == in.history.Current():
	case len(in.history) == 0:
		in.history = reconcile.History{{Incarnation: incarnation, First: 1}}
	default:
		if !in.far.refused {
			in.far.refused, b.inReview = true, append(b.inReview, in)
		}
		return false
	}
	return true
}

// onFork continues in the source's new incarnation, unless the histories have diverged.
// A renewal then ends the key.
func (b *edge) onFork(in *inbox, m *api.ForkMessage) {
	switch c := in.cursor(); {
	case c.Incarnation != m.From.Incarnation:
	case c.Seq > m.From.Seq:
		b.admit(in, m.Incarnation)
	default:
		in.history = append(in.history[max(0, len(in.history)-maxForks):], reconcile.Fork{Incarnation: m.Incarnation, First: m.From.Seq + 1})
		for n := len(in.far.held); n > 0 && in.far.held[n-1].To > m.From.Seq; n-- {
			b.unhold(in, &in.far.held[n-1])
			in.far.held, in.far.refused = in.far.held[:n-1], true
		}
		reconcile.ReplaceStates(&in.states, m.From.Seq, math.MaxUint64, nil)
		b.outdate(in)
		b.inReview = append(b.inReview, in)
	}
}

// diverges reports whether a sequence does not continue what a client has received.
func (q *sequence) diverges(c protocol.Cursor) bool {
	if q.own {
		return q.history.Diverges(c, q.buf.Last)
	}
	return len(q.history) > 0 && q.history.Diverges(c, math.MaxUint64)
}

// resumeAt continues an inbox where a hello says.
func (in *inbox) resumeAt(num uint64, c protocol.Cursor) {
	in.told, in.resumed, in.client, in.roster = num, num, c, 0
	if !in.own && len(in.history) == 0 && c.Incarnation != 0 && c.Seq > 0 {
		in.history = reconcile.History{{Incarnation: c.Incarnation, First: 1}}
	}
}

// unlistedNum returns the number after which a key continues if the hello does not list it. A
// client that reports a belief lists every live key that it knows. It has therefore resumed from
// an older state, and gets a gap for what was acknowledged since.
func (in *inbox) unlistedNum() uint64 {
	if in.session.reports && !in.ended {
		return 0
	}
	return in.buf.Num
}

// tellIncarnation brings a client's cursor up to date, before its next number.
func (b *edge) tellIncarnation(in *inbox) {
	if now := in.history.Current(); now != in.client.Incarnation && now != 0 && in.session.reports {
		in.client.Incarnation = now
		b.send(in.session.conn.id, &protocol.Seen{Op: protocol.OpSeen, Seen: protocol.Versions{}, Incarnations: map[string]uint64{in.word: now}})
	}
}

// endRevived ends a session's key at this broker if its hello shows that a rollback has undone
// the key's end (source_revived.go). Omitting the key does not: a program may resume from an older saved state.
func (b *edge) endRevived(s *session, nums []resumed) {
	q, epoch := b.source.home(api.Key{Client: s.client, Session: s.birth, Source: b.cfg.ID})
	if q == nil || q.inbox == nil && epoch.Compare(s.epoch) >= 0 { // S1
		return
	}
	listed := slices.ContainsFunc(nums, func(r resumed) bool { return r.source == b.cfg.ID && r.stamp == q.key.Stamp })
	ahead := slices.ContainsFunc(nums, func(r resumed) bool {
		return r.source == b.cfg.ID && b.source.supersedes(r.stamp, max(r.num, r.cursor.Seq), q.key)
	})
	if listed || !ahead {
		return
	}
	b.source.outlive(q.key)
	if q.inbox != nil {
		b.dropKey(q.inbox)
	} else {
		b.source.unsubscribe(q)
	}
	b.forgotten(s, q.key, 0)
}
