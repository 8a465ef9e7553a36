package push

import (
	"time"

	"callboard/subscribe/protocol"
)

// overtakeAfter is how long a writer must have been busy before answers overtake its backlog.
// A client that keeps up gets all messages in the order in which they were queued.
const overtakeAfter = 100 * time.Millisecond

// overtakingSpeaker is a clientapi.Speaker whose answers need not wait for notifications.
type overtakingSpeaker interface {
	// MayOvertake reports whether a message is such an answer. Answers keep their own order.
	MayOvertake(message any) bool
}

// vacated marks the place of an answer that has overtaken the items before it.
type vacated struct{}

// isBarrier reports whether a message changes the meaning of all that follow it. A heartbeat
// is queued only if it starts a term.
func isBarrier(message any) bool {
	switch message.(type) {
	case *protocol.Welcome, *protocol.Heartbeat, *protocol.Standby, *protocol.Active:
		return true
	}
	return false
}

// takeAnswer removes the first answer that may overtake the unwritten items. It returns nil
// if there is none before the end of the queue, or before a barrier.
func (q *queue) takeAnswer(speaker overtakingSpeaker) (answer any, isBlocked bool) {
	if q == nil {
		return nil, false
	}
	for q.searched = max(q.searched, q.said); q.searched < len(q.items); q.searched++ {
		it := &q.items[q.searched]
		if isBarrier(it.message) {
			return nil, true
		}
		if it.message != nil && speaker.MayOvertake(it.message) {
			answer = it.message
			it.message = vacated{}
			return answer, false
		}
	}
	return nil, false
}

// takeAnswer removes the first answer from the writer's batch, or else from what was queued since.
func (o *outbox) takeAnswer(taken *queue, speaker overtakingSpeaker) any {
	answer, isBlocked := taken.takeAnswer(speaker)
	if answer != nil || isBlocked {
		return answer
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	answer, _ = o.queue.takeAnswer(speaker)
	return answer
}

// writeAnswers writes up to one piece of answers ahead of the backlog. The backlog then has
// its turn, so that a client's calls cannot starve its notifications.
func (s *session) writeAnswers(buf *scratch, taken *queue) error {
	speaker, ok := s.speaker.(overtakingSpeaker)
	if !ok || s.server.lockstep != nil {
		return nil
	}
	var answers []item
	for buf.length() < s.raw.pacer.PieceSize() {
		answer := s.outbox.takeAnswer(taken, speaker)
		if answer == nil {
			break
		}
		answers = append(answers, item{message: answer})
		s.say(buf, &answers[len(answers)-1])
	}
	if len(answers) == 0 {
		return nil
	}
	return s.flush(buf, answers)
}
