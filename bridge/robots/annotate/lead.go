package annotate

import (
	"math"
	"slices"

	"callboard/player"
)

const (
	// decisiveRatio is how many times better one explanation of a motion must be than the other.
	decisiveRatio = 3
	// leastContrast is the part of a motion by which the two explanations must differ. With that
	// ratio, odometry whose scale is up to 10 % off never votes for the wrong one.
	leastContrast = 0.15
)

// lead finds out whether a robot's odometry is a step ahead of its true pose. Stage's master moves a
// robot before it takes the next velocity, Stage 4.3 after, and neither reports which it is.
//
// The two differ only if the velocity changes between two true poses. Each such change is a vote,
// unless the error of the odometry could explain it.
type lead struct {
	votes int        // for a lead, less those against
	last  *leadPoint // nil: there is none to compare with
}

// leadPoint is a true pose with the odometry of its time, and that of the step before.
type leadPoint struct {
	time                     float64 // s
	truth, odometry, earlier player.Transform
}

func (l *lead) isPresent() bool { return l.votes > 0 }

// addTruth takes a true pose, and the odometry up to its time.
func (l *lead) addTruth(truth sample, samples []sample) {
	now := samples[len(samples)-1]
	isAtRest := now.speed == 0 && now.turn == 0
	point := &leadPoint{time: now.time, truth: truth.pose, odometry: now.pose, earlier: now.pose}
	switch {
	case math.Abs(now.time-truth.time) > sameTime:
		return
	case len(samples) > 1:
		point.earlier = samples[len(samples)-2].pose
	case !isAtRest:
		return
	}
	stalledMeanwhile := func(s sample) bool { return s.stall && s.time >= l.last.time }
	if l.last != nil && !slices.ContainsFunc(samples, stalledMeanwhile) {
		l.vote(*l.last, *point, travelSince(l.last.time, samples))
	}
	l.last = point
}

// travelSince returns the motion that the odometry shows from the step before a time on.
func travelSince(time float64, samples []sample) (driven travel) {
	for i := len(samples) - 1; i > 0 && samples[i].time >= time; i-- {
		driven.add(apart(samples[i-1].pose, samples[i].pose))
	}
	return driven
}

func (l *lead) vote(from, to leadPoint, driven travel) {
	moved := displacementOf(from.truth, to.truth)
	inSync := displacementOf(from.odometry, to.odometry)
	withLead := displacementOf(from.earlier, to.earlier)
	errorInSync := moved.differenceTo(inSync)
	errorWithLead := moved.differenceTo(withLead)
	switch {
	case inSync.differenceTo(withLead) <= leastContrast*(driven.distance+driven.turn):
	case errorInSync > decisiveRatio*errorWithLead+samePose:
		l.votes++
	case errorWithLead > decisiveRatio*errorInSync+samePose:
		l.votes--
	}
}

// differenceTo adds up m and rad. It ignores the direction, which Stage's odometry has only roughly.
func (d displacement) differenceTo(other displacement) float64 {
	return math.Abs(d.distance-other.distance) + math.Abs(math.Remainder(d.yaw-other.yaw, 2*math.Pi))
}
