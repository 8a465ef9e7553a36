package robots

import (
	"context"
	"errors"
	"time"

	"callboard/bridge/internal/motion"
	"callboard/bridge/internal/sender"
	"callboard/player"
	"callboard/subscribe/protocol"
)

const (
	commandQueue = 64              // commands that wait for one robot; more are refused
	defaultTTL   = 2 * time.Second // how long a command waits for its robot
	longestTTL   = time.Hour
)

// call is a named command on its way to a robot.
type call struct {
	*order
	robot   *robot
	ctx     context.Context // ends with the ttl
	session *session        // set by route, under pilot.mu
}

// do queues a command and waits for its answer.
func (p *pilot) do(ctx context.Context, m protocol.Command) (any, error) {
	r := p.robot
	o, err := newOrder(time.Now(), sender.From(ctx), m, r.session.server.Settings[r.name].Model, p.limits)
	if err != nil {
		return nil, err
	}
	if err := p.checkDriveOrder(o); err != nil {
		return nil, err
	}
	if o.extends() {
		return nil, p.extend(o)
	}
	ctx, cancel := context.WithDeadline(ctx, o.Expires)
	defer cancel()
	if o.changesHold() {
		return p.changeHold(ctx, o)
	}
	c, known := &call{order: o, robot: r, ctx: ctx}, o.known
	c.Route = c.route
	c.Expires, _ = ctx.Deadline()
	t := &task{body: c.body, subtype: c.subtype, deadline: c.Expires, send: func(body any) error {
		return translate(c.send(body), c.session.server.Address, c.name, known)
	}}
	err = p.await(c, t)
	if err == nil && !known.request && p.confirms(c) {
		if r.session.client.Sync(ctx) != nil {
			err = p.expired(c)
		}
	}
	if err != nil {
		return nil, err
	}
	if known.result == nil {
		return t.outcome(), nil
	}
	return known.result(c.answer), nil
}

// confirms reports whether a command is answered only once the server has read it. That
// makes the ok of a stop true, and keeps a step on another socket from overtaking a command.
// The machine itself awaits the rest of a Drive.
func (p *pilot) confirms(c *call) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.drive == nil && c.Started() && (c.Scope != motion.Known || p.robot.session.client.Native())
}

// await submits a call and returns its outcome.
func (p *pilot) await(c *call, t *task) (err error) {
	done := make(chan error, 1)
	c.Payload, t.done = t, func(err error) { done <- err }
	room := commandQueue
	if c.Kind == motion.Stop {
		room *= 2 // other commands cannot crowd out a stop
	}
	p.update(func(m *motion.Machine) {
		switch p.named++; {
		case p.ended:
			done <- motion.ErrEnded
		case p.named > room:
			done <- fail(protocol.Overloaded, "%d commands are already waiting for %s", commandQueue, p.robot.name)
		default:
			m.Submit(time.Now(), &c.Command)
		}
	})
	defer p.update(func(m *motion.Machine) {
		p.named--
		m.Cancel(&c.Command)
	})
	select {
	case err = <-done:
	case <-p.robot.session.ending:
		err = motion.ErrEnded
	case <-c.ctx.Done():
		return p.expired(c)
	}
	var problem *protocol.Problem
	switch deadline, _ := c.ctx.Deadline(); {
	case err == nil || errors.As(err, &problem):
		return err
	case errors.Is(err, motion.ErrEnded):
		return fail(protocol.Unavailable, "%s: the broker that reads it is stopping or releasing it", p.robot.name)
	case errors.Is(err, motion.ErrNotAtRest):
		return p.notAtRest()
	case errors.As(err, new(*motion.LimitError)):
		return translate(err, "", p.robot.name, c.known)
	case !time.Now().Before(deadline):
		return p.expired(c)
	}
	return fail(protocol.Unavailable, "%s: %s: %v", p.robot.name, c.known.name, err)
}

// route finds the call's device, once the robot is up.
func (c *call) route() (ready bool, err error) {
	if err := c.ctx.Err(); err != nil || !c.robot.isUp() {
		return false, err
	}
	if c.robot.pilot.drive != nil && c.Kind != motion.Other && !c.From.GoalsOnly {
		return c.routeToDrive()
	}
	if c.Kind == motion.Stop && (c.From.GoalsOnly || c.Scope == motion.Robot && c.robot.movesWithoutPosition2D()) { // it needs no device
		c.session = c.robot.session
		return c.session.stands.isOpen(), nil
	}
	var index int
	if c.session, index, err = c.robot.target(c.known, c.index); err != nil {
		return false, err
	}
	usesModelPose := c.known.name == "get_pose" || c.known.name == "set_pose"
	if usesModelPose && c.robot.session.annotator.HasDoubtfulModel(c.robot.name) {
		return false, fail(protocol.Conflict, "%s: the model of that name has not moved as the robot does, so it may be another robot; set the robot's model, or use --player-cfg", c.robot.name)
	}
	c.Device = player.Addr{Interf: c.known.interf, Index: uint16(index)}
	if p := c.robot.pilot; p.motorsOff.Load() && p.guides.Load().Dormant(c.Device) {
		return false, fail(protocol.Unavailable, "%s: its motors were switched off, and starting its planner would switch them on; send motor_power on first", c.robot.name)
	}
	return c.session.stands.isOpen(), nil
}

func (c *call) send(body any) error {
	if c.known.places {
		c.robot.matching.ExpectJump()
		defer c.robot.session.annotator.Moved(c.robot.name)
	}
	if c.known.request {
		return c.session.client.Request(c.ctx, c.Device, c.subtype, body, c.answer)
	}
	return c.robot.pilot.write(c.ctx, c.Device, c.subtype, body)
}

// expired explains the end of a call's ttl.
func (p *pilot) expired(c *call) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch name := p.robot.name; {
	case c.Started() && c.Kind == motion.Stop && p.drive != nil:
		return p.notAtRest()
	case c.Started():
		return fail(protocol.Unavailable, "%s did not answer %s within %v; it may have been executed", name, c.known.name, c.ttl)
	case !p.robot.isUp():
		return fail(protocol.Unavailable, "%s is away; the command %s waited %v and was dropped", name, c.known.name, c.ttl)
	case c.session != nil && !c.session.stands.isOpen():
		return fail(protocol.Unavailable, "%s: the Player server %s is not connected; the command %s waited %v and was dropped",
			name, c.session.server.Address, c.known.name, c.ttl)
	}
	if refusal := p.driveRefusal(&c.Command, c.body); refusal != nil { // it has waited for a stop that cannot be sent
		return fail(protocol.Unavailable, "%s: %s: %v", p.robot.name, c.known.name, refusal)
	}
	return fail(protocol.Unavailable, "%s: the command %s waited %v and was dropped", p.robot.name, c.known.name, c.ttl)
}
