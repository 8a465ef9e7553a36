package pilot

import (
	"cmp"
	"context"
	"errors"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/drive/leases"
	"callboard/bridge/drive/motion"
	"callboard/bridge/drive/sender"
	"callboard/player"
	"callboard/player/client"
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
	ctx    context.Context // ends with the ttl
	server *Server         // set by route, under Pilot.mu
}

// Do queues a command of the context's sender, and waits for its answer.
func (p *Pilot) Do(ctx context.Context, m protocol.Command) (any, error) {
	if m.Name == sender.Renew && sender.From(ctx).Lease > 0 {
		return p.renew(ctx)
	}
	now := time.Now()
	o, err := newOrder(now, cmp.Or(expiry.From(ctx).Issued, now), sender.From(ctx), m, p.config.Settings.Model, p.limits)
	if err != nil {
		return nil, err
	}
	if err := p.checkDriveOrder(o); err != nil {
		return nil, err
	}
	if o.extends() {
		return p.extend(o)
	}
	ctx, cancel := context.WithDeadline(ctx, o.Expires)
	defer cancel()
	if o.changesHold() {
		return p.changeHold(ctx, o, m)
	}
	var stopErr error
	if o.switchesMotorsOff() && p.clock.isSimulated.Load() { // a simulator would drive on
		_, stopErr = p.Do(ctx, stopFor(m))
		if stopErr != nil && !errors.Is(stopErr, motion.ErrUnreached) {
			return nil, stopErr
		}
	}
	if o.NeedsProgram() {
		p.config.Leases.Add(now, leases.Renewal{Program: o.From.Program, Connection: o.From.ID, At: o.Issued}, p.name, p)
	}
	c, known := &call{order: o, ctx: ctx}, o.known
	isOnlySideways := o.Twist.IsOnlySideways() // a limit may change the Twist later
	c.Route = func() (bool, error) { return p.route(c) }
	c.Expires, _ = ctx.Deadline()
	t := &task{body: c.body, subtype: c.subtype, deadline: c.Expires, send: func(body any) error {
		return translate(p.sendCall(c, body), c.server.Address, c.name, known)
	}}
	err = p.await(c, t)
	if err == nil && !known.request && p.confirms(c) {
		err = p.confirmCall(c)
	}
	if err == nil {
		err = cmp.Or(stopErr, p.checkReach(c))
	}
	if err != nil {
		return nil, err
	}
	if isOnlySideways && !p.sideways.isShown(ctx) {
		t.warnings = []string{sidewaysHint}
	}
	return o.result(t, c.answer), nil
}

// stopFor returns the stop for the device of another command.
func stopFor(m protocol.Command) protocol.Command {
	return protocol.Command{Robot: m.Robot, Name: "stop", Index: m.Index, TTL: m.TTL}
}

// confirms reports whether a command is answered only once the server has read it. That
// makes the ok of a stop true, and keeps a step on another socket from overtaking a command.
// The machine itself awaits the rest of a Drive.
func (p *Pilot) confirms(c *call) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.drive == nil && c.Started() && (c.Scope != motion.Known || p.server.Connection.Native())
}

func (p *Pilot) confirmCall(c *call) error {
	switch err := p.server.Connection.Sync(c.ctx); {
	case errors.Is(err, client.ErrPortSilent):
		if c.Scope == motion.Robot {
			p.update((*motion.Machine).Inherit) // so the stop is repeated until it is confirmed
		}
		return translate(err, c.server.Address, p.name, c.known)
	case err != nil:
		return p.expired(c)
	}
	return nil
}

// await submits a call and returns its outcome.
func (p *Pilot) await(c *call, t *task) (err error) {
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
			done <- fail(protocol.Overloaded, "%d commands are already waiting for %s", commandQueue, p.name)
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
	case <-p.ending:
		err = motion.ErrEnded
	case <-c.ctx.Done():
		return p.expired(c)
	}
	var problem *protocol.Problem
	switch deadline, _ := c.ctx.Deadline(); {
	case err == nil || errors.As(err, &problem):
		return err
	case errors.Is(err, motion.ErrEnded):
		return fail(protocol.Unavailable, "%s: the broker that reads it is stopping or releasing it", p.name)
	case errors.Is(err, motion.ErrNotAtRest):
		return p.notAtRest()
	case errors.As(err, new(*motion.LimitError)):
		return translate(err, "", p.name, c.known)
	case !time.Now().Before(deadline):
		return p.expired(c)
	}
	return fail(protocol.Unavailable, "%s: %s: %v", p.name, c.known.name, err)
}

