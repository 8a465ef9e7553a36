package reset

import (
	"context"
	"sync"

	"callboard/bridge/drive/sender"
	"callboard/player"
	"callboard/player/iface"
)

// releaseTime is the simulated time in s that a gripper gets to release its load. Stage needs one update.
const releaseTime = 0.3

// openGrippers makes the robots of Stage drop what they hold. Stage attaches a gripped model to the
// gripper, so that model would follow the robot, and a placement would be relative to it.
// The grippers are kept open until the result is called.
func (g *Group) openGrippers(ctx context.Context) (stop func()) {
	opening, cancel := context.WithCancel(ctx)
	var openers sync.WaitGroup
	g.each(func(r *Robot) error {
		if r.Start.isBuiltIn() || len(r.Grippers) == 0 {
			return nil
		}
		openers.Go(func() { r.keepGrippersOpen(opening) })
		return r.awaitRelease(ctx)
	})
	return func() {
		cancel()
		openers.Wait()
	}
}

// keepGrippersOpen repeats the command in each step, because a gripper with autosnatch closes again.
func (r *Robot) keepGrippersOpen(ctx context.Context) {
	refusal := make(chan error, 1)
	refuse := func(_ player.Header, _ []byte, err error) {
		select {
		case refusal <- err:
		default:
		}
	}
	for {
		_, _, changed := r.Readings.watch()
		for _, gripper := range r.Grippers {
			open := player.Header{Addr: gripper, Type: player.Command, Subtype: iface.CmdGripperOpen}
			if err := r.Forward(sender.With(context.WithoutCancel(ctx), r.sender), open, nil, refuse); err != nil {
				refuse(open, nil, err)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		case <-refusal:
			r.warnings = append(r.warnings, "its gripper was not opened, so any load is not at its start; release any hold, and reset again")
			return
		}
	}
}

func (r *Robot) awaitRelease(ctx context.Context) error {
	_, openedAt, err := r.Simulation.locate(ctx, r.Start.Model)
	if err != nil {
		return err
	}
	_, err = r.await(ctx, func(next Reading) bool { return next.Stamp >= openedAt+releaseTime })
	return err
}
