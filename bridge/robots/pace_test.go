package robots_test

import (
	"testing"

	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/player"
	"callboard/subscribe"
)

func TestPublishedRobotIsLiveWhileItHasAPosition(t *testing.T) {
	matcher, err := subscribe.New(subscribe.Config{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := robots.New(robots.Config{Matcher: matcher, Sink: ignore{}})
	if err != nil {
		t.Fatal(err)
	}
	if err := r.AddPublished("cart"); err != nil {
		t.Fatal(err)
	}
	open := func(x *published.Reading) {
		t.Helper()
		if _, err := r.OpenPublished("cart", x); err != nil {
			t.Fatal(err)
		}
	}
	expectLive := func(when string, want bool) {
		t.Helper()
		if got := r.IsLive("cart"); got != want {
			t.Errorf("%s: live is %v, want %v", when, got, want)
		}
	}
	power := &published.Reading{Interface: player.InterfacePower}
	position := &published.Reading{Interface: player.InterfacePosition2D}
	open(power)
	expectLive("without a position", false)
	open(position)
	expectLive("with a position", true)
	r.KeepPublished("cart", []string{power.Addr().String()})
	expectLive("after the position's publisher has left", false)
	r.KeepPublished("cart", nil)
	open(position)
	expectLive("after a return", true)
	r.KeepPublished("cart", nil)
	expectLive("while away", false)
}
