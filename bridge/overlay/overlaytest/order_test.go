package overlaytest

import (
	"slices"
	"strings"
	"testing"
)

// wantAwayLast checks that a client has had a notification, and then its robot's away.
func wantAwayLast(t *testing.T, p *client, notification string) {
	t.Helper()
	at := slices.IndexFunc(p.heard, func(line string) bool { return strings.Contains(line, notification) })
	if at < 0 || slices.Index(p.heard, "rb1 of b1 is away") < at {
		t.Errorf("the client got %q, want %q and then the away", p.heard, notification)
	}
}

// A client returns to an edge that has yet to learn that its route was diverted. The edge has its
// snapshot before a reading, and gets that reading after the event that followed it.
func TestAwayWaitsForADivertedRoute(t *testing.T) {
	s := &script{}
	s.play(t, "network 2 b1, attach c b2, changes c a 1, settle, hear c, roam c b1")
	s.seeAll()
	s.play(t, "roam c b2, carry b2 b1 1, publish b1 1, robot b1 rb1 away, settle")
	wantAwayLast(t, s.client("c"), "a=true")
}

// A robot goes away while the matcher installs an update. The false for its state from before the
// update must not wait for that.
func TestFalsePrecedesAwayDuringAnUpdate(t *testing.T) {
	s := &script{}
	s.play(t, "network 1 b1, attach c b1, changes c a 1, settle, publish b1 1, settle, hear c")
	s.play(t, "update c a 3, robot b1 rb1 away, settle")
	wantAwayLast(t, s.client("c"), "a=false")
}
