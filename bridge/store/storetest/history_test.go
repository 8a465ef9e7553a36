package storetest

import (
	"testing"

	"callboard/bridge/overlay/api"
)

// TestEndsThatLookAlike: a crash loses that a subscription was ended and made again. The
// history goes on with the earlier one, as the store does.
func TestEndsThatLookAlike(t *testing.T) {
	life, h := live(NewMemory(nil), 0), &history{t: t}
	r := h.begin(life, 1_000_000)
	r.Step(&api.Hello{Conn: 1, Client: "x", Subscriptions: []*api.Subscription{Subscription("a", "all")}})
	life.Keep(t, 1000)
	r.Step(&api.Unsubscribe{Conn: 1, ID: "a"})
	r.Step(&api.Subscribe{Conn: 1, Subscription: Subscription("a", "all")})
	life, r = h.crash(life, r)
	r.Publish(1, "a")
	life.Keep(t, 1000)
	h.crash(life, r)
}
