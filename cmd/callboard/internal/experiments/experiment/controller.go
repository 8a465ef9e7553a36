package experiment

import (
	"context"
	"errors"
	"fmt"

	"callboard/bridge/robots"
	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/cmd/callboard/internal/experiments/stage"
	"callboard/player"
	"callboard/player/iface"
)

// controller drives the robots of a trial.
type controller interface {
	Await(context.Context) error
	Correct(player.Reading) (payload any)
	Arrive(player.Reading)
	Changed(*player.Device)
	Stepped(now float64, last bool)
	Motion() *robots.Local
	Refusals() (count int, first string)
	Warnings() []string
	Close()
}

// Player describes a Config.Controller that is an unmodified Player program.
type Player struct {
	EachRobot bool // start one copy for each robot
	Port      int  // the first port, which needs Jobs of 1; 0: free ones

	Layouts iface.Version // that the programs expect
}

// startController starts Config.Controller.
func (t *trial) startController(e *Experiment) (controller, error) {
	c := lockstep.Config{
		Command: t.config.Controller, Seed: t.seed, Env: t.config.combination.environment(), Timeout: t.config.Timeout, Output: t.config.Output,
		Matching: t.config.matching(), World: t.world(), Interval: t.source.Interval(), Pace: t.source.pacer(),
		Settings: t.config.Scenario.Robot, Limits: t.config.Scenario.Config.Limits, Stepper: t.source, Sent: t.judge.sent, Share: t.share,
		Hint: t.config.Hint,
	}
	if p := t.config.Player; p != nil {
		ports, err := t.source.ports()
		if err != nil {
			return nil, err
		}
		return started(lockstep.StartPrograms(lockstep.PlayerConfig{
			Config: c, Ports: ports, Beside: e.beside, EachRobot: p.EachRobot, Port: p.Port, Layouts: p.Layouts,
		}))
	}
	return started(lockstep.Start(c))
}

// world returns the world that a published robot joins.
func (t *trial) world() string {
	if p, isPlayback := t.source.(*playback); isPlayback {
		return p.robots[0].world
	}
	return t.config.Scenario.Name
}

// started keeps the nil pointer of a failed start out of the interface.
func started(c controller, err error) (controller, error) {
	if err != nil {
		return nil, err
	}
	return c, nil
}

// controllerWarnings returns the warnings about a controller that has been closed.
func (t *trial) controllerWarnings() (all []string) {
	what := "the controller's commands"
	if _, ok := t.controller.(*lockstep.Programs); ok {
		what = "the Player program's messages"
	}
	for _, w := range t.controller.Warnings() {
		all = append(all, fmt.Sprintf("seed %d: %s", t.seed, w))
	}
	if count, first := t.controller.Refusals(); count > 0 {
		all = append(all, fmt.Sprintf("seed %d: %d of %s were refused, the first %s", t.seed, count, what, first))
	}
	return all
}

// abort records the error that ended a trial.
func (r *Result) abort(err error) {
	r.Outcome, r.Message = Error, err.Error()
	if f, ok := errors.AsType[*stage.Failure](err); ok {
		r.PlayerOutput = f.Output
	}
	if f, ok := errors.AsType[*lockstep.Failure](err); ok {
		r.Stderr = f.Stderr
		if f.Timeout {
			r.Outcome = Timeout
		}
	}
}
