package experiment

import (
	"slices"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/bridge/robots/core"
	"callboard/subscribe/input"
)

// orders are what a robot's core has decided. They take effect between steps.
type orders struct {
	rules   []config.Rule
	holds   []robots.Hold
	changed bool     // holds has since the last step
	latches []string // the rules that have latched since then
	latched bool     // any has
}

func (o *orders) take(ready *core.Ready) {
	if ready.LimitsChanged {
		o.changed = true
		o.holds = nil
		for _, limit := range ready.Limits {
			o.holds = append(o.holds, robots.HoldOf(limit))
		}
	}
	for _, event := range ready.Events {
		if event.Kind == core.Latched {
			o.latches = append(o.latches, o.rules[event.Rule].Name)
			o.latched = true
		}
	}
}

// previewRules shows the rules the first readings before any command, since they would otherwise
// be blind.
func (t *trial) previewRules() error {
	if !slices.ContainsFunc(t.judge.rules, func(r config.Rule) bool { return r.Restricts() }) {
		return nil
	}
	still, err := t.source.atRest()
	if err != nil {
		return err
	}
	unmeasured := *t.config
	unmeasured.Measures = nil
	twin := &trial{config: &unmeasured, seed: t.seed, source: still}
	if err := twin.startJudging(); err != nil {
		return err
	}
	for due := t.firstReadingsDue(); still.Time() < due; t.previewSteps++ {
		if err := still.Step(twin); err != nil {
			return err
		}
		twin.judge.settle(twin.now())
	}
	for i, r := range t.judge.robots {
		r.Core().Preview(twin.judge.robots[i].Core())
	}
	return twin.err
}

// firstReadingsDue returns the time of the slowest device's first reading, or of the tick after it.
// It does not wait for a device that a limit would take for silent.
func (t *trial) firstReadingsDue() time.Duration {
	due := t.source.Interval()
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
	names := t.source.Robots()
	if t.controller != nil && t.judge.limits != nil {
		t.controller.Motion().Latching = func(robot string) []string {
			return t.latching(slices.Index(names, robot))
		}
	}
	builtIn, canWander := t.source.(*simulator)
	if !canWander || !t.config.Wander || t.controller == nil && t.judge.limits == nil {
		return
	}
	for i := range names {
		builtIn.LimitWandering(i, func(forward, turn float64) (float64, float64) {
			if t.isHeld(i) {
				return 0, 0
			}
			if t.judge.orders == nil {
				return forward, turn
			}
			return robots.Reduce(t.judge.orders[i].holds, forward, turn)
		})
	}
}

// latching returns the latching rules whose condition is true for a robot.
func (t *trial) latching(robot int) (names []string) {
	for _, status := range t.judge.robots[robot].Core().Statuses() {
		if status.Rule < len(t.judge.rules) && t.judge.rules[status.Rule].Latch && status.State.Proven() {
			names = append(names, t.judge.rules[status.Rule].Name)
		}
	}
	return names
}

func (t *trial) isHeld(robot int) bool {
	if t.controller == nil { // nobody can release it
		return t.judge.orders[robot].latched
	}
	return t.controller.Motion().Held(t.source.Robots()[robot]) != nil
}

// restrict puts the latches and limits that the latest readings call for in force for the next step.
func (t *trial) restrict() {
	if t.judge.orders == nil {
		return
	}
	for i, name := range t.source.Robots() { // the other robots are published, and take no commands
		if t.steps == t.previewSteps {
			t.judge.robots[i].Core().EndPreview(t.now())
		}
		due := t.judge.orders[i]
		if t.controller != nil {
			for _, rule := range due.latches {
				t.controller.Motion().Latch(name, rule)
			}
			if due.changed {
				t.controller.Motion().SetRules(name, due.rules)
				t.controller.Motion().Restrict(name, due.holds)
			}
		}
		due.latches = nil
		due.changed = false
	}
}
