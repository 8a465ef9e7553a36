package robots

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"callboard/bridge/internal/motion"
	"callboard/bridge/internal/sender"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
)

const (
	forwardQueue    = 4 << 20 // bytes of forwarded messages that may wait for one robot
	forwardOverhead = 1 << 10 // bytes counted for each in addition to its body
)

// Forward queues an encoded command or request for a robot, without blocking. h.Addr
// is the address at the robot's Player server, and body is copied. The context only
// supplies the sender. Unless Forward returns an error, answer is called once for a
// request, as by client.Pass, and for a command only if it fails. answer may be nil
// for a command and must not block. Errors include those of client.Pass.
func (r *Robots) Forward(ctx context.Context, robot string, h player.Header, body []byte, answer func(player.Header, []byte, error)) error {
	one := r.find(robot)
	if one == nil || one.session.client == nil {
		return client.ErrAway
	}
	p := one.pilot
	if h.Interf == player.InterfacePlanner && h.Type == player.Request && h.Subtype == iface.ReqPlannerGetWaypoints {
		answer = one.session.hideEndedPath(answer)
	}
	t := &task{subtype: h.Subtype, size: forwardOverhead + len(body)}
	c := &motion.Command{From: sender.From(ctx), Device: local(h.Addr), Expires: time.Now().Add(defaultTTL), Streamed: true, Payload: t}
	body, err := p.inspect(c, h, body)
	if err == nil {
		err = p.inspectForDrive(c, t)
	}
	if err != nil {
		err = fmt.Errorf("%w: %v", client.ErrForbidden, err)
		r.comings.Warn("refused a message of a Player program", "robot", robot, "error", err)
	}
	if err == nil && p.drive != nil && c.Kind == motion.Other && h.Type == player.Request {
		return one.session.client.Pass(h, body, answer) // the machine of a read-only robot is never connected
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
		return one.session.client.Pass(h, body, answer)
	}
	t.done = func(err error) {
		if err != nil && !errors.Is(err, motion.ErrReplaced) {
			one.session.outcomes.Refuse(c.Device, t.body)
		}
		if err != nil && answer != nil {
			answer(player.Header{}, nil, passError(err))
		}
	}
	p.update(func(m *motion.Machine) {
		switch {
		case err != nil:
		case p.ended || !one.session.client.Connected():
			err = client.ErrAway
		case p.forwarded >= forwardQueue:
			err = client.ErrBusy
		default:
			p.forwarded += t.size
			m.Submit(time.Now(), c)
		}
		if err != nil && c.Kind != motion.Other { // the program cannot know that its old motion continues
			m.Release(c.From.ID, motion.Failure, c.Device)
			one.session.outcomes.Refuse(c.Device, t.body)
		}
	})
	return err
}

// hideEndedPath wraps the receiver of a planner's waypoints, so that an ended goal has none.
func (s *session) hideEndedPath(answer func(player.Header, []byte, error)) func(player.Header, []byte, error) {
	const poseSize = 24
	return func(h player.Header, body []byte, err error) {
		var path iface.PlannerWaypointsReq
		isPath := err == nil && h.Type == player.Ack && iface.Decode(body, &path) == nil
		if isPath && s.outcomes.HidesPath(h.Addr, path.Waypoints) {
			body = make([]byte, len(body)-poseSize*len(path.Waypoints)) // keeps the layout of the server's version
			h.Size = uint32(len(body))
		}
		answer(h, body, err)
	}
}

// inspect classifies a forwarded message, and returns a copy of its body within the limits.
func (p *pilot) inspect(c *motion.Command, h player.Header, body []byte) ([]byte, error) {
	known, ok := iface.Lookup(h.Interf, h.Type, h.Subtype)
	moves, powers := effectOf(h)
	moves = moves && (h.Interf != player.InterfacePlanner || !p.guides.Load().Offline(c.Device))
	if !ok || !moves && !powers {
		c.Opaque = h.Type == player.Command && movable(h.Interf) && !p.guides.Load().Offline(c.Device)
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
	moves = h.Type == player.Command && movable(h.Interf) && (h.Interf != player.InterfacePlanner || h.Subtype == iface.CmdPlannerGoal)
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

// Release stops a robot's motions that are tied to the context's sender, without
// blocking. With devices, it stops only those.
func (r *Robots) Release(ctx context.Context, robot string, devices ...player.Addr) {
	one := r.find(robot)
	if one == nil {
		return
	}
	devices = slices.Clone(devices)
	for i, a := range devices {
		devices[i] = local(a)
	}
	one.pilot.update(func(m *motion.Machine) { m.Release(sender.From(ctx).ID, motion.Disconnect, devices...) })
}
