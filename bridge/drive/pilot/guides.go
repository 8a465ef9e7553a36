package pilot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/planners"
	"callboard/player"
	"callboard/player/iface"
)

const (
	recallTime  = 5 * time.Second  // limit for one attempt to end a robot's goals
	parkingTime = 3 * time.Second  // for the last stops, if they include a planner's
	wakeTime    = 10 * time.Second // for a planner to start, when a Player program's goal needs it
)

// link is a pilot's connection for one operation on its guides. It checks the fence
// before each message but the first, which the machine has fenced.
type link struct {
	pilot   *Pilot
	stops   bool // it only stops the robot, which a broker in doubt may do
	checked bool // the next message needs no fence
	doubt   bool // the fence is slow and cannot decide, so it is not asked again
}

func (l *link) client(ctx context.Context) (Connection, error) {
	err := ctx.Err()
	if err == nil && !l.checked && !l.doubt {
		if err = l.pilot.fence(ctx); l.stops && errors.Is(err, motion.ErrInDoubt) {
			l.doubt, err = true, nil
		}
	}
	l.checked = false
	return l.pilot.server.Connection, err
}

func (l *link) Send(ctx context.Context, a player.Addr, subtype uint8, cmd any) error {
	c, err := l.client(ctx)
	if err != nil {
		return err
	}
	if err = c.Send(ctx, a, subtype, cmd); err == nil {
		l.pilot.report(a, subtype, cmd)
	}
	return err
}

func (l *link) Request(ctx context.Context, a player.Addr, subtype uint8, req, resp any) error {
	c, err := l.client(ctx)
	if err != nil {
		return err
	}
	return c.Request(ctx, a, subtype, req, resp)
}

func (l *link) Wake(ctx context.Context, a player.Addr) error {
	c, err := l.client(ctx)
	if err != nil {
		return err
	}
	if err = c.Open(ctx, a); err == nil {
		c.Close(a) // the connection itself keeps it open
	}
	return err
}

// guideInBackground runs an operation on the guides, after it has cancelled the previous
// one and waited for its end.
func (p *Pilot) guideInBackground(ctx context.Context, run func(context.Context, *planners.Set, player.Addr)) {
	if p.endGuiding != nil {
		p.endGuiding()
	}
	ctx, cancel := context.WithCancelCause(ctx)
	previous, done := p.guiding, make(chan struct{})
	p.guiding, p.endGuiding = done, func() { cancel(motion.ErrReplaced) }
	p.running.Go(func() {
		defer close(done)
		defer cancel(nil)
		if previous != nil {
			<-previous
		}
		run(ctx, p.guides.Load(), p.base())
	})
}

func (p *Pilot) recall(ctx context.Context, a motion.Action) {
	p.watch.expect(p.base(), nil)
	p.noteCommand(p.base(), nil)
	for _, guide := range a.Devices {
		p.watch.expect(guide, nil)
	}
	p.guideInBackground(ctx, func(ctx context.Context, guides *planners.Set, base player.Addr) {
		ctx, cancel := context.WithTimeout(ctx, recallTime)
		defer cancel()
		stopper := &link{pilot: p, stops: true, checked: true}
		wakeErr := stopper.wakeBusyPlanners(ctx, guides, base, a.Devices)
		err := cmp.Or(wakeErr, guides.Recall(ctx, stopper, base, a.Devices))
		if err != nil {
			err = fmt.Errorf("the robot may still follow its goal: %w", err)
			p.config.RobotLog.Warn("could not end a robot's goal", "robot", p.name, "reason", a.Reason, "error", err)
		}
		p.update(func(m *motion.Machine) {
			if m.Recalled(time.Now(), a, err); err == nil && len(a.Devices) > 0 {
				p.countStop(a.Reason)
			}
		})
	})
}

func (p *Pilot) park(ctx context.Context) {
	p.guideInBackground(ctx, func(ctx context.Context, guides *planners.Set, base player.Addr) {
		if err := guides.Park(ctx, &link{pilot: p}, base); err != nil && !errors.Is(context.Cause(ctx), motion.ErrReplaced) {
			p.config.Logger.Warn("a planner stays disabled until the broker sends it a goal", "robot", p.name, "error", err)
		}
		p.update((*motion.Machine).Parked)
	})
}

// sendGoal gives a guide a goal and watches it. A Player program expects no reply, so its
// next command may follow as soon as the goal is written.
func (p *Pilot) sendGoal(ctx context.Context, c *motion.Command) {
	t := c.Payload.(*task)
	p.watch.expect(c.Device, t.body)
	p.noteCommand(c.Device, t.body)
	p.guideInBackground(ctx, func(ctx context.Context, guides *planners.Set, base player.Addr) {
		goal := planners.Goal{Device: c.Device, Base: base, Command: t.body, Written: func() {}}
		if cmd, ok := t.body.(*iface.PlannerCmd); ok { // startGoal may convert it, and a pause needs the original
			goal.Command = new(*cmd)
		}
		sent, limit := false, t.deadline
		if c.Resumed() {
			limit = time.Now().Add(wakeTime)
		}
		if c.Streamed {
			goal.Program, limit = c.From.ID, time.Now().Add(wakeTime)
			goal.Written = func() {
				sent = true
				p.update(func(m *motion.Machine) { m.Sent(time.Now(), c, nil) })
			}
		}
		err := p.startGoal(ctx, limit, guides, goal)
		if err != nil && errors.Is(context.Cause(ctx), motion.ErrReplaced) {
			err = errors.New("a newer command or a stop ended the goal")
		} else if err != nil && c.Resumed() {
			p.warnNotResumed(err)
		} else if err != nil && c.Streamed {
			p.config.RobotLog.Warn("a Player program's goal failed", "robot", p.name, "error", err)
		}
		if !sent {
			p.update(func(m *motion.Machine) { m.Sent(time.Now(), c, err) })
		}
		arrived := false
		if err == nil {
			if arrived, err = guides.Arrival(ctx, goal); err != nil {
				p.config.RobotLog.Warn("a robot's goal failed", "robot", p.name, "error", err)
				if c.From.Lease > 0 {
					return // the holder of a lease ends the goal, and reports why
				}
			}
		}
		if err != nil || arrived {
			p.update(func(m *motion.Machine) { m.Finished(time.Now(), c, err) })
		}
	})
}

func (p *Pilot) startGoal(ctx context.Context, limit time.Time, guides *planners.Set, goal planners.Goal) error {
	ctx, cancel := context.WithDeadline(ctx, limit)
	defer cancel()
	if cmd, ok := goal.Command.(*iface.PlannerCmd); ok && goal.Program == "" && planners.TakesOdometry(guides.Driver(goal.Device)) {
		correction, known := p.robot.Correction()
		for ; !known; correction, known = p.robot.Correction() {
			select {
			case <-time.After(50 * time.Millisecond):
			case <-ctx.Done():
				return errors.New("the robot's pose on the map is not known yet, and its planner takes goals in odometry")
			}
		}
		at := correction.Inverse().Apply(player.Transform{X: cmd.Goal.Px, Y: cmd.Goal.Py, Yaw: cmd.Goal.Pa})
		cmd.Goal = iface.Pose2D{Px: at.X, Py: at.Y, Pa: at.Yaw}
	}
	return guides.Start(ctx, &link{pilot: p}, goal)
}
