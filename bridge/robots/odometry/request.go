package odometry

import (
	"time"

	"callboard/player"
)

// requestTime is the time within which readings show a request's effect.
const requestTime = 5 * time.Second

// Request is a request to set or reset the odometry.
type Request struct {
	Odometry player.Transform
	IsReset  bool
	At       time.Time

	// MayEmulate lets the tracker place the robot if the driver accepts the request and ignores it.
	MayEmulate bool

	before     player.Transform // the odometry when it was sent
	isAccepted bool
	isEmulated bool
	isIgnored  bool // so far, and the tracker has placed the robot
}

// isMetBy reports whether the odometry has the requested value. A reset may keep the heading.
func (r *Request) isMetBy(s step) bool {
	restartsXY := r.IsReset && distance(s.next.Odometry) <= s.reach() && s.planarLength() > s.reach()
	return restartsXY || apart(r.Odometry, s.next.Odometry) <= s.reach()
}

// followRequest looks for a request's effect, which may precede the answer or lag behind it.
func (t *tracking) followRequest(s step) Event {
	r := t.request
	if r == nil {
		return None
	}
	hasArrived := r.isMetBy(s)
	hasJumped := s.length() > s.reach()
	if hasJumped || t.isInterrupted || s.gap() > requestTime {
		r.MayEmulate = false
	}
	isPending := s.next.At.Sub(r.At) <= requestTime && (r.isAccepted || !t.isInterrupted)
	isShown := r.isEmulated || hasArrived && (r.isAccepted || hasJumped)
	switch {
	case isPending && isShown:
		return t.completeRequest(s)
	case isPending:
	case hasArrived && hasJumped && !r.IsReset && !r.isEmulated: // too late to say where the robot is
		t.fix.void(s)
		t.doubt = Untraced
		return Unknown
	case r.isIgnored:
	case r.isAccepted && r.MayEmulate && !r.IsReset:
		r.isIgnored = true
		return t.place(player.Correction(r.Odometry, r.before), s)
	default:
		t.request = nil
	}
	return None
}

func (t *tracking) completeRequest(s step) Event {
	request := t.request
	t.request = nil
	switch {
	case request.IsReset:
		return t.takeReset(s)
	case request.isEmulated:
		return t.place(player.Correction(request.Odometry, s.next.Odometry), s)
	}
	return t.place(player.Transform{}, s)
}

func (t *tracking) place(offset player.Transform, s step) Event {
	t.offset = offset
	t.doubt = NoDoubt
	t.zeroing = zeroing{}
	t.fix.void(s)
	t.fix.Anchor = numbersOf(s.next.Odometry)
	t.fix.HasLapsed = false
	return Sighted
}

// takeReset takes a zeroing that was requested.
func (t *tracking) takeReset(s step) Event {
	isLocalized := t.fix.isCurrent() || t.doubt == Unlocalized
	switch {
	case s.length() <= samePlace && (isLocalized || t.doubt.IsUnknown()): // it has changed nothing
		return Sighted
	case isLocalized:
		return t.voidFix(s)
	case t.isAtHome(s) || size(t.lastPlace(s)) <= samePlace:
		t.offset = t.homeOffset(s)
		return Sighted
	case t.doubt.IsUnknown():
		t.doubt = Untraced
		return Unknown
	}
	t.offset = player.Transform{}
	t.doubt = Reset
	return Restarted
}

// Expect precedes the sending of a request. Call answered if the driver accepts or refuses it.
func (t *Tracker) Expect(request Request) (answered func(isAccepted bool)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	request.before = t.last.Odometry
	t.request = &request
	return func(isAccepted bool) {
		t.mu.Lock()
		defer t.mu.Unlock()
		request.isAccepted = isAccepted
		if !isAccepted && t.request == &request {
			t.request = nil
		}
	}
}

// Emulate places a robot whose driver cannot set its odometry, from the next reading. It reports
// false if the robot has sent none recently.
func (t *Tracker) Emulate(odometry player.Transform, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isInterrupted || now.Sub(t.last.At) > requestTime {
		return false
	}
	t.request = &Request{Odometry: odometry, At: now, isEmulated: true}
	return true
}
