package pilot

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots/layout"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

const (
	forwardQueue    = 4 << 20 // bytes of forwarded messages that may wait for one robot
	forwardOverhead = 1 << 10 // bytes counted for each in addition to its body
)

// Forward queues an encoded command or request without blocking, as robots.Robots.Forward describes.
func (p *Pilot) Forward(ctx context.Context, h player.Header, body []byte, answer func(player.Header, []byte, error)) error {
	if h.Interf == player.InterfacePlanner && h.Type == player.Request && h.Subtype == iface.ReqPlannerGetWaypoints {
		answer = p.hideEndedPath(answer)
	}
	if h.Interf == player.InterfacePosition2D && h.Type == player.Command && h.Subtype == iface.CmdPosition2DDuration {
		return nil // it could be applied to another sender's velocity; the broker that has sent it also sends the stop
	}
	t := &task{subtype: h.Subtype, size: forwardOverhead + len(body)}
	c := &motion.Command{From: sender.From(ctx), Device: layout.Bare(h.Addr), Expires: time.Now().Add(defaultTTL), Streamed: true, Payload: t}
	body, err := p.inspect(c, h, body)
	if err == nil {
		err = p.inspectForDrive(c, t)
	}
	if err != nil {
		err = fmt.Errorf("%w: %v", client.ErrForbidden, err)
		p.config.RobotLog.Warn("refused a message of a Player program", "robot", p.name, "error", err)
	}
	if err == nil && p.drive != nil && c.Kind == motion.Other && h.Type == player.Request {
		return p.server.Connection.Pass(h, body, answer) // the machine of a read-only robot is never connected
	}
	t.send = func(decoded any) (err error) {
		if p.drive != nil && c.Kind != motion.Other {
			return p.write(context.Background(), c.Device, h.Subtype, decoded)
		}
		if t.limitedBy != nil {
			if body, err = iface.Append(nil, decoded); err != nil {
				return err
			}
		}
		if req, ok := t.body.(*iface.PlannerEnableReq); ok && !p.guides.Load().Switch(c.Device, c.From.ID, req.State != 0) {
			answer(player.Header{Addr: h.Addr, Type: player.Ack, Subtype: h.Subtype, Timestamp: h.Timestamp}, nil, nil)
			return nil
		}
		return p.server.Connection.Pass(h, body, answer)
	}
	t.done = func(err error) {
		if err != nil && !errors.Is(err, motion.ErrReplaced) {
			p.server.Outcomes.Refuse(c.Device, t.body)
		}
		if err != nil && answer != nil {
			answer(player.Header{}, nil, passError(err))
		}
	}
	p.update(func(m *motion.Machine) {
		switch {
		case err != nil:
		case p.ended || !p.server.Connection.Connected():
			err = client.ErrAway
		case p.forwarded >= forwardQueue:
			err = client.ErrBusy
		default:
			p.forwarded += t.size
			m.Submit(time.Now(), c)
		}
		if err != nil && c.Kind != motion.Other { // the program cannot know that its old motion continues
			m.Release(c.From.ID, motion.Failure, c.Device)
			p.server.Outcomes.Refuse(c.Device, t.body)
		}
	})
	return err
}

// hideEndedPath wraps the receiver of a planner's waypoints, so that an ended goal has none.
func (p *Pilot) hideEndedPath(answer func(player.Header, []byte, error)) func(player.Header, []byte, error) {
	const poseSize = 24
	return func(h player.Header, body []byte, err error) {
		var path iface.PlannerWaypointsReq
		isPath := err == nil && h.Type == player.Ack && iface.Decode(body, &path) == nil
		if isPath && p.server.Outcomes.HidesPath(h.Addr, path.Waypoints) {
			body = make([]byte, len(body)-poseSize*len(path.Waypoints)) // keeps the layout of the server's version
			h.Size = uint32(len(body))
		}
		answer(h, body, err)
	}
}

// inspect classifies a forwarded message, and returns a copy of its body within the limits.
func (p *Pilot) inspect(c *motion.Command, h player.Header, body []byte) ([]byte, error) {
	known, ok := iface.Lookup(h.Interf, h.Type, h.Subtype)
	moves, powers := effectOf(h)
	moves = moves && (h.Interf != player.InterfacePlanner || !p.guides.Load().Offline(c.Device))
	if !ok || !moves && !powers {
		c.Opaque = h.Type == player.Command && layout.Movable(h.Interf) && !p.guides.Load().Offline(c.Device)
		c.MovesArm = movesArm(h, body)
		if c.MovesArm && h.Type == player.Command {
			c.Arm = armMotionOf(h, body, p.armReadings.jointCount(c.Device))
		}
		return slices.Clone(body), nil
	}
	decoded := known.New()
	if err := known.Decode(body, decoded); err != nil {
		if moves {
			c.Kind = motion.Velocity // so that its refusal ends the program's motion
		}
		return nil, err
	}
	kind, changed, err := p.limits.apply(decoded, true)
	c.Kind, c.Payload.(*task).body = kind, decoded
	if characterize(c, decoded); changed {
		return iface.Append(nil, decoded)
	}
	return slices.Clone(body), err
}

// effectOf reports whether a message starts a motion, or switches motors or a planner.
func effectOf(h player.Header) (moves, powers bool) {
	moves = h.Type == player.Command && layout.Movable(h.Interf) && (h.Interf != player.InterfacePlanner || h.Subtype == iface.CmdPlannerGoal)
	powers = h.Type == player.Request && (h.Interf == player.InterfacePosition2D && h.Subtype == iface.ReqPosition2DMotorPower ||
		h.Interf == player.InterfacePlanner && h.Subtype == iface.ReqPlannerEnable)
	return moves, powers
}

// passError maps the machine's errors to those of client.Pass.
func passError(err error) error {
	switch {
	case errors.Is(err, motion.ErrAway), errors.Is(err, motion.ErrEnded):
		return client.ErrAway
	case errors.Is(err, motion.ErrExpired), errors.Is(err, motion.ErrReplaced):
		return client.ErrBusy
	case errors.As(err, new(*motion.LimitError)):
		return fmt.Errorf("%w: %v", client.ErrForbidden, err)
	}
	return err
}

// Release stops the robot's motions that are tied to the context's sender, without
// blocking. With devices, it stops only those.
func (p *Pilot) Release(ctx context.Context, devices ...player.Addr) {
	devices = slices.Clone(devices)
	for i, a := range devices {
		devices[i] = layout.Bare(a)
	}
	p.update(func(m *motion.Machine) { m.Release(sender.From(ctx).ID, motion.Disconnect, devices...) })
}
