package input

import "callboard/player"

// delivery is what the source of a topic knows beyond its messages.
type delivery struct {
	lacksPublisher  bool
	isIncomplete    bool // a newer message may be queued or lost
	isLost          bool // the latter, so the source subscribes again
	hasNewPublisher bool // since its latest message
	formerGaps      int  // how many gaps between its messages began in earlier connections

	refetchedAge moment // how old a stream's latest message is if it only repeats a latched one
}

// NoteDelivery takes the annotation of a topic.
func (in *Input) NoteDelivery(a *player.Annotation) {
	in.lacksPublisher = a.Silent
	in.hasNewPublisher = in.hasNewPublisher || a.Silent
	in.isLost = a.Unreported&player.UnreportedLost != 0
	in.isIncomplete = a.Unreported&(player.UnreportedQueued|player.UnreportedLost) != 0
}

// noteRefetch precedes a message with a new stamp. The first one after a loss may be the latched
// one of a hung node, stamped on arrival, so it does not renew a stream's timeout.
func (in *Input) noteRefetch(at moment) {
	if in.isLost && in.heard && in.IsStream() && !in.hasNewPublisher {
		in.refetchedAge.arrival += at.arrival - in.arrival.advanced
		in.refetchedAge.running += at.running - in.running.advanced
	} else {
		in.refetchedAge = moment{}
	}
	in.hasNewPublisher = false
}

// MayMissEvents reports whether the input reports events, of which the latest may not have arrived.
// A stream shows that by its timeout.
func (in *Input) MayMissEvents() bool { return (in.isIncomplete || in.wasHeldUp) && !in.IsStream() }

// deliveryFault returns why a topic is not current, however recent its latest message is.
func (in *Input) deliveryFault() (fault Fault, found bool) {
	if in.lacksPublisher {
		return Silent, true
	}
	return Stale, in.isIncomplete && !in.IsStream()
}
