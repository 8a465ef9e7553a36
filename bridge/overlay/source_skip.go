package overlay

import (
	"callboard/bridge/overlay/api"
)

// testsSkipped reports to a client that its tests are being skipped. The gap reaches it wherever it
// is, also after an absence; it has one number, because the count of lost matches is unknown.
func (b *source) testsSkipped(in *api.TestsSkipped) {
	e := b.entries[in.Handle]
	if e == nil || e.ended {
		return
	}
	b.giveUntestedGap(e)
	b.network.Down(e.key, &api.EventMessage{Key: e.key, Skipped: in.Robots})
}

// giveUntestedGap numbers a gap for the matches of readings that will not be tested.
func (b *source) giveUntestedGap(e *entry) {
	b.extend(e)
	seq := e.next
	e.next++
	b.stats.Given++
	b.lose(e, seq, seq)
}

// KeyOf returns the key of a handle, unless it has ended.
func (b *Broker) KeyOf(h api.Handle) (api.Key, bool) {
	if e := b.source.entries[h]; e != nil && !e.ended {
		return e.key, true
	}
	return api.Key{}, false
}
