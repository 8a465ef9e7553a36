package node

import (
	"context"
	"fmt"
	"math"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Connect makes a client's connection known.
func (n *Node) Connect(out clientapi.Outbox, remote string) uint64 {
	return uint64(n.conns.add(out, remote))
}

// Disconnect says that the connection has ended.
func (n *Node) Disconnect(c uint64, how clientapi.Ending) {
	queue.Must(n.queue, item{in: &api.Disconnected{Conn: api.Conn(c), Closed: how.Closed, Goodbye: how.Goodbye}})
	if found := n.conns.find(api.Conn(c)); found != nil {
		n.hosting.Leave(found.out)
		if found.feed != nil {
			n.hosting.Close(found.feed)
		}
		n.blindness.Disconnect(&found.blind)
	}
	n.conns.remove(api.Conn(c))
}

// Hello takes a client in, with all subscriptions that are to go on.
func (n *Node) Hello(ctx context.Context, c uint64, m protocol.Hello, grant clientapi.Grant) error {
	if found := n.conns.find(api.Conn(c)); found != nil {
		found.grant = grant
		found.isAnonymous = m.Client == ""
		if grant.Publish {
			n.hosting.Greet(found.out, grant.Token, grant.Allows, &m, func(ctx context.Context) string { return found.findSession(ctx, n) })
		}
	}
	in := &api.Hello{
		Conn: api.Conn(c), Client: m.Client, Owner: grant.Token, Allowed: seen(grant), Attachment: m.Attachment, Session: m.Session, Num: m.Num,
		Window: m.Window, Away: m.Away, Seen: m.Seen, Belief: m.Belief, Tasks: m.Tasks,
		Linger: api.Duration(min(m.Linger, math.MaxInt32)) * api.Second,
	}
	if n.terms != nil {
		in.Paired, in.Foreign = true, !n.terms.Served(m.Term)
	}
	var compiled []*subscribe.Subscription
	for _, s := range m.Subscriptions {
		sub, program, err := n.compile(c, s, grant)
		if err == nil {
			err = n.admit(ctx, c, sub, program)
		}
		if err != nil {
			in.Refused = append(in.Refused, protocol.Error{
				Op: protocol.OpError, ID: s.ID, Code: err.Code, Message: err.Message, Position: err.Position,
			})
			continue
		}
		in.Subscriptions = append(in.Subscriptions, sub)
		compiled = append(compiled, program)
	}
	defer n.releaseArguments(compiled...)
	n.hosting.LearnFields(ctx, n.robots, compiled...)
	if m.Session == "" { // a resuming client has been warned, and should not wait
		n.warner.LearnOdometry(ctx, compiled...)
	}
	mayOnlyStop := m.Client == "" && len(m.Subscriptions) == 0
	return n.post(ctx, item{in: in, compiled: compiled, repeat: m.Blind}, mayOnlyStop)
}

// seen returns the patterns of the robots that a grant lets be seen: nil means
// all, and one that may not subscribe sees none.
func seen(grant clientapi.Grant) []string {
	if !grant.Subscribe {
		return []string{}
	}
	return grant.Robots
}

// Subscribe adds a subscription.
func (n *Node) Subscribe(ctx context.Context, c uint64, m protocol.Subscribe) error {
	sub, program, err := n.compile(c, m.Subscription, n.conns.grant(c))
	if err != nil {
		return err
	}
	if !n.inUse(ctx, c, m.ID) { // else it is refused: what there is stays, and what it counts
		if err := n.admit(ctx, c, sub, program); err != nil {
			return err
		}
		defer n.releaseArguments(program)
	}
	n.hosting.LearnFields(ctx, n.robots, program)
	n.warner.LearnOdometry(ctx, program)
	return queue.Post(n.queue, ctx, item{
		in:       &api.Subscribe{Conn: api.Conn(c), Subscription: sub},
		compiled: []*subscribe.Subscription{program},
	})
}

// Update changes one. A connection's messages are handled one after the other,
// so that what it merges with is what its earlier messages made.
func (n *Node) Update(ctx context.Context, c uint64, m protocol.Update) error {
	var old *api.Subscription
	var found bool
	if err := n.ask(ctx, func() { old, found = n.broker.Subscription(api.Conn(c), m.ID) }); err != nil {
		return err
	}
	if !found {
		return &protocol.Problem{Code: protocol.NotFound, Message: fmt.Sprintf("no subscription has the id %q", m.ID)}
	}
	sub, program, err := n.compile(c, m.Apply(old.Subscription), n.conns.grant(c))
	if err != nil {
		return err
	}
	if err := n.admit(ctx, c, sub, program); err != nil {
		return err
	}
	defer n.releaseArguments(program)
	n.hosting.LearnFields(ctx, n.robots, program)
	n.warner.LearnOdometry(ctx, program)
	return queue.Post(n.queue, ctx, item{
		in:       &api.Update{Conn: api.Conn(c), Subscription: sub},
		compiled: []*subscribe.Subscription{program},
	})
}

// Unsubscribe ends a subscription.
func (n *Node) Unsubscribe(ctx context.Context, c uint64, m protocol.Unsubscribe) error {
	if found := n.conns.find(api.Conn(c)); found != nil {
		found.loads.drop(m.ID)
	}
	return queue.Post(n.queue, ctx, item{in: &api.Unsubscribe{Conn: api.Conn(c), ID: m.ID}})
}

// Ack takes an acknowledgement.
func (n *Node) Ack(ctx context.Context, c uint64, m protocol.Ack) error {
	if m.Key != "" {
		return queue.Post(n.queue, ctx, item{in: &api.AckTask{Conn: api.Conn(c), Key: m.Key}})
	}
	return queue.Post(n.queue, ctx, item{in: &api.Ack{Conn: api.Conn(c), Source: m.Source, Num: m.Num}})
}

// compile checks a subscription and what its client may see. It runs in the
// connection's goroutine, so that a costly condition delays nobody else.
func (n *Node) compile(c uint64, s protocol.Subscription, grant clientapi.Grant) (*api.Subscription, *subscribe.Subscription, *protocol.Problem) {
	if p := permitted(s, grant); p != nil {
		return nil, nil, p
	}
	program, bad := n.config.Matcher.CompileFor(s, grant.Robots)
	if bad == nil && n.config.Topics != nil {
		bad = n.config.Matcher.CheckTopics(program, n.config.Topics)
	}
	if bad != nil {
		return nil, nil, bad
	}
	if p := grant.MayCompare(program.UsesProximity()); p != nil {
		return nil, nil, p
	}
	program.Unpacked = !n.conns.gainsFromPacking(c)
	sub := &api.Subscription{Subscription: s, Allowed: grant.Robots, Needs: program.Needs(), Requires: requirements(program), Compares: program.UsesProximity()}
	sub.Seal()
	return sub, program, nil
}

// requirements words what must hold for the overlay.
func requirements(program *subscribe.Subscription) []api.Requirement {
	var all []api.Requirement
	for _, q := range program.Requires() {
		all = append(all, api.Requirement{Name: q.Name, Lo: finite(q.Lo), Hi: finite(q.Hi), Texts: q.Texts})
	}
	return all
}

// finite returns the greatest number there is for infinity, which a store's JSON
// has no word for. Of intervals that meet both still do.
func finite(v float64) float64 { return max(-math.MaxFloat64, min(math.MaxFloat64, v)) }

// permitted refuses robots that are named and not granted. Patterns are
// narrowed to what is granted instead.
func permitted(s protocol.Subscription, grant clientapi.Grant) *protocol.Problem {
	if !grant.Subscribe {
		return &protocol.Problem{Code: protocol.Forbidden, Message: "the token may not subscribe"}
	}
	for _, robot := range s.Robots {
		if plain(robot) && !grant.Allows(robot) {
			return &protocol.Problem{Code: protocol.Forbidden, Message: fmt.Sprintf("the token does not allow robot %q", robot)}
		}
	}
	return nil
}

// plain reports whether a robot is meant by name and not by a pattern.
func plain(robot string) bool {
	for _, c := range robot {
		switch c {
		case '*', '?', '[', '\\':
			return false
		}
	}
	return true
}

// noteSent follows a connection's state by a message that it has been sent.
func (n *Node) noteSent(c *conn, message any) {
	switch m := message.(type) {
	case *protocol.Welcome:
		c.welcomed = true
	case *protocol.Subscribed:
		n.blindness.Track(&c.blind, m.ID, n.broker.ClientAt(c.id))
	case *protocol.Error:
		if _, ok := n.broker.Subscription(c.id, m.ID); !ok && m.ID != "" {
			n.blindness.Untrack(&c.blind, m.ID)
		}
	}
}

// noteWarnings updates a connection's warnings after the state machine has
// processed an input.
func (n *Node) noteWarnings(it *item) {
	switch in := it.in.(type) {
	case *api.Hello:
		for i, sub := range in.Subscriptions {
			n.noteWarning(in.Conn, sub, it.compiled[i], it.repeat)
		}
	case *api.Subscribe:
		n.noteWarning(in.Conn, in.Subscription, it.compiled[0], false)
	case *api.Update:
		n.noteWarning(in.Conn, in.Subscription, it.compiled[0], false)
	case *api.Unsubscribe:
		if c := n.conns.find(in.Conn); c != nil {
			c.warnings.Remove(in.ID)
			n.blindness.Untrack(&c.blind, in.ID)
		}
	}
}

func (n *Node) noteWarning(from api.Conn, sub *api.Subscription, program *subscribe.Subscription, repeat bool) {
	c := n.conns.find(from)
	if current, ok := n.broker.Subscription(from, sub.ID); c == nil || !ok || current.Hash() != sub.Hash() {
		return // refused
	}
	if c.grant.Robots == nil || len(c.grant.Robots) > 0 { // an empty Allowed would mean all
		c.blind.Accept(program, repeat)
	}
	n.warner.Put(&c.warnings, sub.ID, program)
}

// subscriptionsOf lists the subscriptions that an input brings.
func subscriptionsOf(in api.Input) []*api.Subscription {
	switch in := in.(type) {
	case *api.Hello:
		return in.Subscriptions
	case *api.Subscribe:
		return []*api.Subscription{in.Subscription}
	case *api.Update:
		return []*api.Subscription{in.Subscription}
	}
	return nil
}
