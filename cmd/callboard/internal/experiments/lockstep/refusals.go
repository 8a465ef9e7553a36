package lockstep

import (
	"fmt"
	"sync"

	"callboard/subscribe/protocol"
)

// refusals counts the errors with which the controller's messages were answered. The
// server's goroutines report those of malformed messages.
type refusals struct {
	mu    sync.Mutex
	now   float64 // s, simulated
	over  bool    // later messages race with the controller's exit, and change nothing
	count int
	first string

	hasEnded bool // a call has failed because the run is over
}

// Refusals returns how many commands and other messages were refused before the end of
// the last step, and the time and error of the first.
func (c *Controller) Refusals() (count int, first string) {
	c.refusals.mu.Lock()
	defer c.refusals.mu.Unlock()
	return c.refusals.count, c.refusals.first
}

func (r *refusals) advance(now float64, over bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.now, r.over = now, over
}

// note counts a message for a client if it is a refusal.
func (r *refusals) note(message any) {
	switch m := message.(type) {
	case *protocol.Error:
		r.add(m.Code, m.Message)
	case *protocol.Reply:
		if m.Error != nil {
			r.add(m.Error.Code, m.Error.Message)
		}
	}
}

func (r *refusals) add(code protocol.Code, message string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hasEnded = r.hasEnded || code == protocol.CodeEnded
	isOutcome := code == protocol.CodeBlind || code == protocol.CodeInterrupted || code == protocol.CodeLost || code == protocol.CodeTimeout || code == protocol.Cancelled
	if r.over || isOutcome {
		return
	}
	if r.count++; r.count == 1 {
		r.first = fmt.Sprintf("at %.13g s: %s: %s", r.now, code, message)
	}
}

// hasRaisedEnded reports whether a call of the controller has raised ended.
func (r *refusals) hasRaisedEnded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.hasEnded
}
