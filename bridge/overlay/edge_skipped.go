package overlay

import (
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/internal/smallmap"
	"callboard/subscribe/protocol"
)

// A client learns of skipped numbers only with its next notification. If it gets an event
// first and then moves, its next edge would send those readings after the event that followed
// them. So the event's version carries the range, under these names and the source broker's id.
const (
	skippedFrom = "~skipped-from."
	skippedTo   = "~skipped-to."
)

// seenAt returns what a client keeps of a source's events up to a version.
func (s *session) seenAt(id api.BrokerID, version uint64) protocol.Versions {
	seen, f := protocol.Versions{string(id): version}, s.feed(id)
	var now reconcile.Range
	if in := s.follower(id); in != nil && in.sent() > in.told {
		now = reconcile.Range{From: in.told + 1, To: in.sent() + 1}
	}
	if now != f.Skipped {
		f.Skipped = now
		seen[skippedFrom+string(id)], seen[skippedTo+string(id)] = max(now.From, 1), max(now.To, 1) // seen has no zeros
	}
	return seen
}

// readSkipped takes the range of a source from a hello.
func readSkipped(seen protocol.Versions, id api.BrokerID) (r reconcile.Range) {
	if from, to := seen[skippedFrom+string(id)], seen[skippedTo+string(id)]; 0 < from && from < to {
		r = reconcile.Range{From: from, To: to}
	}
	return r
}

// wasSkipped reports whether an earlier edge has skipped an item before an event that the
// client has had. Only states and `latest` readings qualify, so a range that is out of date
// loses nothing that must be kept.
func (in *inbox) wasSkipped(it *buffer.Item) bool {
	s := in.session
	if in.ended || !smallmap.Has(&s.feeds, in.key.Source) {
		return false
	}
	if f := s.feed(in.key.Source); !f.Skipped.Has(it.From) || it.Reading.Roster >= f.At {
		return false
	}
	return !slices.ContainsFunc(it.Names, func(n protocol.Matched) bool {
		sub := in.live(n.ID, it.Revision)
		return !hasState(n) && sub != nil && !api.KeepsLatest(sub.Subscription)
	})
}
