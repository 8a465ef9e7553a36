package taskqueue

import "callboard/bridge/overlay/base"

// maxTombs limits the keys in one generation.
const maxTombs = 1 << 18

// Tombstones remember which keys were acknowledged, for a lease: a request of theirs that
// is still in flight is not done again. They are in two generations, of which the older
// one goes as a whole. They hold no pointers, so the collector skips them.
type Tombstones struct {
	young, old           map[[16]byte]base.Instant // until when
	youngUntil, oldUntil base.Instant              // the latest of those
}

// Has reports whether a key digest is remembered.
func (t *Tombstones) Has(k [16]byte, now base.Instant) bool {
	return t.young[k] > now || t.old[k] > now
}

// Put remembers a key digest. Successive times must not decrease.
func (t *Tombstones) Put(k [16]byte, until base.Instant) {
	if len(t.young) >= maxTombs {
		t.age()
	}
	if t.young == nil {
		t.young = map[[16]byte]base.Instant{}
	}
	t.young[k], t.youngUntil = until, until
}

// Expire drops the older generation once all its keys have expired.
func (t *Tombstones) Expire(now base.Instant) {
	if t.oldUntil <= now {
		t.age()
	}
}

func (t *Tombstones) age() { *t = Tombstones{old: t.young, oldUntil: t.youngUntil} }