// route finds the call's device, once the robot is up.
func (p *Pilot) route(c *call) (ready bool, err error) {
	if err := c.ctx.Err(); err != nil || !p.robot.IsUp() {
		return false, err
	}
	if p.drive != nil && c.Kind != motion.Other && !c.From.GoalsOnly {
		return p.routeToDrive(c)
	}
	if c.Kind == motion.Stop && (c.From.GoalsOnly || c.Scope == motion.Robot && p.movesWithoutPosition2D()) { // it needs no device
		c.server = p.server
		return c.server.IsUp(), nil
	}
	var index int
	if c.server, index, err = p.target(c.known, c.index); err != nil {
		return false, err
	}
	usesModelPose := c.known.name == "get_pose" || c.known.name == "set_pose"
	if usesModelPose && p.robot.HasDoubtfulModel() {
		return false, fail(protocol.Conflict, "%s: the model of that name has not moved as the robot does, so it may be another robot; set the robot's model, or use --player-cfg", p.name)
	}
	c.Device = player.Addr{Interf: c.known.interf, Index: uint16(index)}
	if p.motorsOff.Load() && p.guides.Load().Dormant(c.Device) {
		return false, fail(protocol.Unavailable, "%s: its motors were switched off, and starting its planner would switch them on; send motor_power on first", p.name)
	}
	return c.server.IsUp(), nil
}

// target returns the server and the index of the device that a command is for.
func (p *Pilot) target(c *command, asked *int) (*Server, int, error) {
	if c.interf == player.InterfaceSimulation {
		return p.simulation(c, asked)
	}
	index, err := c.target(p.name, p.config.Settings.Base, p.served(), asked)
	if err != nil {
		return nil, 0, err
	}
	return p.server, index, nil
}

// simulation returns the simulation that the robot is in: that of its own Player server, else
// the one that the configuration names. It is not opened and belongs to no robot.
func (p *Pilot) simulation(c *command, asked *int) (*Server, int, error) {
	listed, err := p.server.Connection.Devices()
	if err != nil { // it went away just now
		return nil, 0, translate(err, p.server.Address, p.name, c)
	}
	if index, ok := Pick(listed, c.interf, asked); ok {
		return p.server, index, nil
	}
	switch server, index := p.config.Simulation(); {
	case server != nil && (asked == nil || *asked == int(index)):
		return server, int(index), nil
	case asked != nil:
		return nil, 0, noSimulation(p.name, *asked)
	}
	return nil, 0, fail(protocol.NotFound, "%s needs a simulation, and the Player server %s of %s has none; "+
		"expected one there, or a Player configuration (--player-cfg) that says where it is", c.name, p.server.Address, p.name)
}

func (p *Pilot) sendCall(c *call, body any) error {
	if c.known.places {
		done := p.robot.Placing()
		defer done()
	}
	if c.known.request {
		return c.server.Connection.Request(c.ctx, c.Device, c.subtype, body, c.answer)
	}
	return p.write(c.ctx, c.Device, c.subtype, body)
}

// expired explains the end of a call's lifetime.
func (p *Pilot) expired(c *call) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch name := p.name; {
	case c.Started() && c.Kind == motion.Stop && p.drive != nil:
		return p.notAtRest()
	case c.Started() && p.server.mayBePaused():
		return fail(protocol.Unavailable, "%s: Stage does not answer, and may be paused in its window; %s was sent, and takes effect when Stage resumes", name, c.known.name)
	case c.Started():
		return fail(protocol.Unavailable, "%s did not answer %s within %v; it may have been executed", name, c.known.name, c.lifetime)
	case p.machine.AwaitsOrders && c.Kind != motion.Stop:
		return fail(protocol.Unavailable, "%s: its broker has just started, and is still asking its neighbours for holds; the command %s waited %v and was dropped", name, c.known.name, c.lifetime)
	case p.machine.Resetter != "" && c.Kind != motion.Stop:
		return fail(protocol.Unavailable, "%s is being reset; the command %s waited %v and was dropped", name, c.known.name, c.lifetime)
	case p.robot.IsUp() && c.NeedsProgram() && !time.Now().Before(p.config.Leases.End(c.From.Program)):
		return fail(protocol.Unavailable, "%s: its broker has not heard of the program for 3 s; the command %s waited %v and was dropped", name, c.known.name, c.lifetime)
	case !p.robot.IsUp():
		return fail(protocol.Unavailable, "%s is away; the command %s waited %v and was dropped", name, c.known.name, c.lifetime)
	case c.server != nil && !c.server.IsUp():
		return fail(protocol.Unavailable, "%s: the Player server %s is not connected; the command %s waited %v and was dropped",
			name, c.server.Address, c.known.name, c.lifetime)
	}
	if refusal := p.driveRefusal(&c.Command, c.body); refusal != nil { // it has waited for a stop that cannot be sent
		return fail(protocol.Unavailable, "%s: %s: %v", p.name, c.known.name, refusal)
	}
	return fail(protocol.Unavailable, "%s: the command %s waited %v and was dropped", p.name, c.known.name, c.lifetime)
}
