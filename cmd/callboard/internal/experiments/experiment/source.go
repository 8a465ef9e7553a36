package experiment

import (
	"context"
	"time"

	"callboard/cmd/callboard/internal/experiments/lockstep"
	"callboard/sim/simdriver"
)

// source gives a trial its readings: the built-in simulator, real Stage, or a recording.
type source interface {
	lockstep.Stepper
	Interval() time.Duration
	Time() time.Duration
	// Step advances the world by one interval, and passes its readings to r.
	Step(r simdriver.Receiver) error
	Close() error

	// pacer returns nil unless the world follows the wall clock.
	pacer() lockstep.Pacer
	// ports returns those of Player programs.
	ports() ([]lockstep.Port, error)
	// atRest returns a world that stays as this one is before its first step. It need not be closed.
	atRest() (source, error)
	odometer() odometer
	warnings() []string
}

// startSource starts the simulator of a trial.
func (t *trial) startSource(ctx context.Context, e *Experiment) (source, error) {
	if t.config.Stage != nil {
		return startStage(ctx, t.config, e.floor, t.seed)
	}
	return newSimulator(t.config, e.floor, t.seed)
}

// seconds returns a simulated time as in the stamps of readings.
func seconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1e6 }

// now returns the simulated time in s.
func (t *trial) now() float64 { return seconds(t.source.Time()) }

// stamp returns the timestamp of the latest step, in s.
func (t *trial) stamp() float64 {
	if p, isPlayback := t.source.(*playback); isPlayback {
		return p.Clock()
	}
	return t.now()
}

// stepEnd returns the timestamp of the next step, in µs.
func (t *trial) stepEnd() int64 {
	if p, isPlayback := t.source.(*playback); isPlayback {
		return durationOf(p.nextStamp()).Microseconds()
	}
	return (t.source.Time() + t.source.Interval()).Microseconds()
}
