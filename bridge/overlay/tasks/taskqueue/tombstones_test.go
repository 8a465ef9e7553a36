package taskqueue

import (
	"testing"

	"callboard/bridge/overlay/base"
)

// TestTombs: a key is remembered until its time, over generations, and no longer.
func TestTombs(t *testing.T) {
	var all Tombstones
	key := func(at base.Instant) [16]byte { return [16]byte{byte(at)} }
	const lease = 7
	for now := base.Instant(1); now < 100; now++ {
		if now < 50 {
			all.Put(key(now), now+lease)
		}
		all.Expire(now)
		for at := base.Instant(1); at <= min(now, 49); at++ {
			if got := all.Has(key(at), now); got != (now < at+lease) {
				t.Fatalf("the key of %d at %d: %v", at, now, got)
			}
		}
	}
	if n := len(all.young) + len(all.old); n > 0 {
		t.Errorf("%d are left", n)
	}
}
