//go:build linux

package conformance

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"

	callboard "callboard/clients/go"
	"callboard/sim/simtest"
)

// TestPublishOverCuts loses replies twice: the publisher first reconnects, and then has
// to roam. A subscriber must get each reading once and in order.
func TestPublishOverCuts(t *testing.T) {
	const count = 1000
	for _, l := range libraries {
		t.Run(l.name, func(t *testing.T) {
			p := newPair(t, 1, [2]string{}, simtest.Wander(t, 1, "r0", "r1"), nil)
			ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
			defer cancel()
			subscriber, err := callboard.Dial(ctx, callboard.Config{Brokers: []string{p.relays[1].url()}})
			if err != nil {
				t.Fatal(err)
			}
			defer subscriber.Close()
			context.AfterFunc(ctx, subscriber.Close)
			for _, s := range []callboard.Subscription{
				{ID: "hot", Condition: "custom.heat > 40"},
				{ID: "linked", Condition: "position.time >= 0", Robots: []string{"r0"}, Trigger: "rising"},
			} {
				if _, err := subscriber.Subscribe(ctx, s); err != nil {
					t.Fatal(err)
				}
			}
			nextNotification(t, subscriber) // b1 has the subscriptions

			var replies atomic.Int64
			first := p.relays[0]
			first.mu.Lock()
			first.before = func(text []byte) {
				if bytes.Contains(text, []byte(`"op":"reply"`)) {
					switch replies.Add(1) {
					case 100:
						first.cut()
					case 500:
						first.refuse()
					}
				}
			}
			first.mu.Unlock()
			d := l.start(t, object{"brokers": []any{first.url()}, "backoff": []any{0.02, 0.2}})
			d.say(t, object{"tag": "1", "do": "stream", "args": object{"robot": "oven", "reading": object{"heat": 41}, "count": count}})
			if m, err := d.result("1", map[string]object{}); err != nil || m["error"] != nil {
				t.Fatalf("publishing: %s, %v", shown(m), err)
			}
			for want := 1.0; want <= count; want++ {
				n := nextNotification(t, subscriber)
				if r, _ := n.Custom(); n.Time != want || r["heat"] != 41.0 {
					t.Fatalf("expected reading %v, got %s", want, n.Raw)
				}
			}
			if n := replies.Load(); n < 100 || n >= count {
				t.Errorf("b1 sent %d replies: the connection was not cut", n)
			}
		})
	}
}

func nextNotification(t *testing.T, c *callboard.Client) *callboard.Notification {
	t.Helper()
	for e := range c.Events() {
		if n, is := e.(*callboard.Notification); is {
			return n
		}
	}
	t.Fatal("no notification arrived")
	return nil
}
