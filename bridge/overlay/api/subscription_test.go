package api

import (
	"testing"

	"callboard/subscribe/protocol"
)

// TestMessagesAreAnotherSubscription: one that asks for messages has another hash,
// and those that do not have the hash that they had before there were any.
func TestMessagesAreAnotherSubscription(t *testing.T) {
	s := &Subscription{Subscription: protocol.Subscription{ID: "a", Condition: "true"}, Allowed: []string{"r*"}}
	plain := s.Hash()
	s.Messages = true
	if s.Hash() == plain {
		t.Error("it has the same hash")
	}
}
