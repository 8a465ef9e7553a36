package robots

import (
	"bytes"
	"testing"
	"time"
)

// TestPastIsBounded: a past has a minute, or what fits, and knows since when it has all.
// It has nothing once nobody wants it.
func TestPastIsBounded(t *testing.T) {
	at := func(second int) time.Time { return time.Unix(int64(1000+second), 0) }
	for limit, want := range map[int]int{1 << 20: 61, 10 * (1000 + pastEntry): 10} {
		p, body := past{since: at(0), until: at(120), limit: limit}, make([]byte, 1000)
		for second := range 100 {
			copy(body, bytes.Repeat([]byte{byte(second)}, len(body)))
			p.add(entry{at: at(second), body: body})
		}
		if len(p.entries) != want || !p.since.Equal(at(99-want)) {
			t.Fatalf("in %d bytes: %d entries since %v, expected %d", limit, len(p.entries), p.since, want)
		}
		for i, e := range p.entries {
			if bytes.Count(e.body, []byte{byte(100 - want + i)}) != len(body) {
				t.Fatalf("entry %d has another one's bytes", i)
			}
		}
		if p.add(entry{at: at(121)}); p.entries != nil {
			t.Errorf("%d entries after the lease", len(p.entries))
		}
	}
}
