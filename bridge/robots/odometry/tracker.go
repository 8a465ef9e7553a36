package odometry

import (
	"sync"
	"time"

	"callboard/player"
)

const (
	shortestAbsence = 500 * time.Millisecond // without readings, on a connection that lasts
	longestOwnBreak = time.Minute            // over which a pose continues
	longestPeriod   = 2 * time.Second        // of odometry; a robot that has sent none for longer is silent
	clockSlack      = time.Second            // between the brokers that pass a record on
	longestRollout  = 5 * time.Second        // that a robot is assumed to drive between its zeroing and its return
	moment          = 250 * time.Millisecond // a few readings
	creepingPause   = 5 * time.Second        // after which a very slow robot counts as resting
	// restingNoteEach bounds how much longer than it was a break seems after a crash.
	restingNoteEach = 20 * time.Second
)

// Event is what a reading has shown.
type Event int

// The events. Each but None changes the tracker's Memory.
const (
	None      Event = iota
	Sighted         // the robot has returned, set off, come to rest or been placed
	Carried         // the odometry was zeroed, and the pose continues
	AtOrigin        // the odometry was zeroed, and the robot is at its origin
	Restarted       // a request has zeroed the odometry, and the pose starts at the origin
	Unknown         // the odometry was zeroed, and the pose is unknown
)

// Doubt says why a pose is not trusted, and so what ends that. Placing the robot ends each.
type Doubt string

// The doubts, as stored.
const (
	NoDoubt     Doubt = ""
	Reset       Doubt = "reset"       // see Restarted; the pose is used, but the limits that applied are kept
	Zeroed      Doubt = "zeroed"      // unknown until the robot's settings say what a zeroing means
	Untraced    Doubt = "untraced"    // unknown, and no setting can restore it
	Unlocalized Doubt = "unlocalized" // unknown until the localizer's correction changes
	Relayed     Doubt = "relayed"     // unknown to the broker whose gateway serves the robot
)

// IsUnknown reports whether the robot has no pose.
func (d Doubt) IsUnknown() bool { return d != NoDoubt && d != Reset }

// Pose says how to correct the odometry of a reading. The zero value changes nothing.
type Pose struct {
	// Offset is the present odometry frame in the original one, or in the world if ReplacesLocalizer is set.
	Offset            player.Transform
	ReplacesLocalizer bool
	IsUnknown         bool
}

// Tracker follows the odometry of one robot. The zero value is ready, and safe for concurrent use.
type Tracker struct {
	mu sync.Mutex
	tracking
}

type tracking struct {
	offset player.Transform // the present odometry frame in the original one; it continues while the pose is unknown
	doubt  Doubt
	fix    fix

	last          Sample
	isInterrupted bool   // no reading has followed a disconnect or Restore
	wasCutOff     bool   // the robot or its link caused that
	lacksStart    bool   // last is from a record of release 0.7
	still         Sample // the robot has stayed near it
	sighting      Sample // as stored
	sightedFix    fix
	state         string // of the sighting; "" before the first
	request       *Request
	isCreeping    bool // it has been very slow since it set off

	seenSince time.Time // without an absence or zeroing
	zeroing   zeroing   // the latest
	lostAt    time.Time // of the latest zeroing that left a doubt
}

// The states of a sighting, as stored.
const (
	resting = "resting" // from then until at most restingNoteEach later
	moving  = "moving"  // since then
	away    = "away"    // it is the last reading of a connection
)

