package input

import (
	"cmp"
	"hash/crc32"
	"math"
)

const (
	resendWait  = 10   // s after a subscription in which its latched messages may arrive
	resendBurst = 0.02 // s between the first and the last of them
)

// LastMessage identifies the latest message of a live topic. Its JSON is a stored format.
type LastMessage struct {
	Checksum  uint32  `json:"checksum"`
	ArrivedAt float64 `json:"arrived_at"` // when it first did

	nextDueAt float64 // until then, a topic that keeps sending will probably replace it
}

// resend is the state for recognizing a latched message that a bridge sends again.
type resend struct {
	checksum    uint32 // of the message that is being taken
	hasChecksum bool
	followsLoss bool // that message, and its publisher is not new

	subscribedBy float64 // arrival time of the robot's first reading since then; 0: none yet
	hasMessage   bool

	burstEnd float64     // arrival time until which messages may be latched ones
	original LastMessage // from before that burst
	isResent bool        // the latest message is the original
}

// NoteMessage takes the bytes of a topic's message, before Record.Take.
func (in *Input) NoteMessage(data []byte) {
	in.resend.checksum = crc32.ChecksumIEEE(data)
	in.resend.hasChecksum = true
	in.resend.followsLoss = in.isLost && !in.hasNewPublisher
}

// recognizeResend follows each reading. It gives a resent message the age of its original.
func (r *Record) recognizeResend(in *Input, now float64) {
	if !r.Live {
		return
	}
	if r.hasUndatedInputs {
		r.dateSubscriptions(now)
	}
	s := &in.resend
	if !s.hasChecksum {
		return
	}
	s.subscribedBy = cmp.Or(s.subscribedBy, now) // Input.Forget clears it
	mayBeFirstLatched := !s.hasMessage && (now-s.subscribedBy <= resendWait || in.isIncomplete)
	previous, found := r.lastMessages[in.Name]
	if now > s.burstEnd && (mayBeFirstLatched || s.followsLoss) && found {
		s.burstEnd = now + resendBurst
		s.original = previous
	}
	isResent := now <= s.burstEnd && s.checksum == s.original.Checksum
	isSameMessage := s.checksum == previous.Checksum
	if s.isResent && !isResent && !isSameMessage { // it may share the stamp of the resent one
		in.refetchedAge = moment{}
	}
	s.isResent = isResent
	s.hasChecksum = false
	s.hasMessage = true
	last := LastMessage{Checksum: s.checksum, ArrivedAt: in.arrival.advanced - in.refetchedAge.arrival, nextDueAt: now + in.usualWait()}
	if isResent {
		in.backdate(s.original.ArrivedAt)
		last = s.original
	}
	r.rememberMessage(in.Name, last)
}

func (r *Record) dateSubscriptions(now float64) {
	r.hasUndatedInputs = false
	for _, in := range r.inputs {
		if in.Topic && in.resend.subscribedBy == 0 {
			in.resend.subscribedBy = now
		}
	}
}

// backdate sets the arrival time from which the latest message times out. A time in the future is
// from a clock that has been set back, and must not make the message younger.
func (in *Input) backdate(arrivedAt float64) {
	age := math.Abs(in.arrival.advanced - arrivedAt)
	in.refetchedAge = moment{arrival: age, running: age}
}

// IsResent reports whether the input's latest message has the age of an earlier, equal one.
func (in *Input) IsResent() bool { return in.resend.isResent }

// ForgetResend lets a resent message count from its own arrival.
func (r *Record) ForgetResend(in *Input) {
	in.refetchedAge = moment{}
	in.resend.isResent = false
	in.resend.burstEnd = 0
	r.rememberMessage(in.Name, LastMessage{Checksum: in.resend.checksum, ArrivedAt: in.arrival.advanced})
}

// usualWait returns the s within which a topic that keeps sending has its next message.
func (in *Input) usualWait() float64 {
	if !in.messages.regular {
		return MinTimeout
	}
	return min(max(evenRatio*in.messages.seconds, MinTimeout), restGap)
}

func (r *Record) rememberMessage(name string, last LastMessage) {
	if r.lastMessages == nil {
		r.lastMessages = map[string]LastMessage{}
	}
	r.lastMessages[name] = last
}

// LastMessages returns the latest messages of the topics that rest at an arrival time, in any
// connection, by name. The result therefore does not change with each message of a stream.
func (r *Record) LastMessages(now float64) map[string]LastMessage {
	resting := map[string]LastMessage{}
	for name, last := range r.lastMessages {
		if now >= last.nextDueAt {
			resting[name] = LastMessage{Checksum: last.Checksum, ArrivedAt: last.ArrivedAt}
		}
	}
	return resting
}

// ExpectLastMessages takes the LastMessages of an earlier observer. A standby has messages of its
// own by then, and keeps the older arrival of an equal one.
func (r *Record) ExpectLastMessages(all map[string]LastMessage) {
	for name, known := range all {
		own, hasOwn := r.lastMessages[name]
		if hasOwn && (own.Checksum != known.Checksum || own.ArrivedAt <= known.ArrivedAt) {
			continue
		}
		r.rememberMessage(name, known)
		if in := r.Find(name); in != nil && in.resend.hasMessage {
			in.backdate(known.ArrivedAt)
			in.resend.isResent = true
		}
	}
}
