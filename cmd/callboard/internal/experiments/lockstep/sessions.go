package lockstep

import (
	"encoding/json"
	"fmt"

	"callboard/bridge/clientapi"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/subscriptions"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// A broker's overlay decides on hello, subscriptions and command keys, on simulated time.
// Notifications bypass it, so that they never wait for an acknowledgement.

const (
	source    = "run"             // the id of the broker
	window    = 1 << 30           // announced in welcome
	heartbeat = 3600 * api.Second // the longest that clients accept; none is sent
)

// client is one connection of the controller.
type client struct {
	conn     api.Conn
	sender   string // identifies it to the motion owners
	out      clientapi.Outbox
	grant    clientapi.Grant
	loads    subscriptions.Loads
	sequence string // the source of its notifications, as subscribed has named it
	seq      uint64 // of the last notification

	driven map[string]bool // the robots whose velocities it has started, until a wait has seen their end

	repeatsBlindness bool // while its hello is answered; see protocol.Hello.Blind
}

// ack checks an acknowledgement. The overlay has not seen the notifications, so it cannot.
func (c *Controller) ack(from *client, m protocol.Ack) error {
	switch {
	case m.Key != "":
		c.input(from, &api.AckTask{Conn: from.conn, Key: m.Key})
	case m.Source != from.sequence:
		c.input(from, &api.Ack{Conn: from.conn, Source: m.Source, Num: m.Num})
	case m.Num > from.seq:
		return problem(protocol.BadMessage, fmt.Sprintf("ack: num is %d, but the last of source %s is %d", m.Num, m.Source, from.seq))
	}
	return nil
}

// startOverlay starts the overlay with all robots up.
func (c *Controller) startOverlay() (err error) {
	limits := c.config.Limits
	c.overlay, err = overlay.New(api.Config{
		ID: source, Heartbeat: heartbeat, Brokers: []protocol.BrokerURL{},
		Subscriptions: limits.ClientSubscriptions, Clients: limits.Clients, SetBytes: limits.SubscriptionBytes, Memory: limits.Memory,
	})
	if err != nil {
		return err
	}
	c.input(nil, &api.Start{})
	for _, r := range c.robots {
		c.advertise(r)
	}
	return nil
}

// advertise reports a robot that is up, and its devices, to the overlay.
func (c *Controller) advertise(r *robot) {
	in := &api.Advertise{Robot: r.name, World: r.world}
	for _, d := range r.devices {
		in.Devices = append(in.Devices, d.Addr.String())
	}
	c.input(nil, in)
	c.input(nil, &api.RobotState{Robot: r.name, State: r.state()})
}

// input steps the overlay until it has no more work. from is the client that caused in, if any.
func (c *Controller) input(from *client, in api.Input) {
	installed := false
	for queue := []api.Input{in}; len(queue) > 0; queue = queue[1:] {
		c.overlay.Step(api.Instant(c.now.Microseconds()), queue[0])
		for _, out := range c.overlay.Outputs() {
			switch out := out.(type) {
			case *api.Send:
				c.send(c.clients[out.Conn], out.Message)
			case *api.Close:
				c.clients[out.Conn].out.Close(out.Code, out.Reason)
			case *api.Install:
				queue = append(queue, c.install(out)...)
				installed = installed || len(out.Put) > 0
			case *api.Uninstall:
				c.apply(new(subscriptions.End(out.Handle)))
				delete(c.keys, subscribe.Key(out.Handle))
			case *api.Execute:
				queue = append(queue, c.execute(from, out))
			}
		}
	}
	if installed {
		for _, r := range c.robots {
			if c.now > 0 { // so that outdated readings are not tested
				r.session.Inputs().Advance(c.blind.ArrivalAt(r.name, c.now))
			}
			r.session.Prime()
		}
	}
}

// send passes a message of the overlay to a client.
func (c *Controller) send(to *client, message any) {
	switch m := message.(type) {
	case *protocol.Welcome:
		c.welcomed, m.Window = true, window
	case *protocol.Subscribed:
		c.confirm(to, m)
		c.expectFirstStep()
	}
	c.refusals.note(message)
	to.out.Send(message)
}

func (c *Controller) hello(from *client, m protocol.Hello) {
	in, _ := c.admission(from).Hello(m)
	from.repeatsBlindness = m.Blind
	c.input(from, in)
	from.repeatsBlindness = false
}

// keyed returns the task of a command with a key.
func keyed(conn api.Conn, m *protocol.Command) api.Input {
	ttl := api.Duration(min(m.TTL, protocol.MaxTTL) * float64(api.Second))
	return &api.RequestTask{Conn: conn, ID: m.ID, Robot: m.Robot, Key: m.Key, Body: protocol.AppendJSON(nil, m), TTL: ttl}
}

// execute carries out the task of a command with a key.
func (c *Controller) execute(from *client, task *api.Execute) *api.Executed {
	c.eventLoop.acted = true
	var m protocol.Command
	var result any
	err := json.Unmarshal(task.Body, &m)
	if err == nil {
		result, err = c.motion.Command(from.sender, m)
	}
	if err != nil {
		p := protocol.ProblemOf(err)
		return &api.Executed{Task: task.Task, Code: p.Code, Message: p.Message}
	}
	return &api.Executed{Task: task.Task, Body: protocol.AppendJSON(nil, result)}
}
