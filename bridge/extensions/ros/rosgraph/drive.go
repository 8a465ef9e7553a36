package rosgraph

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/sender"
	"callboard/bridge/extensions/ros/messages"
	"callboard/subscribe/protocol"
)

// DriveTime is how long a robot goes on after a velocity: then it stops, unless
// another one came. Programs that steer by hand send one a second. The broker that
// reads the robot keeps this, whatever becomes of the client and of this broker.
const DriveTime = 1500 * time.Millisecond

// Drive has a robot go, and answers once it was told. The error says that it was
// not asked at all.
func (m *Member) Drive(ctx context.Context, r *Robot, twist messages.Message, done clientapi.Answer) error {
	x, y, yaw := twist.Float("linear", "x"), twist.Float("linear", "y"), twist.Float("angular", "z")
	if !messages.Finite(x, y, yaw) {
		return &protocol.Problem{Code: protocol.BadMessage, Message: fmt.Sprintf("a velocity of %v, %v m/s, %v rad/s; expected finite numbers", x, y, yaw)}
	}
	s := &step{kind: halting, ctx: ctx, done: done, command: protocol.Command{Robot: r.Name, Name: "velocity", Args: []any{x, y, yaw}, TTL: DriveTime.Seconds()}}
	if x != 0 || y != 0 || yaw != 0 {
		if err := m.checkAge(ctx, "the velocity for robot "+r.Name); err != nil {
			return err
		}
		from := sender.From(ctx)
		from.Tied = true
		s.kind, s.ctx, s.command.Args = moving, sender.With(ctx, from), append(s.command.Args, DriveTime.Seconds())
	}
	return m.submit(s)
}

// Limited takes the result of a Publish. It returns a warning if other rules reduced it
// than the member's last velocity for the robot, and otherwise "".
func (m *Member) Limited(t *Topic, result any) string {
	if t.Use != Velocity {
		return ""
	}
	rules := protocol.LimitedBy(result)
	m.lanes.mu.Lock()
	defer m.lanes.mu.Unlock()
	l := m.lanes.byRobot[t.Robot.Name]
	known := slices.Equal(l.limited, rules)
	if l.limited = rules; known || rules == nil {
		return ""
	}
	return fmt.Sprintf("the velocity of robot %s is limited by rule %s", t.Robot.Name, strings.Join(rules, ", "))
}

// Halt ends the member's own velocity of a robot. A newer command from another client
// stays in effect.
func (m *Member) Halt(ctx context.Context, r *Robot) {
	if _, driven := m.lanes.driven()[r.Name]; driven {
		// If the release is lost, the velocity expires.
		_ = m.submit(&step{kind: releasing, ctx: released(ctx), command: stop(r.Name), done: func(any, error) {}})
	}
}

// releaseAll is Halt for all robots, after the connection has ended.
func (m *Member) releaseAll() {
	g, driven := m.graph, m.lanes.driven()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return
	}
	for robot, from := range driven {
		g.running.Go(func() {
			ctx, cancel := context.WithTimeout(released(sender.With(context.Background(), from)), DriveTime)
			defer cancel()
			if _, err := g.config.Broker.Command(ctx, m.Grant, stop(robot)); err != nil {
				g.log.Info("a robot could not be stopped immediately after its controlling client left", slog.String("robot", robot), slog.Any("error", err))
			}
		})
	}
}

func released(ctx context.Context) context.Context {
	from := sender.From(ctx)
	from.Tied, from.Release = false, true
	return sender.With(ctx, from)
}

func stop(robot string) protocol.Command {
	return protocol.Command{Robot: robot, Name: "stop", TTL: DriveTime.Seconds()}
}
