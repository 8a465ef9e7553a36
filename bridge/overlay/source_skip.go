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
	b.extend(e)
	seq := e.next
	e.next++
	b.stats.Given++
	b.lose(e, seq, seq)
	b.network.Down(e.key, &api.EventMessage{Key: e.key, Skipped: in.Robots})
}

// KeyOf returns the key of a handle, unless it has ended.
func (b *Broker) KeyOf(h api.Handle) (api.Key, bool) {
	if e := b.source.entries[h]; e != nil && !e.ended {
		return e.key, true
	}
	return api.Key{}, false
}
