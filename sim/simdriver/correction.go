package simdriver

import (
	"math"

	"callboard/player"
	"callboard/sim"
)

// roundingError, in m and rad, is the largest error that does not cause a new
// correction. Without it, perfect odometry would cause one at every step.
const roundingError = 1e-12

func transform(p sim.Pose) player.Transform { return player.Transform{X: p.X, Y: p.Y, Yaw: p.A} }

// announce sets the device's first annotation. The correction of odometry is
// pending until the goroutine that owns the world has calculated it.
func (e *positionEndpoint) announce() {
	e.annotate(player.Annotation{Source: player.SourceSimulation, Pending: e.model.Spec().Position.Odometry, Ordinal: e.simulation.ordinals[e.model]})
	e.simulation.mail.attach(e.correct)
}

// correct updates the correction that maps the odometry to the true pose. GPS
// is in the world frame already.
func (e *positionEndpoint) correct() {
	if !e.model.Spec().Position.Odometry {
		return
	}
	truth, odometry := transform(e.model.Global()), transform(e.model.Position().Reported())
	got := e.correction.Apply(odometry)
	off := max(math.Abs(got.X-truth.X), math.Abs(got.Y-truth.Y), math.Abs(math.Remainder(got.Yaw-truth.Yaw, 2*math.Pi)))
	if off > roundingError || math.IsNaN(off) {
		e.correction = player.Correction(truth, odometry)
	}
	a := player.Annotation{Source: player.SourceSimulation, Correction: e.correction, Ordinal: e.simulation.ordinals[e.model]}
	if !e.correction.Finite() { // a client has set the odometry to a huge value
		a.Pending, a.Correction = true, player.Transform{}
	}
	e.annotate(a)
}
