package overlay

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/network"
)

// dearPeriods is for how many periods a way up is to be dearer than the best path
// before its key moves there.
const dearPeriods = 2

// tooDear reports, once a period, whether a key's way up has been dearer than the best
// path for long enough (H4).
func (b *edge) tooDear(in *inbox, r *network.Route) bool {
	if in.far.dear++; !b.network.Dearer(r) {
		in.far.dear = 0
	}
	return in.far.dear >= dearPeriods
}

// ReviewWays has the keys here that have no way up, or a doubtful one, looked at when the
// step ends: links have changed.
func (b *edge) ReviewWays() {
	for _, s := range b.order {
		for _, in := range s.inboxes {
			if in.far == nil || in.ended {
				continue
			}
			if r := b.network.RouteOf(in.key); r != nil && (r.Up == "" || b.network.Doubtful(r)) {
				b.inReview = append(b.inReview, in)
			}
		}
	}
}

// mendWays looks at them.
func (b *edge) mendWays() {
	for len(b.inReview) > 0 {
		in := b.inReview[0]
		b.inReview = b.inReview[1:]
		b.mendWay(in)
	}
	b.inReview = nil
}

// mayBeStuck is for how many notifications a key asks again when it leaves a doubtful way.
// To ask for all would have a long replay that is under way sent again with each move.
const mayBeStuck = 64

// mendWay renews a key that has lost its way up, if there is a path: once a period (B1), or
// as soon as there is another to try. A doubtful way it leaves (H6).
func (b *edge) mendWay(in *inbox) {
	r := b.network.RouteOf(in.key)
	switch {
	case in.far == nil || in.ended || r == nil || !b.local(r) || b.inboxOf(in.key) != in:
	case r.Up == "":
		if b.network.Reaches(in.key.Source) && (in.far.renewed < b.period || b.network.Untried(r)) {
			b.renew(in)
		}
	case in.far.refused && in.far.renewed < b.period:
		b.renew(in)
	case b.network.Doubtful(r):
		b.improve(in, api.Missing{From: in.buf.Last + 1, To: in.buf.Last + mayBeStuck})
	}
}

// improve subscribes again, along the best path and all the way to the source. Only what is
// missing is sent again: what still comes down the old way ends there with a fetch, which
// this edge answers. If a link of the old way is lost meanwhile nobody says so, since it is
// this key's no more: a gap that stays is renewed sooner.
func (b *edge) improve(in *inbox, missing api.Missing) {
	s := in.session
	b.stats.Improved++
	b.nextRevision(s)
	b.recordSession(s)
	in.far.dear, in.far.moved = 0, true
	m := &api.SubscribeMessage{Key: in.key, Epoch: s.epoch, Num: in.buf.Last, Known: in.known(), Cursor: in.cursor(), Hash: s.hash, Missing: &missing}
	if s.anyUnheard(in.key.Source) { // it may overtake the change that says so
		m.Set = s.whole()
	}
	b.network.Subscribe(m)
}

// renewIfLeftBehind renews a key that has moved, once notifications have come the new way
// for a tenth of a period and older ones are still missing. A way that has become dear is
// often broken already.
func (b *edge) renewIfLeftBehind(in *inbox) {
	switch f := in.far; {
	case !f.moved || len(f.held) == 0 || b.inboxOf(in.key) != in:
		f.overtaken = 0
	case f.overtaken == 0:
		f.overtaken = b.now
	case b.now-f.overtaken >= api.Instant(b.cfg.Heartbeat)/10:
		f.overtaken = 0
		b.renew(in)
	}
}
