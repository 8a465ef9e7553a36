package overlay

import (
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/subscribe/protocol"
)

// A replay at full speed fills half an inbox at once, and a slow client may need hours for that.
func TestBacklogExpiresOnlyWithoutProgress(t *testing.T) {
	const keep = api.Instant(10 * api.Second)
	b := &step{}
	q := b.newSequence(api.Key{}, &set{}, 0)
	for seq := range uint64(10) {
		q.buf.Push(seq+1, &api.Reading{}, &buffer.Content{Names: []protocol.Matched{{ID: "a"}}}, 0)
	}
	for handled := range uint64(4) {
		b.now += keep - 1
		b.expire(q, b.now-keep)
		b.retire(q, handled+1)
	}
	if lost := b.stats.Evicted[api.WhyExpired]; lost != 0 {
		t.Fatalf("a client that keeps reading lost %d notifications", lost)
	}
	b.now += keep + 1
	b.expire(q, b.now-keep)
	if lost := b.stats.Evicted[api.WhyExpired]; lost != 6 {
		t.Errorf("a client that stopped reading lost %d notifications, want 6", lost)
	}
}
