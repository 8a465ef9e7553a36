package overlay

import (
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
)

// A source detects a rolled-back store when a client resumes above the highest number
// sent (sequence.outside). At startup it assumes that every stored number was sent.
// A second restart would thus hide a rollback, because the source has reused the lost
// numbers for an absent client by then. So the source stores the limit before it extends
// a restored sequence, and deletes it when it sends a higher number.

// sentLimit is the storage state of sequence.outside.
type sentLimit uint8

const (
	limitNone    sentLimit = iota // not needed
	limitImplied                  // it is the last number in the store
	limitStored                   // it has a record
)

// sentRecord stores a sequence's limit under its handle, or deletes it.
func sentRecord(h api.Handle, limit uint64, keep bool) *api.PutRecord {
	r := &api.PutRecord{Space: api.SpaceSent, Key: strconv.FormatUint(uint64(h), 10)}
	if keep {
		r.Value = strconv.FormatUint(limit, 10)
	}
	return r
}

// restoreSent collects a limit. A condensed store may return it before its entry.
func (b *source) restoreSent(r *api.PutRecord, limit uint64) {
	h, err := strconv.ParseUint(r.Key, 10, 64)
	switch {
	case err != nil:
	case r.Value == "":
		delete(b.sentLimits, api.Handle(h))
	case b.sentLimits == nil:
		b.sentLimits = map[api.Handle]uint64{api.Handle(h): limit}
	default:
		b.sentLimits[api.Handle(h)] = limit
	}
}

// startSent sets the limit of every restored sequence.
func (b *source) startSent() {
	for _, e := range b.entries { // order does not matter
		e.outside, e.limit = e.next-1, limitImplied
	}
	for _, h := range base.SortedKeys(b.sentLimits) {
		if e := b.entries[h]; e != nil {
			e.outside, e.limit = min(e.outside, max(b.sentLimits[h], e.buf.Num)), limitStored
		} else {
			b.record(sentRecord(h, 0, false))
		}
	}
	b.sentLimits = nil
}

// keepSent must be called before a sequence gets new numbers.
func (b *step) keepSent(q *sequence) {
	if q.limit == limitImplied && q.stored() {
		q.limit = limitStored
		b.record(sentRecord(q.handle, q.outside, true))
	}
}

// markSent notes that others may know the numbers up to seq.
func (b *step) markSent(q *sequence, seq uint64) {
	if seq > q.outside {
		q.outside = seq
		b.dropSent(q)
	}
}

// dropSent deletes a sequence's stored limit.
func (b *step) dropSent(q *sequence) {
	if q.limit == limitStored {
		b.record(sentRecord(q.handle, 0, false))
	}
	q.limit = limitNone
}

// awaitsCheck reports whether a restored sequence has new numbers, and no subscribe has yet
// shown that its client lacks them. Revealing them would raise the limit and hide a rollback.
func (b *source) awaitsCheck(e *entry) bool {
	route := b.network.RouteOf(e.key)
	return e.limit == limitStored && (route == nil || b.local(route))
}
