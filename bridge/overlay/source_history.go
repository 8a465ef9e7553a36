package overlay

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/bridge/overlay/internal/reconcile"
	"callboard/subscribe/protocol"
)

// maxForks bounds a history. A client that has missed more restarts gets a gap.
const maxForks = 256

// forkRecord stores a fork, or deletes it if its First is 0.
func forkRecord(h api.Handle, f reconcile.Fork) *api.PutRecord {
	r := &api.PutRecord{Space: api.SpaceForks, Key: fmt.Sprintf("%d %d", h, f.Incarnation)}
	if f.First != 0 {
		r.Value = strconv.FormatUint(f.First, 10)
	}
	return r
}

// restoreFork collects a fork. A condensed store may return it before its entry.
func (b *source) restoreFork(key string, first uint64) {
	var h api.Handle
	f := reconcile.Fork{First: first}
	if _, err := fmt.Sscan(key, &h, &f.Incarnation); err != nil {
		return
	}
	b.histories[h] = slices.DeleteFunc(b.histories[h], func(old reconcile.Fork) bool { return old.Incarnation == f.Incarnation })
	if f.First != 0 {
		b.histories[h] = append(b.histories[h], f)
	} else if len(b.histories[h]) == 0 {
		delete(b.histories, h)
	}
}

// startHistories gives the restored sequences their histories.
func (b *source) startHistories() {
	for _, h := range base.SortedKeys(b.histories) {
		all := b.histories[h]
		slices.SortFunc(all, func(f, g reconcile.Fork) int { return cmp.Compare(f.Incarnation, g.Incarnation) })
		if e := b.entries[h]; e != nil {
			e.history = all
		} else if h == stampsHandle {
			b.startJumps(all)
		} else {
			b.dropForks(h, all)
		}
	}
	b.histories = nil
	b.oldestOpen = b.stamp
	if len(b.entries) > 0 {
		b.restoredStamp = b.stamp
	}
}

func (b *source) dropForks(h api.Handle, all reconcile.History) {
	for _, f := range all {
		b.record(forkRecord(h, reconcile.Fork{Incarnation: f.Incarnation}))
	}
}

// extend must be called before a sequence gets new numbers. The first call in a process
// starts an incarnation.
func (b *source) extend(e *entry) {
	if b.keepSent(e.sequence); e.forked {
		return
	}
	before := e.history.Current()
	f := reconcile.Fork{Incarnation: max(uint64(max(b.now, 0)), before+1), First: e.next}
	if e.history, e.forked = append(e.history, f), true; e.stored() {
		b.record(forkRecord(e.handle, f))
	}
	if len(e.history) > maxForks {
		b.dropForks(e.handle, e.history[:1])
		e.history = e.history[1:]
	}
	if r := b.network.RouteOf(e.key); r != nil && !b.local(r) {
		b.tellFork(r.Down, e, before)
	}
}

// tellFork tells an edge where its incarnation ends, if it is not the current one.
func (b *source) tellFork(to api.BrokerID, e *entry, incarnation uint64) {
	if now := e.history.Current(); incarnation != 0 && incarnation != now {
		from := protocol.Cursor{Incarnation: incarnation, Seq: e.history.Shared(incarnation, e.next-1)}
		b.network.Tell(to, &api.ForkMessage{Key: e.key, From: from, Incarnation: now})
	}
}
