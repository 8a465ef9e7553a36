package callboard

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"
)

func TestStateKeepsASourceUntilItsEndIsHandled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := newFakeBroker(t)
		proceed := make(chan struct{})
		client := start(t, broker, Config{Handle: func(e Event) {
			if n, is := e.(*Notification); is && n.Seq == 2 {
				<-proceed
			}
		}})
		peer := broker.accept()
		peer.welcome("one")
		peer.send(notify("s1", 1, 0), notify("s1", 2, 0), protocol.Gap{Op: protocol.OpGap, Source: "s1", From: 3, Why: "lost", Next: "s2"})
		synctest.Wait()
		if state := client.State(); state.Num["s1"] != 1 || state.Belief.Cursors["s1"].Seq != 1 {
			t.Errorf("the state has %v, want s1 at 1", state.Num)
		}
		close(proceed)
		synctest.Wait()
		if _, kept := client.State().Num["s1"]; kept {
			t.Error("the state has s1 after its end")
		}
	})
}

func TestSaveNeedsAHandler(t *testing.T) {
	_, err := New(Config{Brokers: []string{"ws://broker/ws"}, Save: func(State) error { return nil }})
	if err == nil || !strings.Contains(err.Error(), "Handle") {
		t.Errorf("got %v, want an error that asks for Handle", err)
	}
}

// answeredContext is cancelled, but shows that only once a subscription has been confirmed.
type answeredContext struct {
	context.Context
	confirm func()
}

func (c answeredContext) Done() <-chan struct{} {
	c.confirm()
	return c.Context.Done()
}

func TestSubscriptionIsSavedIfAnsweredAsItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		broker := newFakeBroker(t)
		var saved atomic.Int64
		client := start(t, broker, Config{Handle: func(Event) {}, Save: func(s State) error {
			saved.Store(int64(len(s.Subscriptions)))
			return nil
		}})
		peer := broker.accept()
		peer.welcome("one")
		synctest.Wait()
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		for count := int64(1); count <= 30; count++ { // select chooses at random
			id := fmt.Sprint("s", count)
			ctx := answeredContext{cancelled, func() {
				peer.send(protocol.Subscribed{Op: protocol.OpSubscribed, ID: id})
				synctest.Wait()
			}}
			if _, err := client.Subscribe(ctx, Subscription{ID: id, Condition: "true"}); err != nil || saved.Load() != count {
				t.Fatalf("got %v with %d subscriptions saved, want %d", err, saved.Load(), count)
			}
		}
	})
}
