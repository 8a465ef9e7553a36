package rosgraph

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/ros/messages"
	"callboard/player"
	"callboard/subscribe/protocol"
)

const (
	renewInterval  = 200 * time.Millisecond // also between calls of Feedback
	silenceTimeout = 3 * time.Second        // without a usable pose
	sendTimeout    = defaultTTL + time.Second/2
)

// trip drives a robot to one goal. The robot's broker holds the goal under a lease, so it
// stops the robot if this broker dies or is cut off.
type trip struct {
	*actionGoal
	course   course
	from     sender.Sender
	readings nextReading
	conn     uint64     // of the readings
	args     chan []any // hands the converted goal to the member's lane
	sent     chan error // the lane's answer

	commanded bool             // the goal may have reached the robot
	aimed     player.Transform // as the driver keeps it
}

func newTrip(a *actionGoal, c course, from sender.Sender) *trip {
	return &trip{actionGoal: a, course: c, from: from, readings: make(nextReading, 16), args: make(chan []any), sent: make(chan error, 1)}
}

// step returns the goal's place in the member's lane, which orders it with cmd_vel.
func (t *trip) step(ctx context.Context) *step {
	return &step{
		kind: heading, ctx: sender.With(ctx, t.from), command: protocol.Command{Robot: t.robot.Name, Name: t.course.command()},
		done: func(_ any, err error) { t.sent <- err },
		prepare: func(waiting context.Context) ([]any, error) {
			select {
			case args := <-t.args:
				return args, nil
			case <-t.done:
			case <-waiting.Done():
				if ctx.Err() != nil {
					t.end(goalAbandoned)
				} else {
					t.end(goalReplaced)
				}
			}
			return nil, context.Canceled
		},
	}
}

// run drives until the goal ends, and then stops the robot unless it has a newer command.
func (t *trip) run(ctx context.Context) Outcome {
	err := t.drive(ctx)
	var o Outcome
	if !errors.As(err, &o) && !errors.As(context.Cause(ctx), &o) {
		if o = (Outcome{State: messages.GoalAborted, Text: Explain(err)}); ctx.Err() != nil {
			o.Text = "the broker is shutting down"
		}
	}
	if o == goalReplaced && errors.Is(context.Cause(ctx), goalCanceled) { // by the cancel's own stop
		o = goalCanceled
	}
	if t.commanded {
		if err := t.halt(ctx); err != nil {
			return Outcome{State: messages.GoalAborted, Text: o.Text + "; the stop is not confirmed: " + Explain(err)}
		}
	}
	return o
}

// halt releases the goal. The release does nothing if the stop of a cancel came first, so
// the result of that stop counts too.
func (t *trip) halt(ctx context.Context) error {
	_, err := t.command(released(context.WithoutCancel(ctx)), "stop")
	t.member.graph.mu.Lock()
	stop := t.stop
	t.member.graph.mu.Unlock()
	if err != nil || stop == nil {
		return err
	}
	return stop.wait()
}

// Explain returns the text of an error for a client.
func Explain(err error) string {
	var p *protocol.Problem
	if errors.As(err, &p) {
		return p.Message
	}
	return err.Error()
}

// drive returns an Outcome, or the error that aborts the goal.
func (t *trip) drive(ctx context.Context) error {
	if _, err := t.renew(ctx); err != nil { // a broker that cannot enforce a lease gets no goal
		return err
	}
	var more []string
	if t.course.planned {
		more = []string{player.InterfacePlanner.String()}
	}
	var err error
	t.conn, err = t.member.graph.readBase(ctx, t.robot, t.readings, more...)
	defer t.member.graph.disconnect(t.conn)
	if err != nil {
		return err
	}
	if err := t.locate(ctx); err != nil {
		return err
	}
	if err := t.send(ctx); err != nil {
		return err
	}
	t.member.graph.replaceSimpleGoal(t.robot.Name, t.follows, nil)
	return t.follow(ctx)
}

var errNoPosition = errors.New("it reports no position")

