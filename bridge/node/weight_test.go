package node

import (
	"testing"

	"callboard/subscribe"
)

// TestWeight: both forms of a reading count towards the queue's bound.
func TestWeight(t *testing.T) {
	if got := weight(&subscribe.Matched{Reading: make([]byte, 100), Messages: make([]byte, 1000)}); got != 1100 {
		t.Errorf("%d bytes; expected 1100", got)
	}
}

func TestWeightOfMatches(t *testing.T) {
	m := &subscribe.Matched{Reading: make([]byte, 1000), Matches: []subscribe.KeyMatches{{Subscriptions: []subscribe.Match{{Values: make([]byte, 500)}, {}}}}}
	if bytes := weight(m); bytes < 1600 || bytes > 1700 {
		t.Errorf("a reading of 1,000 bytes with values of 500 and two matches weighs %d", bytes)
	}
}
