package pilot

import (
	"cmp"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/subscribe/protocol"
)

// changeHold carries out hold, take or release. No robot joins a run later, so its book has no orders.
func (r *Local) changeHold(at time.Duration, o *order, m protocol.Command, latching func(robot string) []string) (any, error) {
	m.Robot = cmp.Or(m.SelectedBy, m.Robot)
	c := &holdChange{order: o, book: &r.book, clock: at.Seconds, Request: r.book.Accept(m, holds.Owner{Name: "the controller"}, nil, at.Seconds())}
	err := c.apply(instant(at), &r.machine, r.machine.HoldState().Holds)
	r.run(instant(at))
	state := r.machine.HoldState()
	var stillLatching []string
	if latching != nil {
		stillLatching = latching(o.name)
	}
	switch {
	case err != nil:
		return nil, err
	case c.Release != nil:
		return c.answerRelease(state.Holds, stillLatching, nil)
	case state.Refusal != nil:
		return nil, unconfirmedHold(o.name, state.Refusal.Error(), nil)
	}
	return holdResult(protocol.HoldResult{LockedOut: c.Hold.IsLockout()}), nil
}

// Latch holds the robot on behalf of a rule.
func (r *Local) Latch(at time.Duration, rule string) {
	r.machine.Hold(r.book.Stamped(holds.Hold{Rule: rule, Since: at.Seconds()}))
	r.run(instant(at))
}

// Hold returns the robot's hold, in simulated time, or nil.
func (r *Local) Hold() *protocol.Hold {
	return describeHold(r.machine.HoldState())
}
