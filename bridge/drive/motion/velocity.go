package motion

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"callboard/bridge/drive/holds"
)

// Twist is a velocity in the robot's frame.
type Twist struct {
	Linear  [3]float64 // m/s: forward, left, up
	Angular [3]float64 // rad/s: roll, pitch, yaw
}

// IsOnlySideways reports whether v moves a base sideways, and in no other way.
func (v Twist) IsOnlySideways() bool {
	return v.Linear[1] != 0 && v == Twist{Linear: [3]float64{1: v.Linear[1]}}
}

// Steering says whether a Twist shows the rate at which the robot turns.
type Steering uint8

// The kinds of steering.
const (
	ByRate    Steering = iota // it does
	ByAngle                   // its yaw is a steering angle for a car, and a rate for any other base
	ByHeading                 // the driver chooses the rate
)

// Limit is the bound that a rule puts on a robot's velocity. +Inf bounds nothing.
type Limit struct {
	Rule  string
	Blind string // the input that the rule lacks; "": its condition holds

	Forward, Backward, Sideways, Speed float64 // m/s
	Turn                               float64 // rad/s

	Pauses   bool // it accepts goals, and pauses them instead of ending them
	Exceeded bool // the measured velocity is above it, or unknown
}

// LimitError rejects a command whose speed no limit could bound, or one for a held robot.
type LimitError struct {
	Limits   []Limit
	TimedOut bool // they have paused a goal for LongestPause
	Holds    holds.List
	at       float64 // s, the time of a refusal by holds
}

func (e *LimitError) Error() string {
	if e.Holds != nil {
		remedy := "send release to let it move"
		if slices.ContainsFunc(e.Holds, holds.Hold.IsLockout) {
			remedy = "ask the owner of the lock-out to send release"
		}
		return "the robot is held by " + e.Holds.Describe(e.at) + "; " + remedy
	}
	parts := make([]string, len(e.Limits))
	for i, l := range e.Limits {
		if parts[i] = `"` + l.Rule + `"`; l.Blind != "" {
			parts[i] += " (blind: " + l.Blind + ")"
		}
	}
	if e.TimedOut {
		return fmt.Sprintf("rule %s has paused the goal for %v s", strings.Join(parts, ", "), LongestPause.Seconds())
	}
	subject := "rule " + parts[0] + " limits"
	if len(parts) > 1 {
		subject = "rules " + strings.Join(parts, ", ") + " limit"
	}
	return subject + " the robot, and only its driver controls the speed of this motion"
}

func norm(v [3]float64) float64 { return math.Hypot(math.Hypot(v[0], v[1]), v[2]) }

// scaled multiplies v by to/from. The result of a single component equal to from is exact.
func scaled(v [3]float64, from, to float64) [3]float64 {
	for i := range v {
		v[i] = math.Copysign(min(math.Abs(v[i]), math.Abs(v[i])/from*to), v[i]) + 0 // not -0
	}
	return v
}

// shortened scales v to a length of at most limit, despite rounding.
func shortened(v [3]float64, limit float64) [3]float64 {
	if length := norm(v); length > limit {
		v = scaled(v, length, limit)
	}
	for norm(v) > limit {
		for i := range v {
			v[i] = math.Nextafter(v[i], 0)
		}
	}
	return v
}

// apply returns v within the limit. Speed comes first: after Forward, it would let the
// robot turn faster under both than under Speed alone.
func (l Limit) apply(v Twist) Twist {
	if speed := norm(v.Linear); speed > l.Speed {
		v = Twist{shortened(v.Linear, l.Speed), scaled(v.Angular, speed, l.Speed)}
	}
	v.Linear[0] = min(max(v.Linear[0], 0-l.Backward), l.Forward)
	v.Linear[1] = min(max(v.Linear[1], 0-l.Sideways), l.Sideways)
	v.Angular = shortened(v.Angular, l.Turn)
	return v
}

// reduce returns v within all limits, and the rules that v exceeds. unbounded lists the
// limits that the result may still exceed.
func reduce(v Twist, steering Steering, limits []Limit) (within Twist, rules []string, unbounded []Limit) {
	inf := math.Inf(1)
	lowest := Limit{Forward: inf, Backward: inf, Sideways: inf, Speed: inf, Turn: inf}
	for _, l := range limits {
		if l.apply(v) != v {
			rules = append(rules, l.Rule)
		}
		lowest.Forward, lowest.Backward, lowest.Sideways = min(lowest.Forward, l.Forward), min(lowest.Backward, l.Backward), min(lowest.Sideways, l.Sideways)
		lowest.Speed, lowest.Turn = min(lowest.Speed, l.Speed), min(lowest.Turn, l.Turn)
	}
	if within = v; rules != nil {
		within = lowest.apply(v)
	}
	if steering == ByHeading || steering == ByAngle && within.Linear[0] != 0 && within.Angular[2] != 0 {
		for _, l := range limits {
			if l.Turn < inf {
				unbounded = append(unbounded, l)
			}
		}
	}
	return within, rules, unbounded
}
