package condition

import (
	"cmp"
	"strings"
)

// Cause is why a condition lacks an input.
type Cause string

// The causes. Lack.Of names the input where it is given in brackets.
const (
	NoDevice   Cause = "no_device"   // the robot has no such device (interface or patterns)
	NoReading  Cause = "no_reading"  // it has not sent one (interface or field)
	Silent     Cause = "silent"      // it has stopped sending (device or interface; "": the robot)
	Stale      Cause = "stale"       // its stamp does not advance, or its delay has grown (device)
	Unseen     Cause = "unseen"      // a scan has too few valid beams where a term looks (device; interface if none faces that way)
	NoValue    Cause = "no_value"    // a field is not reported, or has another type (field or function)
	Away       Cause = "away"        // the robot is not connected
	NoPose     Cause = "no_pose"     // the robot's own pose is not known
	OtherRobot Cause = "other_robot" // a robot that is named or compared cannot be placed, or has no value (name or pattern)
	Filling    Cause = "filling"     // a window is still filling, or has a gap (function)
	NoSample   Cause = "no_sample"   // a past-time interval holds no sample (function)
	Failed     Cause = "failed"      // the evaluation failed (message)
	Resetting  Cause = "resetting"   // a reset of the world takes long; only for subscribers
	Lost       Cause = "lost"        // the recorder missed messages; only for rules on recordings
	Unreadable Cause = "unreadable"  // records could not be read; likewise
)

// Lack is an input that a condition lacks, which makes it blind. The zero value is none.
type Lack struct {
	Cause Cause
	Of    string
	Why   string `json:",omitempty"` // with OtherRobot: why a fleet function has no value of that robot; else the remedy
}

// IsFilling reports whether the lack is no fault, but only a window that needs more time. A window
// with a gap has the same Cause, and a Why.
func (l Lack) IsFilling() bool { return l.Cause == Filling && l.Why == "" }

// deviceNames has the interfaces whose names alone would suggest another fault, as "no power" does.
var deviceNames = map[string]string{
	"power": "battery (power device)", "custom": "custom device", "health": "health device", "speech": "speech device",
}

// String describes the lack for people, such as "no bumper".
func (l Lack) String() string {
	if l == Unmounted(l.Of) {
		return "the mount of " + l.Of + " is unknown (" + l.Why + ")"
	}
	if l.Cause == Filling && !l.IsFilling() {
		return "the history of " + l.Of + " has a gap (" + l.Why + ")"
	}
	if l.Why != "" && l.Cause != OtherRobot {
		return Lack{Cause: l.Cause, Of: l.Of}.String() + " (" + l.Why + ")"
	}
	switch l.Cause {
	case NoDevice:
		return "no " + cmp.Or(deviceNames[l.Of], l.Of)
	case NoReading:
		return "no reading of " + l.Of
	case Silent:
		if l.Of == "" {
			return "the robot is silent"
		}
		return l.Of + " is silent"
	case Stale:
		return l.Of + " is stale"
	case Unseen:
		if !strings.Contains(l.Of, ":") {
			return "no " + l.Of + " covers the sector"
		}
		return l.Of + ` has too few valid beams (if 0 or NaN means nothing in range, set invalid = "free")`
	case NoValue:
		return l.Of + " has no value"
	case Away:
		return "the robot is away"
	case NoPose:
		return "its pose is not known"
	case OtherRobot:
		if l.Why != "" {
			return l.Of + ": " + l.Why
		}
		return l.Of + " cannot be placed"
	case Filling:
		return "the window of " + l.Of + " is still filling"
	case NoSample:
		return "the interval of " + l.Of + " holds no sample"
	case Resetting:
		return "a reset of its world has not finished"
	case Lost:
		return "the recorder missed messages"
	case Unreadable:
		return "records are unreadable"
	case Failed:
		return "the evaluation failed: " + l.Of
	}
	return ""
}
