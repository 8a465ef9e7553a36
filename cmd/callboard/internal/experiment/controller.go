package experiment

import (
	"context"
	"errors"

	"callboard/cmd/callboard/internal/lockstep"
)

// controller drives the robots of a trial.
type controller = *lockstep.Controller

// startController starts Config.Controller.
func (t *trial) startController(context.Context) (controller, error) {
	c := lockstep.Config{
		Command: t.config.Controller, Seed: t.seed, Timeout: t.config.Timeout, Output: t.config.Output,
		Matching: t.config.matching(), World: t.config.Scenario.Name,
		Settings: t.config.Scenario.Robot, Limits: t.config.Scenario.Config.Limits, Stepper: t.stepper, Sent: t.judge.sent,
	}
	return lockstep.Start(c)
}

// abort records the error that ended a trial.
func (r *Result) abort(err error) {
	r.Outcome, r.Message = Error, err.Error()
	if f, ok := errors.AsType[*lockstep.Failure](err); ok {
		r.Stderr = f.Stderr
		if f.Timeout {
			r.Outcome = Timeout
		}
	}
}
