package odometry

import (
	"math"
	"time"

	"callboard/player"
)

// Meaning is what a robot's settings say that a zeroed odometry means.
type Meaning string

// The values of zeroed_odometry.
const (
	NoMeaning Meaning = ""
	Origin    Meaning = "origin"
	Continue  Meaning = "continue"
)

// longestGlitch is the time within which odometry may return from zero to its old count.
const longestGlitch = 5 * time.Second

// zeroing is a step to zero, and what the tracker has made of it.
type zeroing struct {
	step
	event        Event
	offsetBefore player.Transform
}

// isUndoneBy reports whether the odometry jumps back to the count that it had before.
func (z zeroing) isUndoneBy(s step) bool {
	if z.event == None || z.event == Restarted || s.next.At.Sub(z.next.At) > longestGlitch {
		return false
	}
	return !s.mayHaveContinued() && step{z.last, s.next}.mayHaveContinued()
}

// hasCrashedInMotion reports whether the last reading is only the place where the robot set off.
func (t *tracking) hasCrashedInMotion() bool { return t.isInterrupted && t.state == moving }

// showsZeroing reports whether x and y have restarted near zero, and the velocity does not explain that.
func (t *tracking) showsZeroing(s step) bool {
	switch {
	case t.hasCrashedInMotion():
		return distance(s.next.Odometry) <= samePlace || s.restartsNearZero(offCourse)
	case t.isInterrupted || s.gap() >= shortestAbsence:
		return s.endsAtExactZero() || s.restartsNearZero(offCourse)
	}
	return s.length() > leastJump && s.restartsNearZero(leastJump)
}

// mayHideZeroing reports whether a robot returns away from its origin with odometry that was
// zero already, so that a further zeroing would not show.
func (t *tracking) mayHideZeroing(s step) bool {
	wasAway := t.isInterrupted || s.gap() >= longestOwnBreak
	staysAtZero := distance(s.last.Odometry) <= offCourse && s.mayHaveContinued()
	return wasAway && staysAtZero && !t.hasCrashedInMotion() && size(t.offset) > samePlace
}

// takeZeroing applies the rule for the pose: it is unknown, with three exceptions.
func (t *tracking) takeZeroing(s step, meaning Meaning) Event {
	if t.fix.isCurrent() || t.doubt == Unlocalized {
		return t.voidFix(s)
	}
	isTraced := !t.hasCrashedInMotion()
	isCleanZero := distance(s.next.Odometry) <= samePlace || s.isZeroed(s.rollout()) // else it may have been driven there
	isAtHome := t.isAtHome(s)
	homeOffset := t.homeOffset(s)
	t.offset = player.Correction(t.lastPlace(s), s.zeroFrame())
	switch {
	case meaning == Origin:
		t.offset = player.Transform{}
		t.doubt = NoDoubt
		return AtOrigin
	case meaning == Continue && isTraced, isCleanZero && t.isOwnBreak(s):
		return Carried
	case isAtHome:
		t.offset = homeOffset
		return AtOrigin
	case isTraced && (t.doubt == NoDoubt || t.doubt == Zeroed):
		t.doubt = Zeroed
	default:
		t.doubt = Untraced
	}
	return Unknown
}

// takeHiddenZeroing is takeZeroing without the evidence that would justify moving the pose to the origin.
func (t *tracking) takeHiddenZeroing(s step) Event {
	if t.doubt.IsUnknown() || s.next.Meaning == Continue || t.isOwnBreak(s) {
		if s.last.Start != s.next.Start {
			t.offset = player.Correction(t.lastPlace(s), s.last.Odometry)
		}
		return Sighted
	}
	event := t.takeZeroing(s, NoMeaning)
	if t.doubt == Zeroed && s.next.Meaning == Origin {
		t.doubt = Untraced
	}
	return event
}

// applyMeaning frees a robot whose settings have gained zeroed_odometry since its zeroing.
func (t *tracking) applyMeaning(meaning Meaning) Event {
	if t.doubt != Zeroed || meaning == NoMeaning {
		return None
	}
	if meaning == Origin {
		t.offset = player.Transform{}
	}
	t.doubt = NoDoubt
	return Sighted
}

func (t *tracking) wasAtRest(s step) bool { return s.last.isAtRest() && !t.hasCrashedInMotion() }

// isOwnBreak reports whether a short restart, reload or takeover explains the zeroing of a resting robot.
func (t *tracking) isOwnBreak(s step) bool {
	isShort := s.gap() > -clockSlack && s.gap() < longestOwnBreak
	return t.isInterrupted && !t.wasCutOff && isShort && t.wasAtRest(s) && s.last.Start == s.next.Start
}

// isAtHome reports whether the robot was last seen at rest, with a known pose near its start pose.
func (t *tracking) isAtHome(s step) bool {
	return t.doubt == NoDoubt && t.wasAtRest(s) && apart(t.lastPlace(s), player.Transform{}) <= nearZero
}

// lastPlace returns the pose of the last reading, relative to the present start pose.
func (t *tracking) lastPlace(s step) player.Transform {
	place := t.offset.Apply(s.last.Odometry)
	if s.last.Start == s.next.Start {
		return place
	}
	return s.next.Start.Inverse().Apply(s.last.Start.Apply(place))
}

// homeOffset puts a robot at its origin. If its driver has kept the heading, so does the pose.
func (t *tracking) homeOffset(s step) player.Transform {
	turn := player.Transform{Yaw: math.Remainder(t.lastPlace(s).Yaw-s.last.Odometry.Yaw, 2*math.Pi)}
	keepsHeading := apart(player.Transform{Yaw: s.last.Odometry.Yaw}, player.Transform{Yaw: s.next.Odometry.Yaw}) <= samePlace
	if keepsHeading && math.Abs(s.next.Odometry.Yaw) > samePlace && size(turn) > samePlace {
		return turn
	}
	return player.Transform{}
}
