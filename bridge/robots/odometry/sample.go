// Package odometry decides what becomes of a robot's pose when its odometry is zeroed, and keeps
// the limits that read it. See DESIGN.md.
package odometry

import (
	"math"
	"time"

	"callboard/player"
)

// Distances in m and rad.
const (
	zeroNoise = 0.005 // of filtered odometry that has just started
	samePlace = 0.02
	offCourse = 0.1 // from where its velocity leads a robot
	nearZero  = 0.25
	leastJump = 0.25 // between two readings in a row
)

const (
	restingRate  = 0.02 // m/s and rad/s
	creepingRate = 0.1
	speedUp      = 5 // a robot may have become so many times faster while it was not seen
)

// Sample is one reading of a base.
type Sample struct {
	Odometry player.Transform
	Velocity player.Transform // per s, in the robot's frame
	At       time.Time        // of its arrival

	Start     player.Transform // the robot's origin, or its start pose in the world file
	Meaning   Meaning
	Localizer Localizer
	HasFix    bool
	Fix       player.Transform // the localizer's correction

	IsLocalizerLost bool // by the report of the robot's server
}

func (s Sample) isAtRest() bool { return size(s.Velocity) < restingRate }

// size returns the larger of a distance and an angle.
func size(t player.Transform) float64 { return max(math.Hypot(t.X, t.Y), math.Abs(t.Yaw)) }

// distance returns how far x and y are from zero.
func distance(t player.Transform) float64 { return math.Hypot(t.X, t.Y) }

func apart(a, b player.Transform) float64 {
	return size(player.Transform{X: a.X - b.X, Y: a.Y - b.Y, Yaw: math.Remainder(a.Yaw-b.Yaw, 2*math.Pi)})
}

// deviation returns how far a displacement is from the arc that a velocity gives within some seconds.
func deviation(moved, velocity player.Transform, seconds float64) float64 {
	var along float64
	if squared := velocity.X*velocity.X + velocity.Y*velocity.Y; squared > 0 {
		along = (moved.X*velocity.X + moved.Y*velocity.Y) / squared
	}
	along = min(max(along, 0), seconds)
	straight := apart(moved, player.Transform{X: velocity.X * along, Y: velocity.Y * along})
	if velocity.Yaw == 0 {
		return straight
	}
	turning := moved.Yaw / velocity.Yaw
	if turning < 0 {
		turning += 2 * math.Pi / math.Abs(velocity.Yaw)
	}
	yaw := velocity.Yaw * min(turning, seconds)
	sin, cos := math.Sincos(yaw)
	end := player.Transform{
		X:   (velocity.X*sin - velocity.Y*(1-cos)) / velocity.Yaw,
		Y:   (velocity.X*(1-cos) + velocity.Y*sin) / velocity.Yaw,
		Yaw: yaw,
	}
	return min(straight, apart(moved, end))
}

// step is two successive readings.
type step struct{ last, next Sample }

func (s step) gap() time.Duration { return s.next.At.Sub(s.last.At) }

func (s step) length() float64 { return apart(s.last.Odometry, s.next.Odometry) }

func (s step) planarLength() float64 {
	return math.Hypot(s.next.Odometry.X-s.last.Odometry.X, s.next.Odometry.Y-s.last.Odometry.Y)
}

// rollout returns how long the robot may have driven since a zeroing within the step.
func (s step) rollout() time.Duration { return min(s.gap().Abs()+moment, longestRollout) }

// restartsNearZero reports whether the odometry cannot have continued, and has begun again near zero.
// If x and y have changed by more than leastChange, the heading does not matter.
func (s step) restartsNearZero(leastChange float64) bool {
	if s.isZeroed(s.rollout()) || s.mayBeZeroed() {
		return true
	}
	turn := player.Transform{Yaw: -s.next.Odometry.Yaw}
	s.last.Odometry = turn.Apply(s.last.Odometry)
	s.next.Odometry = turn.Apply(s.next.Odometry)
	return s.planarLength() > leastChange && (s.isZeroed(s.rollout()) || s.mayBeZeroed())
}

// endsAtExactZero finds the zeroings of odometry that was near zero already.
func (s step) endsAtExactZero() bool {
	if s.next.Odometry == (player.Transform{}) {
		return s.length() > zeroNoise
	}
	return distance(s.next.Odometry) == 0 && s.planarLength() > zeroNoise
}

// zeroFrame returns the odometry just after a zeroing within the step. Some drivers keep the heading.
func (s step) zeroFrame() player.Transform {
	if s.isZeroed(s.rollout()) {
		return player.Transform{}
	}
	return player.Transform{Yaw: s.next.Odometry.Yaw}
}

// deviationFrom returns how far the next odometry is from where either velocity leads from a start.
func (s step) deviationFrom(start player.Transform, within time.Duration) float64 {
	moved := start.Inverse().Apply(s.next.Odometry)
	return min(deviation(moved, s.last.Velocity, within.Seconds()), deviation(moved, s.next.Velocity, within.Seconds()))
}

// isZeroed reports whether the odometry has restarted at zero at most some time ago, and cannot have continued.
func (s step) isZeroed(ago time.Duration) bool {
	tolerance := samePlace
	if s.last.isAtRest() && s.next.isAtRest() {
		tolerance = zeroNoise
	}
	return !s.mayHaveContinued() && s.deviationFrom(player.Transform{}, ago) <= tolerance
}

// mayBeZeroed reports whether the odometry cannot have continued, and is near zero or a course from there.
func (s step) mayBeZeroed() bool {
	isNearerToZero := size(s.next.Odometry)+zeroNoise < s.length()
	return isNearerToZero && !s.mayHaveContinued() && s.deviationFrom(player.Transform{}, s.rollout()) <= nearZero
}

func (s step) mayHaveContinued() bool {
	return s.deviationFrom(s.last.Odometry, speedUp*s.gap().Abs()+time.Second) <= offCourse
}

// reach returns how far the odometry can change without a jump.
func (s step) reach() float64 {
	rate := max(size(s.last.Velocity), size(s.next.Velocity))
	return samePlace + rate*(s.gap().Seconds()+moment.Seconds())
}
