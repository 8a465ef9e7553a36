package overlay

import (
	"strconv"
	"testing"
)

// TestTombs: a key is remembered until its time, over generations, and no longer; keys
// that only read alike are others.
func TestTombs(t *testing.T) {
	var all tombs
	key := func(at Instant) keyDigest { return taskKey{"c", strconv.Itoa(int(at))}.digest() }
	const lease = 7
	for now := Instant(1); now < 100; now++ {
		if now < 50 {
			all.put(key(now), now+lease)
		}
		all.pass(now)
		for at := Instant(1); at <= min(now, 49); at++ {
			if got := all.has(key(at), now); got != (now < at+lease) {
				t.Fatalf("the key of %d at %d: %v", at, now, got)
			}
		}
	}
	if n := len(all.young) + len(all.old); n > 0 {
		t.Errorf("%d are left", n)
	}
	if (taskKey{"ab", "c"}).digest() == (taskKey{"a", "bc"}).digest() {
		t.Error("two clients' keys are one")
	}
}
