package lockstep

import (
	"fmt"
	"slices"

	"callboard/bridge/robots"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

const (
	source           = "run"   // names the broker and its sequence
	window           = 1 << 30 // notifications never wait for acknowledgements
	heartbeat        = 3600    // s, the longest that clients accept; none is sent
	maxSubscriptions = 10000   // in a hello
)

func problem(code protocol.Code, format string, args ...any) error {
	return &protocol.Problem{Code: code, Message: fmt.Sprintf(format, args...)}
}

// decode returns a *protocol.Step or a result of protocol.Decode.
func decode(text []byte, cbor bool) (any, *protocol.Invalid) {
	if cbor {
		var err error
		if text, err = protocol.AppendFromCBOR(nil, text); err != nil {
			return nil, &protocol.Invalid{Code: protocol.BadMessage, Message: err.Error()}
		}
	}
	var step protocol.Step
	if err := protocol.Unmarshal(text, &step); step.Op == protocol.OpStep {
		if err != nil {
			return nil, &protocol.Invalid{Code: protocol.BadMessage, Message: "invalid step: " + err.Error()}
		}
		return &step, nil
	}
	if invalid := protocol.Guard(text, maxSubscriptions); invalid != nil {
		return nil, invalid
	}
	return protocol.Decode(text)
}

// receive handles a message and reports whether the world should advance.
func (c *Controller) receive(in message) bool {
	from := in.from
	if in.closed {
		c.matcher.Remove(from.key)
		c.clients = slices.DeleteFunc(c.clients, func(other *client) bool { return other == from })
		return false
	}
	defer from.flush()
	m, invalid := decode(in.body, from.cbor)
	if invalid != nil {
		from.refuse(invalid.ID, problem(invalid.Code, "%s", invalid.Error()))
		return false
	}
	if _, hello := m.(*protocol.Hello); hello != (from.key == 0) {
		from.refuse("", problem(protocol.BadMessage, "hello must be the first message, and must be sent once"))
		return false
	}
	const unsupported = "callboard run does not support tasks or published readings"
	switch m := m.(type) {
	case *protocol.Step:
		err := c.step(from, m)
		from.refuse("", err)
		return err == nil
	case *protocol.Ack: // nothing is kept for resending
	case *protocol.Hello:
		c.hello(from, m)
	case *protocol.Subscribe:
		from.refuse(m.ID, c.subscribe(from, m.Subscription))
	case *protocol.Update:
		from.refuse(m.ID, c.update(from, m))
	case *protocol.Unsubscribe:
		from.reply(m.ID, "", nil, c.unsubscribe(from, m.ID))
	case *protocol.Command:
		result, err := c.command(*m)
		from.reply(m.ID, m.Key, result, err)
	case *protocol.List:
		result, err := c.list(from, m.What)
		from.reply(m.ID, "", result, err)
	case *protocol.Request:
		from.reply(m.ID, m.Key, nil, problem(protocol.Forbidden, unsupported))
	case *protocol.Serve:
		from.refuse(m.ID, problem(protocol.Forbidden, unsupported))
	case *protocol.Publish:
		from.refuse(m.ID, problem(protocol.Forbidden, unsupported))
	default:
		from.refuse("", problem(protocol.Forbidden, unsupported))
	}
	return false
}

func (c *Controller) hello(from *client, m *protocol.Hello) {
	c.hellos++
	from.key = subscribe.Key(c.hellos)
	c.clients = append(c.clients, from)
	welcome := &protocol.Welcome{
		Broker: source, Client: m.Client, Session: fmt.Sprint(source, "-", c.hellos), Attachment: 1,
		Heartbeat: heartbeat, Window: window, Brokers: []protocol.BrokerURL{},
	}
	if m.Attachment != nil {
		welcome.Attachment = *m.Attachment
	}
	from.send(welcome)
	for _, s := range m.Subscriptions {
		from.refuse(s.ID, c.subscribe(from, s))
	}
}

func (c *Controller) step(from *client, m *protocol.Step) error {
	switch {
	case c.stepped.Done:
		return problem(protocol.Unavailable, "no step is left: the run is over")
	case c.stepper != nil && c.stepper != from:
		return problem(protocol.Conflict, "another connection steps this run")
	}
	c.stepper = from
	for i, s := range m.Commands {
		if _, err := c.command(protocol.Command{Robot: s.Robot, Interface: s.Interface, Index: s.Index, Name: s.Name, Args: s.Args}); err != nil {
			p := protocol.ProblemOf(err)
			c.stepped.Errors = append(c.stepped.Errors, protocol.StepError{Index: i, Code: p.Code, Message: p.Message})
		}
	}
	return nil
}

type listedRobot struct {
	robots.Robot
	Broker string `json:"broker"`
	Source string `json:"source"`
}

func (c *Controller) list(from *client, what string) (any, error) {
	all := []any{}
	switch what {
	case "robots":
		for _, r := range c.config.Robots {
			all = append(all, listedRobot{Broker: source, Source: source, Robot: robots.Robot{
				Robot: r.Name, World: c.config.World, Simulated: true, State: protocol.RobotUp,
				Devices: robots.ListDevices(c.robots[r.Name].Devices),
			}})
		}
	case "brokers":
		all = append(all, protocol.BrokerURL{ID: source, URL: c.endpoint.url})
	case "subscriptions":
		for _, s := range from.subscriptions {
			all = append(all, s.Spec)
		}
	default:
		return nil, problem(protocol.BadMessage, "cannot list %q; expected robots, brokers or subscriptions", what)
	}
	return all, nil
}
