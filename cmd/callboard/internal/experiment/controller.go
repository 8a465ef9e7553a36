package experiment

import (
	"context"
	"errors"

	"callboard/player"
)

// controller drives the robots of a trial. For each step, the trial calls Await, advances
// the world, passes its readings on and calls Stepped. A final Await follows the last step.
type controller interface {
	Await(ctx context.Context) error
	Changed(*player.Device)
	Arrive(player.Reading)
	Stepped(now float64, last bool)
	Close()
}

// startController starts Config.Controller. Its commands go to t.stepper.Command.
func (t *trial) startController(context.Context) (controller, error) {
	return nil, errors.New("--controller is not supported")
}

// abort records the error that ended a trial.
func (r *Result) abort(err error) { r.Outcome, r.Message = Error, err.Error() }
