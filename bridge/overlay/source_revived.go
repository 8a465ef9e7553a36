package overlay

import (
	"math"
	"slices"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/reconcile"
)

// A rollback can undo the end of a key. The client has deleted its cursor by then, so A3
// detects nothing, and the revived key would repeat its notifications. The evidence that
// remains is the key's successor, which the client asks for instead.

// stampsHandle belongs to no sequence. Its fork records store the jumps of the stamp across
// restarts: First is the restored stamp and Incarnation is the next one.
const stampsHandle api.Handle = 0

// startJumps keeps the stored jumps that are newer than some restored key.
func (b *source) startJumps(stored reconcile.History) {
	oldest := uint64(math.MaxUint64)
	for _, e := range b.entries { // order does not matter
		oldest = min(oldest, uint64(e.key.Stamp))
	}
	for len(stored) > 0 && (stored[0].Incarnation <= oldest || len(stored) > maxForks) {
		b.dropForks(stampsHandle, stored[:1])
		stored = stored[1:]
	}
	b.jumps = stored
}

// recordJump must be called after the stamp has changed.
func (b *source) recordJump() {
	if b.restoredStamp == 0 {
		return
	}
	jump := reconcile.Fork{First: uint64(b.restoredStamp), Incarnation: uint64(b.stamp)}
	b.jumps = append(b.jumps, jump)
	b.record(forkRecord(stampsHandle, jump))
	b.restoredStamp = 0
}

// hasLost reports whether a stamp can only come from a history that the store has lost.
func (b *source) hasLost(stamp api.Stamp) bool {
	skips := func(jump reconcile.Fork) bool { return jump.First < uint64(stamp) && uint64(stamp) < jump.Incarnation }
	return stamp > b.stamp || slices.ContainsFunc(b.jumps, skips)
}

// supersedes reports whether a session's key with the given stamp, known up to a number, proves
// that its key old has ended. A newer stamp alone does not: the client may never have heard of old.
func (b *source) supersedes(stamp api.Stamp, known uint64, old api.Key) bool {
	return stamp > old.Stamp && (known > 0 || b.hasLost(stamp))
}

// endRevived ends a session's key if an edge asks for one that supersedes it.
func (b *source) endRevived(m *api.SubscribeMessage) {
	if e := b.live(m.Key); e != nil && b.supersedes(m.Key.Stamp, m.Known, e.key) && e.epoch.Compare(m.Epoch) < 0 {
		b.outlive(m.Key)
		b.EndKey(e.key, m.Epoch)
	}
}
