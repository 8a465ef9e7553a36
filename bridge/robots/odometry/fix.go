package odometry

import (
	"time"

	"callboard/player"
)

// Localizer says whether a localizer may correct a robot's odometry.
type Localizer int

// The values follow from the robot's pose_source and origin.
const (
	NoLocalizer       Localizer = iota
	OptionalLocalizer           // its last correction stays in use without limit
	RequiredLocalizer           // the robot has no pose once it has stopped
)

const (
	// maxUpdateStep is the travel, in m, by which a localizer that waits for motion has reported.
	maxUpdateStep = 0.5
	// renewalTime is how long a new correction must last. The odometry in tf may be zeroed a
	// little later than that of the topic, which changes the correction for a moment.
	renewalTime = 500 * time.Millisecond
)

// fix is the last correction of a localizer. Its JSON is stored.
type fix struct {
	IsSet      bool       `json:"set"`
	Correction [3]float64 `json:"correction"`
	// LeastChange is set once the odometry has been zeroed or set, which makes Correction void.
	// It is the distance from which another correction counts as new.
	LeastChange float64 `json:"least_change,omitempty"`
	// Anchor is the odometry when Correction came, or the robot was placed.
	Anchor    [3]float64 `json:"anchor"`
	HasLapsed bool       `json:"lapsed,omitempty"` // its source has reported that the localizer stopped

	changedAt time.Time // since when a void correction has been replaced
}

func (f *fix) isCurrent() bool { return f.IsSet && f.LeastChange == 0 }

// standsIn reports whether the tracker, and not the localizer, supplies the correction of a reading.
func (f *fix) standsIn(at Sample) bool {
	if at.HasFix {
		return !f.isCurrent()
	}
	if at.IsLocalizerLost && f.isCurrent() {
		return false
	}
	travel := distance(transformOf(f.Anchor).Inverse().Apply(at.Odometry))
	return at.Localizer != RequiredLocalizer || !f.HasLapsed && travel <= maxUpdateStep
}

// void makes the present correction count no longer.
func (f *fix) void(s step) {
	if !f.isCurrent() {
		return
	}
	f.LeastChange = samePlace
	if !s.last.isAtRest() { // an estimate for the old odometry may still arrive
		f.LeastChange = nearZero
	}
}

// voidFix takes the zeroing of a localized robot.
func (t *tracking) voidFix(s step) Event {
	t.fix.void(s)
	t.doubt = Unlocalized
	return Unknown
}

// dropFix follows settings under which the pose no longer comes from a localizer.
func (t *tracking) dropFix() {
	t.fix = fix{}
	if t.doubt == Unlocalized {
		t.doubt = Untraced
	}
}

// followFix takes the localizer's correction for a reading, if it has one.
func (t *tracking) followFix(s step) Event {
	f := &t.fix
	next := s.next
	change := apart(next.Fix, transformOf(f.Correction))
	switch {
	case !next.HasFix:
		f.HasLapsed = f.HasLapsed || f.isCurrent() && s.last.HasFix && !t.isInterrupted
		f.changedAt = time.Time{}
		return None
	case f.isCurrent():
		f.HasLapsed = false
		if change > 0 {
			f.Correction = numbersOf(next.Fix)
			f.Anchor = numbersOf(next.Odometry)
		}
		return None
	case !f.IsSet:
	case change < f.LeastChange:
		f.changedAt = time.Time{}
		return None
	case f.changedAt.IsZero():
		f.changedAt = next.At
		return None
	case next.At.Sub(f.changedAt) < renewalTime:
		return None
	}
	t.fix = fix{IsSet: true, Correction: numbersOf(next.Fix), Anchor: numbersOf(next.Odometry)}
	t.offset = player.Transform{}
	t.doubt = NoDoubt
	return Sighted
}
