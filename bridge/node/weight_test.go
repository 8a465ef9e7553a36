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
