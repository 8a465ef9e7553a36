package experiment

import (
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/player/input"
)

// previewRules shows the rules the first readings before any command, since they would otherwise
// be blind. A copy of the world takes those readings, so the trial keeps its steps and its digest.
func (t *trial) previewRules(e *Experiment) error {
	if !slices.ContainsFunc(t.judge.rules, func(r config.Rule) bool { return r.Restricts() }) {
		return nil
	}
	atRest := *t.config
	atRest.Wander = false
	atRest.Measures = nil
	twin := &trial{config: &atRest, seed: t.seed}
	if err := twin.prepare(e, false); err != nil {
		return err
	}
	for due := t.firstReadingsDue(); twin.world.Time() < due; t.previewSteps++ {
		twin.stepper.Step(twin)
		twin.judge.settle(twin.world.Seconds())
	}
	for i, r := range t.judge.limits {
		r.Preview(twin.judge.limits[i])
	}
	return twin.err
}

// firstReadingsDue returns the time of the slowest device's first reading, or of the tick after it.
// It does not wait for a device that a limit would take for silent.
func (t *trial) firstReadingsDue() time.Duration {
	due := t.world.Interval()
	for _, m := range t.config.world.All() {
		if m.Interval.Seconds() <= input.MinTimeout {
			due = max(due, m.Interval)
		}
	}
	if t.judge.query.UsesProximity() {
		tick := t.config.matching().Proximity.WithDefaults().Tick
		due = (due + tick - 1).Truncate(tick)
	}
	return due
}

// connectRules makes wandering obey limits and holds, and lets a release name the rules that are still true.
func (t *trial) connectRules() {
	names := t.stepper.Robots()
	t.holds = make([][]robots.Hold, len(names))
	if t.controller != nil && t.judge.limits != nil {
		t.controller.Motion().Latching = func(robot string) []string {
			return t.judge.limits[slices.Index(names, robot)].Latching()
		}
	}
	if !t.config.Wander || t.controller == nil && t.judge.limits == nil {
		return
	}
	for i := range names {
		t.stepper.LimitWandering(i, func(forward, turn float64) (float64, float64) {
			if t.isHeld(i) {
				return 0, 0
			}
			return robots.Reduce(t.holds[i], forward, turn)
		})
	}
}

func (t *trial) isHeld(robot int) bool {
	if t.controller == nil { // nobody can release it
		return t.judge.limits[robot].HasLatched()
	}
	return t.controller.Motion().Held(t.stepper.Robots()[robot]) != nil
}

// restrict puts the latches and limits that the latest readings call for in force for the next step.
func (t *trial) restrict() {
	for i, r := range t.judge.limits {
		if i == len(t.holds) {
			return // the other robots are published, and take no commands
		}
		if t.steps == t.previewSteps {
			r.EndPreview(t.world.Seconds())
		}
		latches := r.TakeLatches()
		holds, changed := r.Holds()
		if changed {
			t.holds[i] = holds
		}
		if t.controller == nil {
			continue
		}
		name := t.stepper.Robots()[i]
		for _, rule := range latches {
			t.controller.Motion().Latch(name, rule)
		}
		if changed {
			t.controller.Motion().Restrict(name, holds)
		}
	}
}
