package pilot

import (
	"cmp"
	"time"

	"callboard/bridge/internal/motion"
	"callboard/subscribe/protocol"
)

// changeHold carries out hold, take or release.
func (r *Local) changeHold(at time.Duration, o *order, latching func(robot string) []string) (any, error) {
	o.applyHold(instant(at), &r.machine, &motion.Hold{By: cmp.Or(o.From.Name, "the controller"), Since: at.Seconds()})
	r.run(instant(at))
	state := r.machine.HoldState()
	if state.Hold != nil && state.Refusal != nil {
		return nil, unconfirmedHold(o.name, state.Refusal.Error(), nil)
	}
	if state.Hold == nil && latching != nil {
		return holdResult(stillTrue(latching(o.name))), nil
	}
	return nil, nil
}

// Latch holds the robot on behalf of a rule.
func (r *Local) Latch(at time.Duration, rule string) {
	r.machine.Hold(&motion.Hold{Rule: rule, Since: at.Seconds()})
	r.run(instant(at))
}

// Hold returns the robot's hold, in simulated time, or nil.
func (r *Local) Hold() *protocol.Hold {
	return describeHold(r.machine.HoldState())
}
