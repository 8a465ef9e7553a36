package overlaytest

import (
	"fmt"
	"slices"
	"strings"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// step hands an input to a broker and carries out what it says.
func (c *cluster) step(i int, in api.Input) {
	x := c.brokers[i]
	if waiting, still := c.held[i]; still {
		if _, tick := in.(*api.Tick); !tick {
			c.held[i] = append(waiting, in)
		}
		return
	}
	if c.log != nil {
		c.tell("%s < %s", x.name, describeInput(in))
	}
	c.knows(i, in)
	if c.traced {
		c.trace.number(uint64(i))
		c.trace.number(uint64(c.now))
	}
	if c.steps != nil {
		c.steps(x, in)
	} else {
		x.b.Step(c.now, in)
	}
	if _, tick := in.(*api.Tick); tick && x.b.Deadline() <= c.now {
		failf("%s has done what was due, and is due since %v: it would spin", x.name, x.b.Deadline())
	}
	records, outputs := c.delay(x, x.b.Records(), x.b.Outputs())
	c.store(x, records)
	c.carryAllOut(x, outputs)
}

// store has a broker's store keep the records of a step.
func (c *cluster) store(x *broker, records []api.Record) {
	for _, r := range records {
		if c.traced {
			c.trace.all(r)
		}
		c.observe(x.id, r)
		if c.stores != nil {
			c.stores(x, r)
		}
		if !c.forgetful {
			x.records = append(x.records, keep(r))
		}
	}
	if n := len(x.records); n > 0 && (len(x.stored) == 0 || x.stored[len(x.stored)-1] != n) {
		x.stored = append(x.stored, n)
	}
}

func (c *cluster) carryAllOut(x *broker, outputs []api.Output) {
	for _, out := range outputs {
		if _, beat := out.(*api.Heartbeat); !beat && c.log != nil {
			c.tell("%s > %s", x.name, describeOutput(out))
		}
		if c.traced {
			c.trace.all(out)
		}
		c.carryOut(x, out)
	}
}

// hold has a broker stand still, and what it would get wait.
func (c *cluster) hold(i int) {
	if _, still := c.held[i]; !still {
		c.held[i] = nil
		c.marks["paused"]++
	}
}

// release lets it go on, with all that has waited.
func (c *cluster) release(i int) {
	waiting := c.held[i]
	delete(c.held, i)
	for _, in := range waiting {
		c.step(i, in)
	}
}

// tell writes a line of the log.
func (c *cluster) tell(format string, args ...any) {
	c.log("%6.1f %s", float64(c.now-1000*second)/float64(second), fmt.Sprintf(format, args...))
}

func (c *cluster) carryOut(x *broker, out api.Output) {
	if c.tasksOf != nil && c.tasksOf(x, out) {
		return
	}
	switch o := out.(type) {
	case *api.Frame:
		for _, link := range o.To {
			c.send(x, link, o.Messages)
		}
	case *api.Send:
		if c.intruders[o.Conn] {
			c.said = append(c.said, fmt.Sprintf("%s tells the intruder: %s", x.name, saidToIntruder(o.Message)))
		}
		if p := c.conns[o.Conn]; p != nil {
			p.push(o.Conn, o.Message)
		}
	case *api.Notify:
		if c.intruders[o.Conn] {
			failf("%s gives #%d of %s to another token's program", x.name, o.Seq, o.Source)
		}
		if p := c.conns[o.Conn]; p != nil {
			p.push(o.Conn, o)
		}
	case *api.Close:
		if p := c.conns[o.Conn]; p != nil {
			if o.Code == protocol.Forbidden {
				failf("%s closes %s's connection: %s", x.name, p.name, o.Reason)
			}
			c.marks["taken over"]++
			delete(c.conns, o.Conn)
			p.closed(o.Conn)
		}
	case *api.Install:
		x.installs = append(x.installs, o)
	case *api.Asked:
		c.step(x.id, &api.Answer{From: o.From, Call: o.Call, Body: append([]byte(string(x.name)+" reads "), o.Body...)})
	case *api.Answered:
		if o.Code != "" {
			c.said = append(c.said, fmt.Sprintf("%s: call %d: %s (%s)", x.name, o.Call, o.Message, o.Code))
		} else {
			c.said = append(c.said, fmt.Sprintf("%s: call %d: %s", x.name, o.Call, o.Body))
		}
	case *api.RobotRefused:
		if c.refused[x.id] == nil {
			c.refused[x.id] = map[string]bool{}
		}
		c.refused[x.id][o.Robot] = o.Refused
		switch {
		case o.Refused:
			c.said = append(c.said, fmt.Sprintf("%s: %s is refused, it is %s's", x.name, o.Robot, o.Holder))
		case o.Rival != "":
			c.said = append(c.said, fmt.Sprintf("%s: %s is in force, %s was refused it", x.name, o.Robot, o.Rival))
		default:
			c.said = append(c.said, fmt.Sprintf("%s: %s is in force", x.name, o.Robot))
		}
	case *api.Uninstall:
		if at, found := x.set(o.Handle); found {
			x.sets = slices.Delete(x.sets, at, at+1)
		}
	}
}

// saidToIntruder returns what another token's program learns.
func saidToIntruder(m any) string {
	if e, ok := m.(*protocol.Error); ok {
		return fmt.Sprintf("%s, newest attachment %v", e.Code, e.Attachment)
	}
	return strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", m), "*protocol."))
}
