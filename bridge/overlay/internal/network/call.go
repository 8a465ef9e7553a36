package network

import (
	"callboard/bridge/overlay/api"
	"callboard/bridge/overlay/base"
	"callboard/subscribe/protocol"
)

// MaxCalls bounds the questions of this broker that wait for their answer, and
// in mode one the robots whose place is remembered.
const MaxCalls = 65536

// calls are questions to other brokers: commands for their robots, what they
// know. They are no notifications: one that is lost on its way stays
// unanswered, and whoever asked gives up.
type calls struct {
	waiting map[uint64]*waitingCall
}

// waitingCall is a question of this broker.
type waitingCall struct {
	to       api.BrokerID
	passesOn bool   // to whoever reads the robot
	robot    string // that it is about, unless it is for a broker
	body     []byte
	until    api.Instant
}

func newCalls() calls {
	return calls{waiting: map[uint64]*waitingCall{}}
}

// Ask sends a question on its way, or says at once that there is none.
func (b *Network) Ask(in *api.Ask) {
	c := &waitingCall{to: in.To, body: in.Body, until: in.Until}
	if len(b.calls.waiting) >= MaxCalls {
		b.Put(&api.Answered{Call: in.Call, Code: protocol.Overloaded, Message: "too many requests to other brokers are pending"})
		return
	}
	if c.to == "" {
		c.robot = in.Robot
		c.to, c.passesOn = b.registry.WhereIs(c.robot)
	}
	b.calls.waiting[in.Call] = c
	b.sendCall(in.Call, c)
}

// sendCall sends it to the broker that is to answer it, or to one that knows
// which that is.
func (b *Network) sendCall(number uint64, c *waitingCall) {
	switch {
	case c.to == "":
		delete(b.calls.waiting, number)
		b.Put(&api.Answered{Call: number, Code: protocol.NotFound, Message: api.NoRobot(c.robot)})
	case !b.Reaches(c.to):
		b.unreachable(number, c)
	default:
		b.Route(c.to, &api.Call{Number: number, Robot: c.robot, Registry: c.passesOn, Left: api.Duration(max(0, c.until-b.Now())), Body: c.body})
	}
}

func (b *Network) unreachable(number uint64, c *waitingCall) {
	delete(b.calls.waiting, number)
	answer := &api.Answered{Call: number, Code: protocol.Unavailable}
	if c.passesOn {
		answer.Message = registryUnreachable(c.to)
	} else {
		answer.From, answer.Message = c.to, "broker "+string(c.to)+" is unreachable"
	}
	b.Put(answer)
}

func registryUnreachable(id api.BrokerID) string {
	return "the registry at broker " + string(id) + " is unreachable, and the robot's broker is unknown"
}

// onCall takes a question of another broker; the registry passes on what is
// for a robot of a third.
func (b *Network) onCall(from api.BrokerID, m *api.Call) {
	if m.Registry {
		at, known := b.registry.ReaderOf(m.Robot)
		absent := b.registry.AbsentRegistry()
		switch {
		case !known && absent != "":
			b.Route(from, &api.CallAnswer{Number: m.Number, Code: protocol.Unavailable, Message: registryUnreachable(absent)})
			return
		case !known:
			return
		case at == "":
			b.Route(from, &api.CallAnswer{Number: m.Number, Code: protocol.NotFound, Message: api.NoRobot(m.Robot)})
			return
		case !b.Reaches(at):
			b.Route(from, &api.CallAnswer{Number: m.Number, Code: protocol.Unavailable, Message: "broker " + string(at) + ", which reads the robot, is unreachable"})
			return
		case at != b.Config.ID:
			on := *m
			on.Registry = false
			b.RouteFor(from, at, &on)
			return
		}
	}
	b.Put(&api.Asked{From: from, Call: m.Number, Left: m.Left, Body: m.Body})
}

// onCallAnswer takes the answer in.
func (b *Network) onCallAnswer(from api.BrokerID, m *api.CallAnswer) {
	c := b.calls.waiting[m.Number]
	if c == nil {
		return
	}
	if c.robot != "" && (m.Code == "" || m.Code == protocol.NotFound && c.to == from) && b.registry.AnsweredFrom(c.robot, from, m.Code == "") {
		c.to, c.passesOn = b.registry.WhereIs(c.robot)
		b.sendCall(m.Number, c)
		return
	}
	delete(b.calls.waiting, m.Number)
	b.Put(&api.Answered{Call: m.Number, From: from, Body: m.Body, Code: m.Code, Message: m.Message})
}

// FailCalls answers the questions whose broker is out of reach now.
func (b *Network) FailCalls() {
	if len(b.calls.waiting) == 0 {
		return
	}
	for _, number := range base.SortedKeys(b.calls.waiting) {
		c := b.calls.waiting[number]
		if !b.Reaches(c.to) {
			b.unreachable(number, c)
		}
	}
}

// ForgetCalls forgets questions that nobody waits for any more.
func (b *Network) ForgetCalls() {
	for number, c := range b.calls.waiting {
		if c.until < b.Now() {
			delete(b.calls.waiting, number)
		}
	}
}

func (b *Network) Reachable() []api.BrokerID {
	var all []api.BrokerID
	for _, id := range b.topology.Brokers() {
		if id != b.Config.ID && b.Reaches(id) {
			all = append(all, id)
		}
	}
	return all
}
