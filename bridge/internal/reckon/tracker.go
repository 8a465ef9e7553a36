package reckon

import (
	"sync"
	"time"

	"callboard/player"
)

const (
	shortestAbsence = 500 * time.Millisecond // without readings, on a connection that lasts
	longestAbsence  = time.Minute            // over which a pose is carried
	clockSlack      = time.Second            // between the brokers that pass a record on
	longestRollout  = 5 * time.Second        // that a robot is assumed to drive between its zeroing and its return
	moment          = 250 * time.Millisecond // a few readings
	creepingPause   = 5 * time.Second        // after which a very slow robot counts as resting
	requestTime     = 5 * time.Second        // within which readings show a request's effect
)

// Event is what a reading has shown.
type Event int

// The events. Each but None changes the tracker's Memory.
const (
	None      Event = iota
	Sighted         // the robot has returned, set off or come to rest
	Carried         // the odometry was zeroed, and the pose continues
	Restarted       // the odometry was zeroed, and the pose starts at the origin
	Unknown         // the odometry was zeroed, and the broker cannot tell which limits applied by then
	Placed          // the odometry was set
)

// Tracker follows the odometry of one robot. The zero value is ready, and safe for concurrent use.
type Tracker struct {
	mu sync.Mutex
	tracking
}

type tracking struct {
	offset player.Transform // the present odometry frame in the original one
	isLost bool

	last          Sample
	isInterrupted bool   // no reading has followed a disconnect or Restore
	still         Sample // the robot has stayed near it
	sighting      Sample // as stored
	state         string // of the sighting; "" before the first
	request       *Request
	isCreeping    bool // it has been very slow since it set off

	seenSince time.Time // without an absence or zeroing
	zeroing   zeroing   // the latest
	lostAt    time.Time // of the latest zeroing that was not carried
}

// zeroing lets a standby find out whether a record is up to date.
type zeroing struct {
	step
	event        Event
	offsetBefore player.Transform
}

// The states of a sighting, as stored.
const (
	resting = "resting" // since then
	moving  = "moving"  // since then
	away    = "away"    // it is the last reading of a connection
)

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

// Take takes the next reading, and returns the offset for it.
func (t *Tracker) Take(next Sample) (player.Transform, Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !next.Odometry.Finite() {
		return t.offset, None
	}
	if !next.Velocity.Finite() {
		next.Velocity = player.Transform{}
	}
	event := t.classify(step{t.last, next})
	isZeroed := event == Carried || event == Restarted || event == Unknown
	if isZeroed {
		t.zeroing = zeroing{step{t.last, next}, event, t.offset}
		t.request = nil
	}
	if isZeroed || t.isInterrupted || next.At.Sub(t.last.At) >= shortestAbsence {
		t.seenSince = next.At
	}
	followsCrash := t.isInterrupted && t.state != away
	mayBeIntact := t.state == moving && size(next.Odometry) > samePlace && !step{t.last, next}.isZeroed(moment)
	switch {
	case event == Unknown && followsCrash && mayBeIntact: // a guess must not shift a correct pose
	case event == Carried, event == Unknown && followsCrash:
		t.offset = t.offset.Apply(t.last.Odometry)
	case event == Restarted, event == Unknown:
		t.offset = player.Transform{}
	}
	if event == Restarted || event == Unknown {
		t.isLost = true
		t.lostAt = next.At
	}
	t.last = next
	t.isInterrupted = false
	if t.updateSighting(event != None) && event == None {
		event = Sighted
	}
	return t.offset, event
}

func (t *tracking) classify(s step) Event {
	if event := t.followRequest(s); event != None {
		return event
	}
	switch {
	case t.state == "":
		return Sighted
	case t.isInterrupted:
		return max(Sighted, t.classifyReturn(s, t.state))
	case s.gap() >= shortestAbsence:
		return t.classifyReturn(s, away)
	case s.length() > leastJump && s.isZeroed(s.gap()+moment): // by another client of its server
		return Restarted
	}
	return None
}

// classifyReturn judges the first reading after an absence. state is that of the last one.
func (t *tracking) classifyReturn(s step, state string) Event {
	isZero := s.next.Odometry == player.Transform{}
	if state == moving {
		if size(s.next.Odometry) <= samePlace || s.isZeroed(moment) || s.mayBeZeroed() {
			return Unknown
		}
		return None
	}
	isZeroed := isZero && s.length() > zeroNoise || s.isZeroed(min(s.gap().Abs(), longestRollout))
	isShort := s.gap() > -clockSlack && s.gap() < longestAbsence
	isLong := state == away && s.gap() >= longestAbsence
	switch {
	case isZeroed && isShort:
		return Carried
	case isZeroed && isLong && s.last.isAtRest():
		return Restarted
	case isZeroed, s.mayBeZeroed():
		return Unknown
	case isZero && isLong && size(t.offset) > samePlace: // a second zeroing would not show
		return Unknown
	}
	return None
}

// followRequest looks for a request's effect, which may precede the answer or lag behind it.
func (t *tracking) followRequest(s step) Event {
	r := t.request
	if r == nil {
		return None
	}
	hasArrived := apart(r.Odometry, s.next.Odometry) <= s.reach()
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
		return Unknown
	case r.isIgnored:
	case r.isAccepted && r.MayEmulate && !r.IsReset:
		r.isIgnored = true
		t.offset = player.Correction(r.Odometry, r.before)
		t.isLost = false
		return Placed
	default:
		t.request = nil
	}
	return None
}

func (t *tracking) completeRequest(s step) Event {
	request := t.request
	t.request = nil
	if request.IsReset && size(t.offset.Apply(s.last.Odometry)) > samePlace {
		return Restarted
	}
	t.offset = player.Transform{}
	if request.IsReset { // the pose has not changed
		return Sighted
	}
	if request.isEmulated {
		t.offset = player.Correction(request.Odometry, s.next.Odometry)
	}
	t.isLost = false
	return Placed
}

// updateSighting reports whether the last reading has become the sighting.
func (t *tracking) updateSighting(isOutdated bool) bool {
	state := t.state
	pause := moment
	if t.isCreeping {
		pause = creepingPause
	}
	switch {
	case isOutdated && t.last.isAtRest():
		state = resting
	case isOutdated, apart(t.still.Odometry, t.last.Odometry) > samePlace:
		t.isCreeping = size(t.last.Velocity) < creepingRate && (t.isCreeping || state != moving)
		state = moving
		t.still = t.last
	case t.last.isAtRest() && t.last.At.Sub(t.still.At) >= pause:
		state = resting
	}
	if state == t.state && !isOutdated {
		return false
	}
	t.state = state
	t.sighting = t.last
	t.still = t.last
	return true
}

// Disconnect notes the end of a connection, and reports whether the Memory has changed.
func (t *Tracker) Disconnect() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state == "" || t.isInterrupted {
		return false
	}
	t.isInterrupted = true
	t.state = away
	t.sighting = t.last
	return true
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

// Clear forgets everything.
func (t *Tracker) Clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tracking = tracking{}
}

// Status describes a Tracker.
type Status struct {
	HasOffset     bool
	IsLost        bool // the pose may be wrong until the robot is placed
	AwaitsReading bool // only the next one shows whether the offset is right
}

// Status returns the present status.
func (t *Tracker) Status() Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	return Status{HasOffset: t.offset != player.Transform{}, IsLost: t.isLost, AwaitsReading: t.isInterrupted}
}
