package node

import (
	"strings"
	"testing"
	"testing/synctest"

	"callboard/bridge/clientapi"
	"callboard/subscribe/protocol"
)

// warningOutbox passes on the warning of each subscribed message.
type warningOutbox struct {
	recorded
	warnings chan string
}

func (o *warningOutbox) Send(m any) {
	if m, ok := m.(*protocol.Subscribed); ok {
		o.warnings <- m.Warning
	}
}

func TestSubscribedCarriesWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, ctx, grant := begin(t, nil).node, t.Context(), clientapi.Grant{Subscribe: true}
		out := &warningOutbox{warnings: make(chan string, 8)}
		expect := func(err error, want ...string) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			got := <-out.warnings
			if len(want) == 0 && strings.Contains(got, "deg(") {
				t.Errorf("stale warning %q", got)
			}
			for _, part := range want {
				if !strings.Contains(got, part) {
					t.Errorf("warning %q lacks %q", got, part)
				}
			}
		}
		hello := protocol.Hello{Client: "c", Subscriptions: []protocol.Subscription{{ID: "a", Condition: "laser.bearing > 90"}}}
		var c uint64
		for i := range uint64(2) { // the second connection replaces the first
			attachment := i + 1
			hello.Attachment = &attachment
			c = n.Connect(out, "test")
			expect(n.Hello(ctx, c, hello, grant), "deg(90)")
		}
		sound, mistaken := "laser.bearing > 1", "laser.bearing > 45"
		expect(n.Update(ctx, c, protocol.Update{ID: "a", Condition: &sound}))
		expect(n.Update(ctx, c, protocol.Update{ID: "a", Condition: &mistaken}), "deg(45)")
		absent := protocol.Subscription{ID: "b", Condition: mistaken, Robots: []string{"absent"}}
		expect(n.Subscribe(ctx, c, protocol.Subscribe{Subscription: absent}), "registered", "; `laser.bearing`")
	})
}
