package node

import (
	"maps"
	"slices"
	"strings"

	"callboard/bridge/overlay"
	"callboard/subscribe"
	"callboard/subscribe/condition"
	"callboard/subscribe/protocol"
)

// warnings holds a connection's subscriptions that may have warnings, by id. It
// belongs to the broker's goroutine. Warnings are not stored or replicated,
// because a client lists its subscriptions again in every hello.
type warnings map[string]*warned

type warned struct {
	program *subscribe.Subscription
	answer  *protocol.Subscribed // that was sent, while the warning about odometry may still follow
}

// noteWarnings updates a connection's warnings after the state machine has
// processed an input.
func (n *Node) noteWarnings(it *item) {
	switch in := it.in.(type) {
	case *overlay.Hello:
		for i, sub := range in.Subscriptions {
			n.noteWarning(in.Conn, sub, it.compiled[i], it.repeat)
		}
	case *overlay.Subscribe:
		n.noteWarning(in.Conn, in.Subscription, it.compiled[0], false)
	case *overlay.Update:
		n.noteWarning(in.Conn, in.Subscription, it.compiled[0], false)
	case *overlay.Unsubscribe:
		if c := n.conns.find(in.Conn); c != nil {
			delete(c.warnings, in.ID)
			n.blindness.Untrack(&c.blind, in.ID)
		}
	}
}

func (n *Node) noteWarning(from overlay.Conn, sub *overlay.Subscription, program *subscribe.Subscription, repeat bool) {
	c := n.conns.find(from)
	if current, ok := n.broker.Subscription(from, sub.ID); c == nil || !ok || current.Hash() != sub.Hash() {
		return // refused
	}
	if c.grant.Robots == nil || len(c.grant.Robots) > 0 { // an empty Allowed would mean all
		c.blind.Accept(program, repeat)
	}
	if len(program.Warnings()) == 0 && len(program.CustomFields()) == 0 && !program.UsesWorldFrame() && !program.UsesProximity() {
		delete(c.warnings, sub.ID)
		return
	}
	if c.warnings == nil {
		c.warnings = warnings{}
	}
	c.warnings[sub.ID] = &warned{program: program}
	if len(c.warnings)%maxSpare == 0 { // drop subscriptions that the broker has ended
		maps.DeleteFunc(c.warnings, func(id string, _ *warned) bool {
			_, ok := n.broker.Subscription(from, id)
			return !ok
		})
	}
}

// addWarnings appends a subscription's warnings to its subscribed message, and returns
// other messages unchanged.
func (n *Node) addWarnings(to warnings, message any) any {
	recheck := false
	switch m := message.(type) {
	case *protocol.Subscribed:
		w := to[m.ID]
		if w == nil {
			break
		}
		odometry := n.robots.OdometryWarning(w.program)
		all := slices.Concat([]string{m.Warning}, w.program.Warnings(), []string{odometry, fieldWarning(n.robots, w.program)})
		m.Warning = strings.Join(slices.DeleteFunc(all, func(s string) bool { return s == "" }), "; ")
		if w.answer = nil; odometry == "" && (w.program.UsesWorldFrame() || w.program.UsesProximity()) {
			w.answer, recheck = m, true
		}
	case *protocol.Error:
		explainOldSource(m)
	case *protocol.Robot:
		recheck = len(to) > 0 && m.State == protocol.RobotUp
	}
	if recheck {
		select {
		case n.recheck <- struct{}{}:
		default:
		}
	}
	return message
}

// explainOldSource rewords the error of a source broker that does not know a fleet function.
// This broker has compiled the condition, and tests it on the other robots.
func explainOldSource(e *protocol.Error) {
	name, unknown := strings.CutPrefix(e.Message, "unknown function `")
	name, _, _ = strings.Cut(name, "`")
	if unknown && condition.IsFleetFunction(name) {
		e.Message = "a broker of an earlier release does not know `" + name + "`, so its robots are blind; upgrade it"
		e.Position = nil
	}
}
