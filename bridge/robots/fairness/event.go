package fairness

import (
	"time"

	"callboard/subscribe"
)

// Event is a change in whether a client's subscriptions are tested.
type Event struct {
	Key   subscribe.Key
	State State
	// The rest is set for Begun.
	Length time.Duration // after which the client resumes
	Again  bool          // it was not Cleared since its last skip
	Robots []string      // whose readings are skipped
}

// State is the kind of an Event.
type State int

// The states of a skip, in their order.
const (
	Begun   State = iota
	Ended         // the client is tested again
	Cleared       // and matching has kept up since
)
