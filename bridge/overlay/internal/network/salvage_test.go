package network

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// TestTrailIsBounded: of much that is sent over a link at once its trail keeps the newest
// 512 KiB (H8).
func TestTrailIsBounded(t *testing.T) {
	key := api.Key{Client: "c", Source: "A"}
	b := alone(api.Config{})
	b.routes[key] = &Route{Down: "B"}
	const sent = 2000
	scan := &api.Reading{JSON: make([]byte, 1000)}
	for seq := range uint64(sent) {
		b.followItem("B", key, api.Item{From: seq + 1, Reading: scan})
	}
	kept := b.trails["B"].sent
	if room := 512 << 10 / api.SizeOfItem(&kept[0].Item); len(kept) != room || kept[room-1].From != sent {
		t.Errorf("%d items up to number %d; expected %d up to %d", len(kept), kept[len(kept)-1].From, room, sent)
	}
}
