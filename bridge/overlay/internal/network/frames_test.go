package network

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/env"
	"callboard/bridge/overlay/internal/buffer"
	"callboard/subscribe/protocol"
)

// TestMessagesForThoseWhoAsk: a reading with its messages waits without them for
// those who do not ask, and goes over links with what is wanted behind them.
func TestMessagesForThoseWhoAsk(t *testing.T) {
	reading, messages := []protocol.Matched{{ID: "a"}}, []protocol.Matched{{ID: "b", Values: protocol.NoValues}}
	values := []protocol.Matched{{ID: "c", Values: []byte(`{"x":1}`)}}
	fresh := func() *api.Reading { return &api.Reading{JSON: make([]byte, 100), Messages: make([]byte, 1000)} }
	u := buffer.Usage{}
	r := fresh()
	held := map[string]int{}
	for name, names := range map[string][]protocol.Matched{"reading": reading, "messages": messages, "values": values, "both": append(messages, reading...)} {
		b := buffer.New(&u, 0)
		b.Push(1, r, b.Share(names, 1, 1, 0), 5)
		held[name] = len(b.Items[0].Reading.Messages)
		if size := api.ItemSize(r, names); size != b.Bytes+api.NamesSize(names) {
			t.Errorf("%s: it has %d bytes in the buffer and %d before", name, b.Bytes, size)
		}
		defer func() {
			b.Drop(1)
			if b.Bytes != 0 {
				t.Errorf("%s: %d bytes are left", name, b.Bytes)
			}
		}()
	}
	if held["reading"] != 0 || held["values"] != 0 || held["messages"] != 1000 || held["both"] != 1000 {
		t.Errorf("of the messages are held %v", held)
	}
	if u.Readings != 100+1100 { // once without, shared by two, and once with
		t.Errorf("%d bytes of readings are counted", u.Readings)
	}
	for _, tt := range []struct {
		name           string
		hits           [][]protocol.Matched
		json, messages int
	}{
		{"readings", [][]protocol.Matched{reading, values}, 100, 0},
		{"messages", [][]protocol.Matched{values, messages}, 0, 1000},
		{"values", [][]protocol.Matched{values}, 0, 0},
		{"both", [][]protocol.Matched{messages, reading}, 100, 1000},
	} {
		n := &api.NotifyMessage{Reading: r}
		for _, names := range tt.hits {
			n.Hits = append(n.Hits, api.KeyHit{Names: names})
		}
		strip([]api.Message{n})
		if len(n.Reading.JSON) != tt.json || len(n.Reading.Messages) != tt.messages {
			t.Errorf("%s: %d and %d bytes go over the link", tt.name, len(n.Reading.JSON), len(n.Reading.Messages))
		}
	}
	if len(r.JSON) != 100 || len(r.Messages) != 1000 {
		t.Error("the reading itself has changed")
	}
}

// A replay is cut into messages of bounded size, the mark that ends the fetch
// in the last.
func TestReplayIsCut(t *testing.T) {
	b := alone(api.Config{ID: "b1", ReplayBytes: 1000})
	b.topology.SetLink("b2", 1, 0)
	k, id := api.Key{Client: "c"}, api.FetchID{Broker: "b2", Number: 7}
	var items []api.Item
	for n := range uint64(20) {
		items = append(items, api.Item{Kind: api.ItemNotification, From: n + 1, To: n + 1, Reading: &api.Reading{JSON: make([]byte, 300)}, Names: []protocol.Matched{{ID: "near"}}})
	}
	items = append(items, api.Item{Kind: api.ItemGap, From: 21, To: 30, Why: api.WhyOverflow})
	items = append(items, api.Item{Kind: api.ItemNotification, From: 31, To: 31, Reading: &api.Reading{JSON: make([]byte, 5000)}}) // alone larger than a message
	b.Replay("b2", k, items)
	b.Tell("b2", &api.ReplayMessage{Key: k, Last: true, ID: id})
	var got []api.Item
	frame := b.frames["b2"]
	for i, m := range frame {
		r := m.(*api.ReplayMessage)
		size := 0
		for n := range r.Items {
			size += api.SizeOfItem(&r.Items[n])
		}
		if size > 1000 && len(r.Items) > 1 {
			t.Errorf("message %d carries %d bytes", i+1, size)
		}
		if end := i == len(frame)-1; r.Last != end || end && r.ID != id {
			t.Errorf("message %d of %d: last %v, %v", i+1, len(frame), r.Last, r.ID)
		}
		got = append(got, r.Items...)
	}
	if diff := cmp.Diff(items, got, cmpopts.IgnoreUnexported(api.Reading{}), cmp.Comparer(bytes.Equal)); diff != "" {
		t.Error(diff)
	}
	if len(frame) < 6 || len(frame) > 12 {
		t.Errorf("%d messages for 20 notifications of some 400 bytes, a gap and one of 5,000", len(frame))
	}
}

// alone returns a network that has no other parts.
func alone(c api.Config) *Network {
	return New(env.New(&c, new(api.Stats), new(api.Instant), new(bool), nil, nil))
}
