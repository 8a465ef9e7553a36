package api

// These messages stay between the two ends of a link, and the overlay never sees them.
// They let a reading cross the link once, although its clients take it at different times.

// KeptMessage is a NotifyMessage, or a replayed notification, whose reading the receiver keeps.
type KeptMessage struct {
	Number  uint64   `wire:"1"` // of the reading on this link
	Reading *Reading `wire:"2"` // nil: an earlier message has brought it
	Hits    []KeyHit `wire:"3"` // of a NotifyMessage
	// Replay has one notification, without its reading. It is nil for a NotifyMessage.
	Replay *ReplayMessage `wire:"4"`
}

// ReleaseMessage names kept readings that no later message refers to.
type ReleaseMessage struct {
	Numbers []uint64 `wire:"1"`
}

func (*KeptMessage) message()    {}
func (*ReleaseMessage) message() {}
