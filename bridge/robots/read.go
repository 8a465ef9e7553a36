package robots

import (
	"context"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/robots/blind"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

const (
	// cheapRead is the cost up to which a read takes no turn; see Subscription.Cost.
	cheapRead = 10_000
	// The pause before a read looks again doubles between these. The rest of a step usually follows at once.
	minReadPause = 100 * time.Microsecond
	maxReadPause = 20 * time.Millisecond
)

// Read returns the values of a robot's latest whole step. It waits for at most blind.Allowance
// while the next readings may give a better answer.
func (r *Robots) Read(ctx context.Context, robot string, x *subscribe.Reader) (protocol.ReadResult, error) {
	deadline := time.Now().Add(blind.Allowance)
	for pause := minReadPause; ; pause = min(2*pause, maxReadPause) {
		present, err := r.readOnce(ctx, robot, x)
		if err != nil {
			return protocol.ReadResult{}, err
		}
		if !present.IsUnsettled || time.Now().After(deadline) {
			return ResultOfRead(robot, x, present)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return protocol.ReadResult{}, ctx.Err()
		}
	}
}

// ResultOfRead returns the answer to a read that waits no longer.
func ResultOfRead(robot string, x *subscribe.Reader, present subscribe.Present) (protocol.ReadResult, error) {
	if present.Lack.Cause != "" {
		return protocol.ReadResult{}, fail(protocol.CodeBlind, "cannot read %s: %s", robot, present.Lack)
	}
	return protocol.ReadResult{Time: present.Time, Values: clientapi.ReadingJSON(present.Values), Warnings: x.Warnings()}, nil
}

func (r *Robots) readOnce(ctx context.Context, robot string, x *subscribe.Reader) (subscribe.Present, error) {
	one := r.find(robot)
	if one == nil {
		return subscribe.Present{}, noRobot(robot)
	}
	if x.Cost() > cheapRead {
		if err := r.beginCostlyTurn(ctx); err != nil {
			return subscribe.Present{}, err
		}
		defer func(start time.Time) { r.endCostlyTurn(min(time.Since(start), explainTime)) }(time.Now())
	}
	return one.read(x), nil
}

func (r *robot) read(x *subscribe.Reader) subscribe.Present {
	r.session.testing.Lock()
	defer r.session.testing.Unlock()
	r.mu.Lock()
	isUp := r.state == protocol.RobotUp
	isMute := r.mute
	isNew := r.session.now()-r.since < blind.Allowance.Seconds()
	r.mu.Unlock()
	switch {
	case !isUp:
		return subscribe.Present{Lack: condition.Lack{Cause: condition.Away}, IsUnsettled: !r.hasRead()}
	case isMute:
		return subscribe.Present{Lack: condition.Lack{Cause: condition.Silent}}
	}
	present := r.matching.Read(x)
	present.IsUnsettled = present.IsUnsettled || isNew && present.Lack.Cause != ""
	return present
}

func (r *robot) hasRead() bool { return r.matching.Stats().Readings > 0 }

// Clock returns how a robot's time stands.
func (r *Robots) Clock(robot string) (subscribe.RobotClock, error) {
	one := r.find(robot)
	if one == nil {
		return subscribe.RobotClock{}, noRobot(robot)
	}
	one.session.testing.Lock()
	defer one.session.testing.Unlock()
	return one.matching.RobotClock(), nil
}
