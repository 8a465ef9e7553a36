package simulations

import (
	"context"
	"log/slog"
	"testing"
)

// linkedAtlas has surveyed one server, and has got a reply from the broker "b".
func linkedAtlas(t *testing.T, w *witness, isPaired bool, reply func(*Atlas) Statement) *Atlas {
	a := New(Config{Servers: func() []Server { return []Server{{Address: w.address}} }, IsPaired: isPaired, Logger: slog.New(slog.DiscardHandler)})
	a.Join(Network{Self: "a", Exchange: func(context.Context, Statement) (map[string]Statement, bool) {
		return map[string]Statement{"b": reply(a)}, true
	}})
	a.Answer("b", claimOfB)
	groups := []group{{w}}
	a.noteWitnesses(groups)
	a.places, _ = a.placeInNetwork(t.Context(), nil, groups)
	return a
}

var claimOfB = Statement{Claims: []Claim{{Broker: "b", Address: "h:2", ID: "two"}}}

func TestReturningClaimStartsAReview(t *testing.T) {
	a := linkedAtlas(t, &witness{address: "h:1", id: "one"}, false, func(*Atlas) Statement { return Statement{} })
	if a.Answer("b", Statement{}); len(a.wanted) > 0 {
		t.Fatal("a statement that equals the reply starts a review")
	}
	a = linkedAtlas(t, &witness{address: "h:1", id: "one"}, false, func(*Atlas) Statement { return Statement{} })
	if a.Answer("b", claimOfB); len(a.wanted) == 0 {
		t.Error("a claim that returns after the reply starts no review")
	}
	a = linkedAtlas(t, &witness{address: "h:1", id: "one"}, false, func(a *Atlas) Statement {
		a.Answer("b", claimOfB)
		return Statement{}
	})
	if len(a.wanted) == 0 {
		t.Error("a claim that overtakes the reply starts no review")
	}
}

func TestDisconnectedPairOrGatewayStaysFixed(t *testing.T) {
	for _, isPaired := range []bool{false, true} {
		a := linkedAtlas(t, &witness{address: "h:1", isGateway: !isPaired}, isPaired, func(*Atlas) Statement { return Statement{} })
		a.Disconnected("h:1")
		if s := a.Answer("b", Statement{}); !s.IsFixed || len(s.Claims) > 0 {
			t.Errorf("paired %v: the statement is %+v", isPaired, s)
		}
	}
}
