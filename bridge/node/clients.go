package node

import (
	"context"
	"runtime"

	"callboard/bridge/clientapi"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/subscriptions"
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
			found.feed.Close()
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
	admission, release := n.admission(ctx, c, grant)
	defer release()
	in, compiled := admission.Hello(m)
	if n.terms != nil {
		in.Paired, in.Foreign = true, !n.terms.Served(m.Term)
	}
	n.choosePacking(c, compiled...)
	n.hosting.LearnFields(ctx, n.robots, compiled...)
	if m.Session == "" { // a resuming client has been warned, and should not wait
		n.warner.LearnOdometry(ctx, compiled...)
	}
	mayOnlyStop := m.Client == "" && len(m.Subscriptions) == 0
	return n.post(ctx, item{in: in, compiled: compiled, repeat: m.Blind}, mayOnlyStop)
}

// Subscribe adds a subscription.
func (n *Node) Subscribe(ctx context.Context, c uint64, m protocol.Subscribe) error {
	admission, release := n.admission(ctx, c, n.conns.grant(c))
	defer release()
	in, program, err := admission.Subscribe(m.Subscription)
	if err != nil {
		return err
	}
	return n.postSubscription(ctx, c, in, program)
}

// Update changes one. A connection's messages are handled one after the other,
// so that what it merges with is what its earlier messages made.
func (n *Node) Update(ctx context.Context, c uint64, m protocol.Update) error {
	admission, release := n.admission(ctx, c, n.conns.grant(c))
	defer release()
	in, program, err := admission.Update(m)
	if err != nil {
		return err
	}
	return n.postSubscription(ctx, c, in, program)
}

// postSubscription queues an input, once the broker knows what its warnings need.
func (n *Node) postSubscription(ctx context.Context, c uint64, in api.Input, program *subscribe.Subscription) error {
	n.choosePacking(c, program)
	n.hosting.LearnFields(ctx, n.robots, program)
	n.warner.LearnOdometry(ctx, program)
	if n.urgent.backlog.Load() || queue.Length(n.queue) >= queue.Little {
		runtime.Gosched() // or the broker's goroutine would share its CPU with every client that compiles a burst
	}
	return queue.Post(n.queue, ctx, item{in: in, compiled: []*subscribe.Subscription{program}})
}

// Unsubscribe ends a subscription.
func (n *Node) Unsubscribe(ctx context.Context, c uint64, m protocol.Unsubscribe) error {
	if found := n.conns.find(api.Conn(c)); found != nil {
		found.loads.Drop(m.ID)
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

// admission returns the checks for one message. They run in the connection's goroutine, so that a
// costly condition delays nobody else. Call release once the message is posted or refused.
func (n *Node) admission(ctx context.Context, c uint64, grant clientapi.Grant) (_ *subscriptions.Admission, release func()) {
	var claimed []*subscribe.Subscription
	a := &subscriptions.Admission{
		Matcher: n.config.Matcher, Topics: n.config.Topics, MaxSubscriptions: n.config.Overlay.Subscriptions,
		Conn: api.Conn(c), Grant: grant, Loads: new(subscriptions.Loads),
		InForce: func(ids ...string) ([]*api.Subscription, error) {
			all := make([]*api.Subscription, len(ids))
			return all, n.ask(ctx, func() {
				for i, id := range ids {
					all[i], _ = n.broker.Subscription(api.Conn(c), id)
				}
			})
		},
		ClaimArguments: func(program *subscribe.Subscription) *protocol.Problem {
			refusal := n.claimArguments(ctx, program)
			if refusal == nil {
				claimed = append(claimed, program)
			}
			return refusal
		},
		Explain: func(refusal *protocol.Problem, program *subscribe.Subscription) *protocol.Problem {
			return n.explainArguments(ctx, refusal, program, grant)
		},
	}
	if found := n.conns.find(a.Conn); found != nil {
		a.Loads = &found.loads
	}
	return a, func() { n.releaseArguments(claimed...) }
}

// choosePacking marks the programs of a connection that packing would only delay.
func (n *Node) choosePacking(c uint64, programs ...*subscribe.Subscription) {
	for _, program := range programs {
		program.Unpacked = !n.conns.gainsFromPacking(c)
	}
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
