package input

import "callboard/player"

// delivery is what the source of a topic knows beyond its messages.
type delivery struct {
	lacksPublisher bool
	isIncomplete   bool // a newer message may be queued or lost
}

// NoteDelivery takes the annotation of a topic.
func (in *Input) NoteDelivery(a *player.Annotation) {
	in.lacksPublisher = a.Silent
	in.isIncomplete = a.Unreported&(player.UnreportedQueued|player.UnreportedLost) != 0
}

// MayMissEvents reports whether the input reports events, of which the latest may not have arrived.
// A stream shows that by its timeout.
func (in *Input) MayMissEvents() bool { return in.isIncomplete && !in.IsStream() }

// deliveryFault returns why a topic is not current, however recent its latest message is.
func (in *Input) deliveryFault() (fault Fault, found bool) {
	if in.lacksPublisher {
		return Silent, true
	}
	return Stale, in.MayMissEvents()
}
