package player

import "math"

// maxTrail bounds the odometry kept for a localizer, whose estimates arrive
// later than the odometry they belong to. It is 2.5 s at 100 Hz.
const maxTrail = 256

// timedPose is a pose at a reading time in s.
type timedPose struct {
	time float64
	at   Transform
}

// Localizer derives the correction of one position device from the estimates of
// a localize device. It pairs each estimate with the odometry nearest in time.
type Localizer struct {
	trail []timedPose // recent odometry, a ring
	next  int         // where the next entry goes once the ring is full

	estimate   timedPose
	estimated  bool
	paired     bool
	apart      float64 // s between the estimate and the odometry it is paired with
	correction Transform

	odometry Transform // the latest
	anchor   Transform // the odometry when the latest estimate arrived
	periodic bool      // that estimate came although the robot had hardly moved
	lost     bool      // it has had no hypothesis since, or has stopped
}

// Localizers such as amcl report only after the robot has moved some way.
const (
	leastUpdateStep = 0.1 // m or rad; an estimate after less motion was not caused by it
	maxUpdateStep   = 0.5 // m; by then such a localizer has reported
)

// Move takes an odometry reading.
func (l *Localizer) Move(time float64, at Transform) {
	odometry := timedPose{time, at}
	if !odometry.at.Finite() {
		return
	}
	if n := len(l.trail); n > 0 && odometry.time < l.trail[(l.next+n-1)%n].time {
		// Time ran backwards. Only an estimate from after the reset still holds.
		*l = Localizer{trail: l.trail[:0], estimate: l.estimate, estimated: l.estimated && l.estimate.time <= odometry.time}
	}
	if len(l.trail) < maxTrail {
		l.trail = append(l.trail, odometry)
	} else {
		l.trail[l.next], l.next = odometry, (l.next+1)%maxTrail
	}
	l.odometry = at
	l.pair(odometry)
}

// Locate takes an estimate. One that is not finite means that there is no hypothesis.
func (l *Localizer) Locate(time float64, at Transform) {
	estimate := timedPose{time, at}
	if !estimate.at.Finite() {
		l.lost = true
		return
	}
	if !l.estimated || time != l.estimate.time {
		turned := math.Abs(math.Remainder(l.odometry.Yaw-l.anchor.Yaw, 2*math.Pi))
		l.periodic = max(l.travelled(), turned) < leastUpdateStep
		l.anchor = l.odometry
		l.lost = false
	}
	l.estimate, l.estimated, l.paired = estimate, true, false
	for i := len(l.trail) - 1; i >= 0; i-- { // the newest wins a tie
		l.pair(l.trail[(l.next+i)%len(l.trail)])
	}
}

// travelled returns the distance in m from where the latest estimate arrived.
func (l *Localizer) travelled() float64 {
	return math.Hypot(l.odometry.X-l.anchor.X, l.odometry.Y-l.anchor.Y)
}

// Overdue notes that the latest estimate is no longer current. regular says that estimates came at a
// steady rate. A localizer that may only be waiting for motion is excused until the robot has moved.
func (l *Localizer) Overdue(regular bool) {
	if regular && l.periodic || l.travelled() > maxUpdateStep {
		l.lost = true
	}
}

// pair uses odometry for the correction if it is the nearest to the estimate so far.
func (l *Localizer) pair(odometry timedPose) {
	if apart := math.Abs(odometry.time - l.estimate.time); l.estimated && (!l.paired || apart < l.apart) {
		l.correction = Correction(l.estimate.at, odometry.at)
		l.paired, l.apart = l.correction.Finite(), apart
	}
}

// Annotate returns a with the localizer's correction, unless there is none yet or
// a's source takes precedence. A localizer that is lost keeps its last correction, unless it
// is the configured source: then the robot has no pose.
func (l *Localizer) Annotate(a Annotation) Annotation {
	if l.lost && a.Pinned && a.Source == SourceLocalize {
		a.Pending = true
		return a
	}
	if a.Carried && a.Source == SourceLocalize { // a broker knows that the estimate is not for this odometry
		return a
	}
	if l.paired && (a.Source == SourceLocalize || a.Source < SourceLocalize && !a.Pinned) {
		a.Source, a.Correction, a.Pending = SourceLocalize, l.correction, false
	}
	return a
}
