package buffer

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// TestBufferKeepsRoom has a client acknowledge each 64 notifications, all or
// all but the newest: its queue, once it is that long, allocates no more.
func TestBufferKeepsRoom(t *testing.T) {
	for _, late := range []uint64{0, 10} {
		b := Buffer{usage: &Usage{}}
		r := &api.Reading{JSON: []byte(`{}`)}
		round := func() {
			for range 64 {
				b.Push(b.Last+1, r, b.Share(nil, 1, 1, 0), 0)
				b.Flight.Count++
				b.Flight.Bytes += api.ItemOverhead + len(r.JSON)
				b.Next = len(b.Items)
			}
			b.Drop(b.Last - late)
		}
		round()
		round()
		if n := testing.AllocsPerRun(100, round); n != 0 {
			t.Errorf("%d late: %v allocations a round", late, n)
		}
		b.Drop(b.Last)
		if b.Count != 0 || *b.usage != (Usage{}) || !b.Empty() {
			t.Errorf("%d late: %d notifications are left, %+v", late, b.Count, *b.usage)
		}
	}
}

// TestBufferGivesRoomBack sees that a long queue does not keep its room.
func TestBufferGivesRoomBack(t *testing.T) {
	b := Buffer{usage: &Usage{}}
	r := &api.Reading{JSON: []byte(`{}`)}
	for range 10_000 {
		b.Push(b.Last+1, r, b.Share(nil, 1, 1, 0), 0)
	}
	b.Drop(b.Last - 10)
	if cap(b.Items) > KeepItems {
		t.Errorf("10 items have room for %d", cap(b.Items))
	}
	b.Drop(b.Last)
	if cap(b.Items) > KeepItems {
		t.Errorf("no items have room for %d", cap(b.Items))
	}
}
