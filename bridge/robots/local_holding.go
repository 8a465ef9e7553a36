package robots

import (
	"cmp"

	"callboard/bridge/internal/motion"
	"callboard/subscribe/protocol"
)

// changeHold carries out hold, take or release.
func (l *Local) changeHold(r *localRobot, o *order) (any, error) {
	o.applyHold(l.clock(), &r.machine, &motion.Hold{By: cmp.Or(o.From.Name, "the controller"), Since: l.now.Seconds()})
	r.run(l.clock())
	state := r.machine.HoldState()
	if state.Hold != nil && state.Refusal != nil {
		return nil, unconfirmedHold(o.name, state.Refusal.Error(), nil)
	}
	if state.Hold == nil && l.Latching != nil {
		return holdResult(stillTrue(l.Latching(o.name))), nil
	}
	return nil, nil
}

// Latch holds a robot on behalf of a rule. The robot must have been added.
func (l *Local) Latch(robot, rule string) {
	r := l.byName[robot]
	r.machine.Hold(&motion.Hold{Rule: rule, Since: l.now.Seconds()})
	r.run(l.clock())
}

// Held returns a robot's hold, in simulated time, or nil. The robot must have been added.
func (l *Local) Held(robot string) *protocol.Hold {
	return describeHold(l.byName[robot].machine.HoldState())
}
