package adhoc

import (
	"math/rand/v2"
	"testing"
)

// TestLossyLinkStays: a link that loses every other datagram does not end by chance. Of beacons
// alone 5 in a row would be missing every few seconds (H7).
func TestLossyLinkStays(t *testing.T) {
	a := newAir(t, 2)
	a.run(3)
	r := rand.New(rand.NewPCG(1, 2))
	a.heard = func(int, int) bool { return r.IntN(2) == 0 }
	const beats = 5000
	without := 0
	for range beats {
		if a.run(1); len(a.linked(0)) == 0 || len(a.linked(1)) == 0 {
			without++
		}
	}
	if without > beats/100 {
		t.Errorf("no link at %d of %d beats", without, beats)
	}
}

// TestKeepalivesAlone: they make no link, and keep one for 10 beats only, since they do not
// say who is heard.
func TestKeepalivesAlone(t *testing.T) {
	a := newAir(t, 2)
	onlyKeepalives := func(from, _ int) bool { return !isBeacon(a.finders[from].number) }
	a.heard = onlyKeepalives
	a.run(10)
	if n := len(a.finders[0].others); n > 0 {
		t.Errorf("%d brokers are kept in mind", n)
	}
	a.heard = func(int, int) bool { return true }
	a.run(3)
	a.heard = onlyKeepalives
	a.run(recent - 1)
	a.expect(0, "b1")
	a.run(2)
	a.expect(0)
}

// TestOldKeepalives: who records keepalives and sends them again keeps no link.
func TestOldKeepalives(t *testing.T) {
	a := newAir(t, 2)
	a.run(10)
	old := a.sent
	a.heard = func(int, int) bool { return false }
	for range silent + 1 {
		for _, d := range old {
			a.finders[0].Hear(a.now, d, "10.0.0.9")
		}
		a.run(1)
	}
	a.expect(0)
}
