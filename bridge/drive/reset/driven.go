package reset

import "context"

// watchStop follows the stop of a robot in Stage. It waits until the robot is at rest,
// because Stage's master makes one more step, which would spoil a placement. If the readings do not
// arrive in time, confirm decides whether the robot is driven.
func (r *Robot) watchStop(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, Grace/4)
	defer cancel()
	_, stoppedAt, err := r.Simulation.locate(ctx, r.Start.Model)
	if err != nil {
		return
	}
	// The first reading shows the stop even for a driven robot.
	first, err := r.await(ctx, func(next Reading) bool { return next.Stamp > stoppedAt+sameTime })
	if err != nil {
		return
	}
	second, err := r.await(ctx, func(next Reading) bool { return next.Stamp > first.Stamp })
	if err == nil && second.isMoving() {
		r.markDriven(second)
	}
}

func (r *Robot) markDriven(evidence Reading) {
	r.isDriven = true
	r.driving = evidence
}

// confirmDriven judges a driven robot by a reading of the new trial, which does not wait for that.
func (r *Robot) confirmDriven(reading Reading) error {
	if reading.isMoving() {
		r.warnings = append(r.warnings, "it moves already, driven by a plug-in or a program that bypasses the broker")
	}
	// Its velocity may have changed since the placement.
	reading.Speed = max(reading.Speed, r.driving.Speed)
	reading.Turn = max(reading.Turn, r.driving.Turn)
	if !r.hasStarted(reading) {
		return errElsewhere
	}
	return nil
}
