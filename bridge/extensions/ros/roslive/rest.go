package roslive

import (
	"fmt"
	"math"
	"slices"
	"time"

	"callboard/player/iface"
)

// A robot is at rest if its odometry stays within these bounds for restSpan.
const (
	restSpan     = 200 * time.Millisecond
	restSpeed    = 0.02  // m/s, on average
	restTurn     = 0.05  // rad/s, on average
	restPeak     = 3     // times those, in any one message
	restDistance = 0.005 // m that the pose may jitter, besides restSpeed
	restAngle    = 0.01  // rad, besides restTurn
	maxSamples   = 4096
)

// motionSample is one odometry message.
type motionSample struct {
	stamp          int64     // ns on the robot's clock
	measuredAt     time.Time // on ours
	pose, velocity iface.Pose2D
}

// continues reports whether a sample can directly follow another. A robot does not jump when its
// clock does, but a recording that is played again does.
func (s motionSample) continues(previous motionSample) bool {
	const longestPeriod = 0.2 // s
	change := iface.Pose2D{Px: s.velocity.Px - previous.velocity.Px, Py: s.velocity.Py - previous.velocity.Py, Pa: s.velocity.Pa - previous.velocity.Pa}
	distance := math.Hypot(s.pose.Px-previous.pose.Px, s.pose.Py-previous.pose.Py)
	reach := restDistance + longestPeriod*math.Hypot(s.velocity.Px, s.velocity.Py)
	return isSlow(change, restPeak) && distance <= reach
}

// restWindow decides whether the odometry since a given time shows a robot at rest.
type restWindow struct {
	since   time.Time
	samples []motionSample // the fewest that span restSpan
}

// add takes the next sample. It returns "" if the robot is at rest, or else the reason why not.
func (w *restWindow) add(s motionSample) (unrest string) {
	if s.measuredAt.Before(w.since) {
		return "its odometry arrives late"
	}
	w.samples = append(w.samples, s)
	spans := func(first motionSample) bool { return s.measuredAt.Sub(first.measuredAt) >= restSpan }
	for len(w.samples) > maxSamples || len(w.samples) > 2 && spans(w.samples[1]) {
		w.samples = slices.Delete(w.samples, 0, 1)
	}
	if unrest = w.movement(); unrest == "" && !spans(w.samples[0]) {
		return "too little odometry has arrived since the stop"
	}
	return unrest
}

// movement describes the motion in the samples, or returns "". NaN counts as motion.
func (w *restWindow) movement() string {
	var mean iface.Pose2D
	count := float64(len(w.samples))
	for _, s := range w.samples {
		if !isSlow(s.velocity, restPeak) {
			return describeVelocity(s.velocity)
		}
		mean.Px += s.velocity.Px / count
		mean.Py += s.velocity.Py / count
		mean.Pa += s.velocity.Pa / count
	}
	if !isSlow(mean, 1) {
		return describeVelocity(mean)
	}
	// Some drivers leave the velocity at zero.
	first := w.samples[0]
	last := w.samples[len(w.samples)-1]
	seconds := last.measuredAt.Sub(first.measuredAt).Seconds()
	distance := math.Hypot(last.pose.Px-first.pose.Px, last.pose.Py-first.pose.Py)
	angle := math.Abs(math.Remainder(last.pose.Pa-first.pose.Pa, 2*math.Pi))
	if distance <= restDistance+restSpeed*seconds && angle <= restAngle+restTurn*seconds {
		return ""
	}
	return fmt.Sprintf("its odometry pose has changed by %.3f m and %.3f rad", distance, angle)
}

func isSlow(v iface.Pose2D, factor float64) bool {
	return math.Hypot(v.Px, v.Py) < factor*restSpeed && math.Abs(v.Pa) < factor*restTurn
}

func describeVelocity(v iface.Pose2D) string {
	return fmt.Sprintf("its odometry shows %.2f m/s and %.2f rad/s", math.Hypot(v.Px, v.Py), v.Pa)
}