// locate waits for the robot's pose.
func (t *trip) locate(ctx context.Context) error {
	why, timeout := errNoPosition, time.After(correctionTimeout)
	for {
		select {
		case n := <-t.readings:
			if f, ok := t.read(ctx, n); ok {
				if why = t.course.unusable(f); why == nil {
					t.course.begin(f)
					return ctx.Err()
				}
			}
		case <-timeout:
			return fmt.Errorf("cannot locate the robot: %w", why)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// ack keeps the readings coming. If it fails, their absence aborts the goal.
func (t *trip) ack(ctx context.Context, n protocol.Notify) {
	_ = t.member.graph.config.Broker.Ack(ctx, t.conn, protocol.Ack{Source: n.Source, Num: n.Seq})
}

// read decodes a reading, and reports whether it has a position of the base.
func (t *trip) read(ctx context.Context, n protocol.Notify) (fix, bool) {
	t.ack(ctx, n)
	var r messages.Reading
	if r.Decode(n.Messages) != nil {
		return fix{}, false
	}
	if p := r.Planner(); p != nil && t.commanded {
		t.course.notePlan(p)
	}
	at, _, ok := r.Position()
	f := fix{time: n.Time, odometry: player.Transform{X: at.X, Y: at.Y, Yaw: at.Yaw}, stalled: r.Stalled()}
	f.correction, f.unplaced = t.robot.correctionIn(n.Messages)
	return f, ok && messages.Finite(at.X, at.Y, at.Yaw)
}

// send passes the goal to the lane, which does not answer for a step that it drops.
func (t *trip) send(ctx context.Context) error {
	aim := t.course.aim()
	t.aimed = t.course.held()
	args, interrupted, timeout := t.args, ctx.Done(), time.After(sendTimeout)
	for {
		select {
		case args <- []any{aim.X, aim.Y, aim.Yaw}:
			t.commanded, args, interrupted = true, nil, nil // the stop must not overtake the goal
		case n := <-t.readings: // it precedes the goal
			t.ack(ctx, n)
		case err := <-t.sent:
			return err
		case <-interrupted:
			return ctx.Err()
		case <-timeout:
			return errors.New("the goal was dropped while it waited for the robot")
		}
	}
}

// follow watches the robot and renews the lease until the goal ends.
func (t *trip) follow(ctx context.Context) error {
	ticker := time.NewTicker(renewInterval)
	defer ticker.Stop()
	began, seen, why := t.course.last.time, time.Now(), errNoPosition
	pose := t.publishPose()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case n := <-t.readings:
			f, ok := t.read(ctx, n)
			if !ok {
				continue
			}
			if why = t.course.unusable(f); why != nil {
				continue
			}
			arrived, err := t.course.advance(f, time.Since(seen).Seconds())
			seen, why, pose = time.Now(), errNoPosition, t.publishPose()
			if arrived || err != nil {
				ended := t.hold(ctx)
				if ended == nil && !arrived && t.course.pausedBy != nil { // the pause has only just begun
					continue
				}
				return cmp.Or(ended, err, error(goalReached))
			}
		case <-ticker.C:
			if time.Since(seen) > silenceTimeout {
				return fmt.Errorf("lost the robot's pose for %v: %w", silenceTimeout, why)
			}
			corrected := t.correct(ctx)
			if err := cmp.Or(t.hold(ctx), corrected); err != nil {
				return err
			}
			if t.Feedback != nil {
				t.Feedback(Progress{Pose: pose, Elapsed: max(0, pose.Time-began), Remaining: t.course.remaining()})
			}
		}
	}
}

// publishPose marks the goal active, with the robot's pose on the map if that is known.
func (t *trip) publishPose() messages.StampedPose {
	f, g := t.course.last, t.member.graph
	pose := messages.StampedPose{Time: f.time, Frame: mapFrame, At: f.correction.Apply(f.odometry)}
	if f.unplaced != nil {
		pose.Frame, pose.At = t.robot.Frames+messages.FrameOdom, f.odometry
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	t.status.State, t.pose = messages.GoalActive, pose
	return pose
}

// correct sends the goal again if the odometry has drifted against the map.
func (t *trip) correct(ctx context.Context) error {
	aim, from := t.course.aim(), t.from
	if near(t.course.held(), t.aimed, driftTolerance) {
		return nil
	}
	t.aimed, from.Amend = t.course.held(), true
	_, err := t.command(sender.With(ctx, from), t.course.command(), aim.X, aim.Y, aim.Yaw)
	return err
}

// hold renews the lease, or returns why the goal no longer drives the robot.
func (t *trip) hold(ctx context.Context) error {
	if err := t.member.checkAlive(t.robot); err != nil {
		return err
	}
	switch r, err := t.renew(ctx); {
	case err != nil:
		return err
	case r.State == sender.Held:
		t.notePause(r.PausedBy)
		return nil
	case r.State == sender.Replaced:
		return goalReplaced
	case r.State == sender.Limited:
		return errors.New(r.Reason)
	}
	return errors.New("the connection to the robot was interrupted")
}

// notePause reports a change of the rules that pause the goal, which stays active.
func (t *trip) notePause(rules []string) {
	if slices.Equal(t.course.pausedBy, rules) {
		return
	}
	t.course.pausedBy = rules
	news := &protocol.Goal{Robot: t.robot.Name, State: protocol.GoalResumed, PausedBy: rules}
	text := ""
	if rules != nil {
		news.State = protocol.GoalPaused
		text = news.Text()
	}
	t.member.graph.mu.Lock()
	t.status.Text = text
	t.member.graph.mu.Unlock()
	t.member.Conn.Send(news)
}

func (t *trip) renew(ctx context.Context) (r sender.Renewal, err error) {
	answer, err := t.command(ctx, sender.Renew)
	if err != nil {
		return r, err
	}
	err = json.Unmarshal(protocol.AppendJSON(nil, answer), &r)
	return r, err
}

// command bypasses the member's connection, which may have ended.
func (t *trip) command(ctx context.Context, name string, args ...any) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, DriveTime)
	defer cancel()
	return t.member.graph.config.Broker.Command(ctx, t.member.Grant, protocol.Command{Robot: t.robot.Name, Name: name, Args: args, TTL: DriveTime.Seconds()})
}
