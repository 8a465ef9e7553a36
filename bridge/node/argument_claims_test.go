package node

import (
	"fmt"
	"testing"
	"testing/synctest"

	"callboard/bridge/clientapi"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

func fleetSubscription(id string, threshold int) protocol.Subscription {
	return protocol.Subscription{ID: id, Condition: fmt.Sprintf("fleet_count(laser.min < %d) > 0", threshold)}
}

// greet connects a client whose hello has some subscriptions.
func (b *bench) greet(t *testing.T, subscriptions ...protocol.Subscription) uint64 {
	c := b.node.Connect(&recorded{subscribed: make(chan struct{}, 1000)}, "test")
	if err := b.node.Hello(t.Context(), c, protocol.Hello{Subscriptions: subscriptions}, clientapi.Grant{Subscribe: true}); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestBurstKeepsTheLimitOnArguments(t *testing.T) {
	var burst []protocol.Subscription
	for i := range 300 {
		burst = append(burst, fleetSubscription(fmt.Sprint(i), i))
	}
	for _, inHello := range []int{0, 30, 300} {
		synctest.Test(t, func(t *testing.T) {
			b := begin(t, nil)
			conns := []uint64{b.greet(t, burst[:inHello]...), b.greet(t)}
			for i, sub := range burst[inHello:] {
				_ = b.node.Subscribe(t.Context(), conns[i%2], protocol.Subscribe{Subscription: sub}) // most are refused
			}
			synctest.Wait()
			if got := b.node.config.Matcher.Size(); got != subscribe.MaxArguments {
				t.Errorf("with %d in the hello, %d are installed", inHello, got)
			}
			if left := len(b.node.arguments.counts); left > 0 {
				t.Errorf("%d claims are left", left)
			}
		})
	}
}

func TestEndedSubscriptionsOfABurstFreeTheirArguments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := begin(t, nil)
		c := b.greet(t)
		for i := range 300 {
			sub := fleetSubscription(fmt.Sprint(i), i)
			if err := b.node.Subscribe(t.Context(), c, protocol.Subscribe{Subscription: sub}); err != nil {
				t.Fatalf("subscription %d: %v", i, err)
			}
			if err := b.node.Unsubscribe(t.Context(), c, protocol.Unsubscribe{ID: sub.ID}); err != nil {
				t.Fatal(err)
			}
		}
	})
}
