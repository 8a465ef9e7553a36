package robots

import (
	"testing"
	"time"

	"callboard/bridge/robots/shadow"
	"callboard/player/client"
	"callboard/subscribe"
)

// A reload may replace a session during a reset. The successor then writes the same trail, under another lock.
func TestReplacedSessionReplicatesNoTrial(t *testing.T) {
	posts := 0
	owner := &Robots{}
	owner.config.Post = func(string, []*subscribe.Matched, time.Time, *shadow.Piece) { posts++ }
	s := &session{owner: owner, client: &client.Client{}, ending: make(chan struct{})}
	s.robots = []*robot{{name: "r0", session: s, trail: shadow.NewRecorder().Trail("r0")}}

	s.replicateWorldTrial()
	if posts != 1 {
		t.Fatalf("a running session made %d posts; want 1", posts)
	}
	close(s.ending)
	s.replicateWorldTrial()
	if posts != 1 {
		t.Error("a replaced session has written its successor's trail")
	}
}
