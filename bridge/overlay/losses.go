package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
)

// An eviction is not yet a loss: a link or another broker may still deliver its copy, and source and
// edge may evict the same notification. So a gap counts when its client is sent it, or when its
// sequence ends without that. Until then, it is unreported.

// numbers is a range of a sequence, with both ends.
type numbers struct{ from, to uint64 }

// countOutside returns how many of the numbers are in none of some disjoint ranges.
func (n numbers) countOutside(ranges []numbers) uint64 {
	count := n.to - n.from + 1
	for _, r := range ranges {
		if from, to := max(n.from, r.from), min(n.to, r.to); from <= to {
			count -= to - from + 1
		}
	}
	return count
}

// countGap counts a gap that the client is sent. A later connection may get it again, and longer at either end.
func (b *step) countGap(in *inbox, gap numbers, why api.Why) {
	if why == api.WhyAcknowledged {
		return
	}
	fresh := gap.countOutside(in.counted)
	in.session.lost += fresh
	b.stats.Lost.Add(why, fresh)
	in.counted = slices.DeleteFunc(in.counted, func(r numbers) bool {
		return r.to <= in.buf.Num || r.from <= gap.to && gap.from <= r.to
	})
	in.counted = append(in.counted, gap)
}

// unreported counts the numbers in the gaps that wait and were never sent. If the edge is
// elsewhere, it answers for the numbers that have left this broker.
func (q *sequence) unreported() (lost api.Losses) {
	after := q.outside
	var counted []numbers
	if in := q.inbox; in != nil {
		after = in.told
		counted = in.counted
	}
	for i, ok := q.buf.Waits(q.buf.Next); ok && after < q.buf.GapsTo; i, ok = q.buf.Waits(i + 1) {
		it := &q.buf.Items[i]
		if it.Gap() && it.To() > after && it.Why != api.WhyAcknowledged {
			lost.Add(it.Why, numbers{after + 1, it.To()}.countOutside(counted))
		}
		after = max(after, it.To())
	}
	return lost
}

// countUnreported counts the gaps of a sequence that is about to end.
func (b *step) countUnreported(q *sequence) {
	if !b.started {
		return
	}
	for why, count := range q.unreported() {
		b.stats.Lost[why] += count
	}
}