// Take takes the next reading, and returns the correction for it.
func (t *Tracker) Take(next Sample) (Pose, Event) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !next.Odometry.Finite() {
		return t.pose(t.last), None
	}
	if !next.Velocity.Finite() {
		next.Velocity = player.Transform{}
	}
	if t.lacksStart {
		t.last.Start = next.Start
		t.lacksStart = false
	}
	if t.doubt == Relayed {
		t.doubt = NoDoubt
	}
	if next.Localizer == NoLocalizer {
		t.dropFix()
	}
	s := step{t.last, next}
	offsetBefore := t.offset
	event := max(t.classify(s), t.followFix(s), t.applyMeaning(next.Meaning))
	isZeroed := event >= Carried
	if isZeroed {
		t.zeroing = zeroing{s, event, offsetBefore}
		t.request = nil
	}
	if event >= Restarted {
		t.lostAt = next.At
	}
	if isZeroed || t.isInterrupted || s.gap() >= shortestAbsence {
		t.seenSince = next.At
	}
	t.last = next
	t.isInterrupted = false
	t.wasCutOff = false
	if t.updateSighting(event != None) {
		event = max(event, Sighted)
	}
	return t.pose(next), event
}

// classify follows one step of the odometry.
func (t *tracking) classify(s step) Event {
	if event := t.followRequest(s); event != None {
		return event
	}
	switch {
	case t.state == "":
		return Sighted
	case t.zeroing.isUndoneBy(s):
		t.offset = t.zeroing.offsetBefore
		t.zeroing = zeroing{}
		return Sighted
	case t.showsZeroing(s):
		return t.takeZeroing(s, s.next.Meaning)
	case t.mayHideZeroing(s):
		return t.takeHiddenZeroing(s)
	case t.isInterrupted:
		return Sighted
	}
	return None
}

func (t *tracking) pose(at Sample) Pose {
	switch {
	case t.doubt.IsUnknown():
		return Pose{IsUnknown: true, ReplacesLocalizer: t.fix.IsSet}
	case !t.fix.IsSet:
		return Pose{Offset: t.offset}
	case !t.fix.standsIn(at):
		return Pose{}
	case t.fix.isCurrent():
		return Pose{Offset: transformOf(t.fix.Correction), ReplacesLocalizer: true}
	}
	return Pose{Offset: at.Start.Apply(t.offset), ReplacesLocalizer: true}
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
		return state == resting && t.renewRest()
	}
	t.state = state
	t.still = t.last
	t.sight()
	return true
}

// renewRest notes from time to time that a robot still rests, or that its localizer has moved it.
// It reports whether it has done so.
func (t *tracking) renewRest() bool {
	isOld := t.last.At.Sub(t.sighting.At) >= restingNoteEach
	hasOtherFix := apart(transformOf(t.fix.Correction), transformOf(t.sightedFix.Correction)) > nearZero
	if !t.last.isAtRest() || !isOld && !hasOtherFix {
		return false
	}
	t.sight()
	return true
}

func (t *tracking) sight() {
	t.sighting = t.last
	t.sightedFix = t.fix
}

// Disconnect notes the end of a connection, and reports whether the Memory has changed.
// isOwn says that the broker has ended it.
func (t *Tracker) Disconnect(isOwn bool, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state == "" || t.isInterrupted {
		return false
	}
	t.isInterrupted = true
	t.wasCutOff = !isOwn || now.Sub(t.last.At) > longestPeriod
	t.state = away
	t.sight()
	return true
}

// Clear forgets everything.
func (t *Tracker) Clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tracking = tracking{}
}

// Relay is Clear for a robot whose pose another broker has reported as unknown. It reports whether that is new.
func (t *Tracker) Relay() (isNew bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isNew = t.doubt != Relayed
	t.tracking = tracking{doubt: Relayed}
	return isNew
}

// Status describes a Tracker.
type Status struct {
	HasOffset     bool
	Doubt         Doubt
	AwaitsReading bool // only the next one shows whether the offset is right
}

// Status returns the present status.
func (t *Tracker) Status() Status {
	t.mu.Lock()
	defer t.mu.Unlock()
	isPlacedBesideLocalizer := t.fix.IsSet && !t.fix.isCurrent()
	hasOffset := t.offset != player.Transform{} || isPlacedBesideLocalizer
	return Status{HasOffset: hasOffset, Doubt: t.doubt, AwaitsReading: t.isInterrupted}
}
