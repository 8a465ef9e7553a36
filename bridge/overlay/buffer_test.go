package overlay

import (
	"testing"

	"callboard/subscribe/protocol"
)

// TestBufferKeepsRoom has a client acknowledge each 64 notifications, all or
// all but the newest: its queue, once it is that long, allocates no more.
func TestBufferKeepsRoom(t *testing.T) {
	for _, late := range []uint64{0, 10} {
		b := buffer{usage: &usage{}}
		r := &Reading{JSON: []byte(`{}`)}
		round := func() {
			for range 64 {
				b.push(b.last+1, r, b.share(nil, 1, 1, 0), 0)
				b.flight.count++
				b.flight.bytes += itemOverhead + len(r.JSON)
				b.next = len(b.items)
			}
			b.drop(b.last - late)
		}
		round()
		round()
		if n := testing.AllocsPerRun(100, round); n != 0 {
			t.Errorf("%d late: %v allocations a round", late, n)
		}
		b.drop(b.last)
		if b.count != 0 || *b.usage != (usage{}) || !b.empty() {
			t.Errorf("%d late: %d notifications are left, %+v", late, b.count, *b.usage)
		}
	}
}

// TestBufferGivesRoomBack sees that a long queue does not keep its room.
func TestBufferGivesRoomBack(t *testing.T) {
	b := buffer{usage: &usage{}}
	r := &Reading{JSON: []byte(`{}`)}
	for range 10_000 {
		b.push(b.last+1, r, b.share(nil, 1, 1, 0), 0)
	}
	b.drop(b.last - 10)
	if cap(b.items) > keepItems {
		t.Errorf("10 items have room for %d", cap(b.items))
	}
	b.drop(b.last)
	if cap(b.items) > keepItems {
		t.Errorf("no items have room for %d", cap(b.items))
	}
}

// TestFullWindowGivesRoomBack: what is passed over on the way to a client does not keep its
// room because the window is full behind it.
func TestFullWindowGivesRoomBack(t *testing.T) {
	b, hits := busy(t, 1, "", Config{})
	b.edge.conns[1].window = 1
	other := *b.edge.order[0].sorted()[0].Subscription
	other.ID = "other"
	b.Step(3, &Subscribe{Conn: 1, Subscription: &other})
	in := b.edge.order[0].local
	set := b.source.revision(in.sequence)
	b.Step(3, &Installed{Handle: in.handle, Set: set})
	give := func(id string, n int) {
		for range n {
			b.Step(4, &Matched{Reading: &Reading{Robot: "r0", Interface: "laser", JSON: []byte("{}")}, Hits: []Hit{{in.handle, set, []protocol.Matched{{ID: id}}}}})
		}
	}
	give(other.ID, 1000)
	give(hits[0].Names[0].ID, 2)
	b.Step(5, &Unsubscribe{Conn: 1, ID: other.ID})
	b.Step(6, &Ack{Conn: 1, Source: in.word, Num: 1})
	if in.buf.count != 2 || cap(in.buf.items) > keepItems {
		t.Errorf("%d notifications have room for %d; expected 2, and room for %d at most", in.buf.count, cap(in.buf.items), keepItems)
	}
}
