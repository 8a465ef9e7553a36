package commands

import (
	"context"
	"testing"
	"testing/synctest"

	"callboard/subscribe/protocol"
)

// TestDrain: it waits for the command under way, and later ones are refused until it resumes.
func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rt := &Router{Config: Config{Confirm: func(context.Context) error { return nil }}}
		drained := make(chan func(), 1)
		rt.commands.begin()
		go func() { drained <- rt.Drain(t.Context()) }()
		if synctest.Wait(); len(drained) > 0 {
			t.Error("it does not wait")
		}
		rt.commands.end()
		resume := <-drained
		if _, err := rt.command(t.Context(), protocol.Command{}); protocol.ProblemOf(err).Code != protocol.Unavailable {
			t.Errorf("a later command: %v", err)
		}
		if resume(); !rt.commands.begin() {
			t.Error("commands stay refused")
		}
	})
}
