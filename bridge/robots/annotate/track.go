package annotate

import (
	"math"
	"slices"

	"callboard/player"
)

const (
	maxSamples = 512  // odometry readings kept for an answer that is in flight
	sameTime   = 1e-7 // s; Stage counts whole microseconds
	samePose   = 1e-9 // m and rad
	jumpSlack  = 0.02 // m and rad that a step may exceed what its speed explains
)

// sample is a pose at a simulated time in s: odometry, or the true pose.
type sample struct {
	time        float64
	pose        player.Transform
	speed, turn float64 // absolute, m/s and rad/s
	stall       bool
}

// track derives a robot's correction from its odometry and occasional true poses.
// It has no clock.
type track struct {
	samples    []sample // without a jump, oldest first
	truth      *sample  // waits for the first odometry after its time
	known      bool
	isExact    bool // the odometry has equalled the true pose in motion, so it is not gps, which lags
	correction player.Transform
	guess      *guess // nil if the model is configured
	lead       lead
}

// restart forgets the correction, because the pose or the odometry has been set.
func (t *track) restart() {
	*t = track{samples: t.samples[:0], guess: t.guess, lead: lead{votes: t.lead.votes}}
	if t.guess != nil {
		t.guess.startStretch(nil)
	}
}

// jumps reports whether the odometry was set between the last sample and s.
func (t *track) jumps(s sample) bool {
	if len(t.samples) == 0 {
		return false
	}
	last := t.samples[len(t.samples)-1]
	dt := s.time - last.time
	distance, angle := apart(last.pose, s.pose)
	return dt < 0 || distance > 2*dt*max(last.speed, s.speed)+jumpSlack || angle > 2*dt*max(last.turn, s.turn)+jumpSlack
}

// add takes the next odometry and updates the correction for it.
func (t *track) add(s sample) {
	if len(t.samples) == maxSamples {
		t.samples = slices.Delete(t.samples, 0, maxSamples/2)
	}
	if t.guess != nil && len(t.samples) > 0 {
		t.guess.addStep(t.samples[len(t.samples)-1], s)
	}
	t.samples = append(t.samples, s)
	if c := t.advance(t.correction, len(t.samples)-1); !same(c, t.correction) {
		t.correction = c
	}
	if t.truth != nil && s.time > t.truth.time+sameTime {
		t.pair(*t.truth)
		t.truth = nil
	}
}

// pair computes the correction from a true pose that is older than the last sample.
func (t *track) pair(truth sample) {
	next := slices.IndexFunc(t.samples, func(s sample) bool { return s.time > truth.time+sameTime })
	if next == 0 {
		return // the odometry of that time is gone
	}
	before, after := t.samples[next-1], t.samples[next]
	if before.speed > 0 && !before.stall {
		t.isExact = same(before.pose, truth.pose) && !same(after.pose, truth.pose)
	}
	led := t.lead.isPresent()
	t.lead.addTruth(truth, t.samples[:next])
	if t.guess != nil && t.lead.isPresent() != led {
		t.guess.startStretch(nil)
	}
	var c player.Transform
	odometry := truth.pose
	// Stage's gps localization reports the true pose one step late.
	if !same(after.pose, truth.pose) && !same(before.pose, truth.pose) {
		odometry = between(before, after, truth.time)
		c = player.Correction(truth.pose, odometry)
	}
	since := t.samples[next-1:]
	if t.lead.isPresent() && next > 1 {
		since = t.samples[next-2:]
		odometry = since[0].pose
	}
	if t.guess != nil && c.Finite() {
		t.guess.addPairing(pairing{odometry: odometry, truth: truth.pose}, since)
	}
	if !t.guess.trusted() {
		t.known = false
		return
	}
	for i := next; i < len(t.samples); i++ {
		c = t.advance(c, i)
	}
	if c.Finite() && !(t.known && same(c, t.correction)) {
		t.known, t.correction = true, c
	}
}

// advance returns the correction for sample i, given the one for the sample before.
func (t *track) advance(c player.Transform, i int) player.Transform {
	if !t.lead.isPresent() || i < 2 || t.samples[i].stall {
		return t.held(c, i)
	}
	// The robot has now made the step that the odometry showed a sample earlier. At a constant
	// velocity, that leaves the correction as it is.
	before := t.samples[i-1].pose
	step := t.samples[i-2].pose.Inverse().Apply(before)
	if delayed := player.Correction(c.Apply(before).Apply(step), t.samples[i].pose); delayed.Finite() {
		return delayed
	}
	return c
}

// held is advance for odometry that is in sync with the true pose, or is stalled.
// Stage keeps integrating the odometry of a stalled robot, which does not move.
func (t *track) held(c player.Transform, i int) player.Transform {
	if i == 0 || !t.samples[i].stall || t.samples[i].pose == t.samples[i-1].pose {
		return c
	}
	// With gps, the first stalled reading shows the last move.
	mayBeGPS := c == (player.Transform{}) && !t.isExact && !t.lead.isPresent()
	if mayBeGPS && !t.samples[i-1].stall {
		return c
	}
	if held := player.Correction(c.Apply(t.samples[i-1].pose), t.samples[i].pose); held.Finite() {
		return held
	}
	return c
}

// between interpolates the pose at a time from a to b.
func between(a, b sample, time float64) player.Transform {
	f, p, q := (time-a.time)/(b.time-a.time), a.pose, b.pose
	return player.Transform{X: p.X + f*(q.X-p.X), Y: p.Y + f*(q.Y-p.Y), Yaw: p.Yaw + f*math.Remainder(q.Yaw-p.Yaw, 2*math.Pi)}
}

func apart(a, b player.Transform) (distance, angle float64) {
	return math.Hypot(a.X-b.X, a.Y-b.Y), math.Abs(math.Remainder(a.Yaw-b.Yaw, 2*math.Pi))
}

func same(a, b player.Transform) bool {
	distance, angle := apart(a, b)
	return distance < samePose && angle < samePose
}
