package robottest

import (
	"slices"

	"callboard/bridge/drive/holds"
	"callboard/bridge/robots/explain"
	"callboard/bridge/robots/judge"
	"callboard/bridge/robots/why"
	"callboard/subscribe/view"
)

// checkReason: a commanded robot at rest has a reason, and each of its reasons is true.
func (w *world) checkReason(robot int) {
	c := &w.controllers[robot]
	if w.server.bodies[robot].velocity != 0 || c.sentAt == 0 || w.active.link == nil {
		return
	}
	answer := explain.Motion(w.factsAtRest(robot))
	if len(answer.Reasons) == 0 {
		w.fail("%s", answer.Summary)
	}
	for _, reason := range answer.Reasons {
		w.marks["why "+string(reason.Code)]++
		if !w.isTrue(robot, reason) {
			w.fail("%s is not true of r%d, which was told %.2f m/s: %s", reason.Code, robot, c.velocity, reason.Message)
		}
	}
}

func (w *world) factsAtRest(robot int) explain.Facts {
	r := w.active.robots[robot]
	facts := explain.Facts{Robot: w.server.bodies[robot].name, Base: &view.Position{}, WorldPaused: w.isListedAsPaused(robot)}
	facts.Live = &explain.Live{Now: w.clock(), Account: r.machine.Account(w.clock())}
	for _, hold := range r.machine.HoldState().Holds {
		if hold.Rule != "" {
			facts.Latches = append(facts.Latches, hold.Rule)
		} else {
			facts.Live.Holds = holds.List{hold}.Describe(0)
		}
	}
	return facts
}

// isTrue compares a reason with the schedule, the bodies and the states of the rules.
func (w *world) isTrue(robot int, reason why.Reason) bool {
	r := w.active.robots[robot]
	j := &w.judges[robot]
	hasHappened := func(kinds ...faultKind) bool {
		return slices.ContainsFunc(w.faults, func(f fault) bool { return f.from <= w.now && (kinds == nil || slices.Contains(kinds, f.kind)) })
	}
	var state judge.State
	for _, status := range r.core.Statuses() {
		if w.active.rules[status.Rule].Name == reason.Rule {
			state = status.State
		}
	}
	switch reason.Code {
	case why.Limit:
		return state.Holds && !state.Blind()
	case why.Blind:
		return state.Blind()
	case why.Hold:
		return j.held || w.now <= j.releaseAt+step
	case why.Latch:
		return hasHappened(press)
	case why.PausedWorld:
		newsAge := min(1.5, 0.5+2*w.active.link.usualLag) // a link that is slow from its start delays all replies
		return w.server.stillUntil > max(0, w.now-newsAge)
	case why.EarlierLimit, why.NoCommand, why.Ended:
		return w.controllers[robot].sentAt <= j.disturbedAt // a later command would have moved it
	case why.Starting, why.Unknown:
		return w.recovering(robot) || !w.commandsGetThrough()
	}
	return false
}
