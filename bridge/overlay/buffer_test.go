package overlay

import (
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/subscribe/protocol"
)

// TestFullWindowGivesRoomBack: what is passed over on the way to a client does not keep its
// room because the window is full behind it.
func TestFullWindowGivesRoomBack(t *testing.T) {
	b, hits := busy(t, 1, "", api.Config{})
	b.edge.conns[1].window = 1
	other := *b.edge.order[0].sorted()[0].Subscription
	other.ID = "other"
	b.Step(3, &api.Subscribe{Conn: 1, Subscription: &other})
	in := b.edge.order[0].local
	set := b.source.revision(in.sequence)
	b.Step(3, &api.Installed{Handle: in.handle, Set: set})
	give := func(id string, n int) {
		for range n {
			b.Step(4, &api.Matched{Reading: &api.Reading{Robot: "r0", Interface: "laser", JSON: []byte("{}")}, Hits: []api.Hit{{Handle: in.handle, Set: set, Names: []protocol.Matched{{ID: id}}}}})
		}
	}
	give(other.ID, 1000)
	give(hits[0].Names[0].ID, 2)
	b.Step(5, &api.Unsubscribe{Conn: 1, ID: other.ID})
	b.Step(6, &api.Ack{Conn: 1, Source: in.word, Num: 1})
	if in.buf.Count != 2 || cap(in.buf.Items) > buffer.KeepItems {
		t.Errorf("%d notifications have room for %d; expected 2, and room for %d at most", in.buf.Count, cap(in.buf.Items), buffer.KeepItems)
	}
}
