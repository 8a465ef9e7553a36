package experiment

import "callboard/bridge/robots"

// restrict puts the limits that the latest readings call for in force for the next step.
func (t *trial) restrict() {
	for i, r := range t.judge.limits {
		holds, changed := r.Holds()
		if !changed {
			continue
		}
		name := t.stepper.Robots()[i]
		if t.controller != nil {
			t.controller.Restrict(name, holds)
		}
		if t.config.Wander {
			t.stepper.LimitWandering(i, func(forward, turn float64) (float64, float64) {
				return robots.Reduce(holds, forward, turn)
			})
		}
	}
}
