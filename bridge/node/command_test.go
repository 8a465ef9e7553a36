package node

import (
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"
)

// TestDrain: it waits for the command under way, and later ones are refused until it resumes.
func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, drained := &Node{}, make(chan func(), 1)
		n.commands.begin()
		go func() { drained <- n.Drain(t.Context()) }()
		if synctest.Wait(); len(drained) > 0 {
			t.Error("it does not wait")
		}
		n.commands.end()
		resume := <-drained
		if _, err := n.command(t.Context(), protocol.Command{}); protocol.ProblemOf(err).Code != protocol.Unavailable {
			t.Errorf("a later command: %v", err)
		}
		if resume(); !n.commands.begin() {
			t.Error("commands stay refused")
		}
	})
}
