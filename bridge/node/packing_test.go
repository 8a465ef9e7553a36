package node

import (
	"slices"
	"testing"
	"time"

	"callboard/bridge/clientapi"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// formOutbox passes on its notifications.
type formOutbox struct {
	recorded
	takesPacked bool
	notified    chan protocol.Notify
}

func (o *formOutbox) TakesPacked() bool                         { return o.takesPacked }
func (o *formOutbox) Notify(n protocol.Notify, _ time.Time)     { o.notified <- n }
func (o *formOutbox) NotifySoon(n protocol.Notify, _ time.Time) { o.notified <- n }

func TestMatchesArePackedOnlyWhereThatGains(t *testing.T) {
	for _, c := range []struct {
		name, client          string
		takesPacked, isPacked bool
	}{
		{name: "anonymous plain client"},
		{name: "anonymous library", takesPacked: true, isPacked: true},
		{name: "plain client with an inbox", client: "me", isPacked: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := begin(t, nil)
			out := &formOutbox{takesPacked: c.takesPacked, notified: make(chan protocol.Notify, 1)}
			out.subscribed = make(chan struct{}, 1)
			conn := b.node.Connect(out, "test")
			if err := b.node.Hello(t.Context(), conn, protocol.Hello{Client: c.client}, clientapi.Grant{Subscribe: true}); err != nil {
				t.Fatal(err)
			}
			for _, sub := range []protocol.Subscription{
				{ID: "a", Condition: "laser.min < 1", Select: map[string]string{"r": "laser.ranges"}},
				{ID: "b", Condition: "laser.min < 1"},
			} {
				if err := b.node.Subscribe(t.Context(), conn, protocol.Subscribe{Subscription: sub}); err != nil {
					t.Fatal(err)
				}
				<-out.subscribed
			}
			emit := func(m *subscribe.Matched) { b.node.Matched("r0", m, time.Now()) }
			robot := b.node.config.Matcher.NewSession(subscribe.SessionConfig{Robot: "r0", Pack: true, Emit: emit})
			robot.Up([]*player.Device{b.laser})
			robot.Arrive(player.Reading{Device: b.laser, Time: 1, Payload: &iface.LaserData{MaxRange: 8, Ranges: slices.Repeat([]float32{0.5}, 100)}})
			robot.Flush()
			n := <-out.notified
			if got := protocol.IsPacked(n.Reading); got != c.isPacked {
				t.Errorf("the reading is packed: %t; expected %t", got, c.isPacked)
			}
			if got := protocol.IsPacked(n.Subscriptions[0].Values); got != c.isPacked {
				t.Errorf("the values are packed: %t; expected %t", got, c.isPacked)
			}
		})
	}
}
