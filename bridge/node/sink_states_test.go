package node

import (
	"testing"
	"time"

	"callboard/subscribe"
)

func TestFullQueueKeepsStates(t *testing.T) {
	n := begin(t, nil).node
	n.stepping.Lock()
	defer n.stepping.Unlock()
	lostAfter := func(state *bool) uint64 {
		n.Matched("r0", &subscribe.Matched{Matches: []subscribe.KeyMatches{{Subscriptions: []subscribe.Match{{ID: "a", State: state}}}}}, time.Now())
		n.lostMu.Lock()
		defer n.lostMu.Unlock()
		return n.lost["r0"]
	}
	for lostAfter(nil) == 0 {
	}
	if lost := lostAfter(new(false)); lost != 1 {
		t.Errorf("%d readings were dropped; want only the one without a state", lost)
	}
}
