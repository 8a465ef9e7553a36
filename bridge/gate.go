package bridge

import (
	"context"
	"fmt"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/standby/pair"
	"callboard/bridge/node"
	"callboard/subscribe/protocol"
)

// gate is what clients attach to (clientapi.Broker) at a process that is the broker only at
// times: the broker while it is, else nothing but the word of where that is.
type gate struct {
	why  func() string // it is shut
	side *side         // nil: of no pair
	// undecided is how long a client waits at a shut gate for open or turnAway. So it is
	// served as soon as a lease has run out, not when it next tries.
	undecided time.Duration

	mu      sync.Mutex
	node    *node.Node    // nil: it is shut
	decided chan struct{} // closed by the next open or turnAway
	begun   *pair.Begun   // of a side's node
	term    uint64        // the newest that a side knows
	conns   map[uint64]*gated
	last    uint64
}

// gated is a client's connection.
type gated struct {
	out    clientapi.Outbox
	remote string

	node    *node.Node // that it is attached to; nil: to none yet
	conn    uint64     // its number there
	listens bool       // it is only for being told which side is active
}

func newGate(why func() string) *gate {
	return &gate{why: why, decided: make(chan struct{}), conns: map[uint64]*gated{}}
}

// open lets clients in, and tells those who listen. b is nil unless it is a side's gate.
func (g *gate) open(n *node.Node, b *pair.Begun) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.node, g.begun = n, b; b != nil {
		g.term = max(g.term, b.First)
	}
	g.decide()
	g.tellAll()
}

// turnAway has those who wait at the gate refused.
func (g *gate) turnAway() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.decide()
}

func (g *gate) decide() {
	close(g.decided)
	g.decided = make(chan struct{})
}

// await waits at a shut gate until it is decided.
func (g *gate) await(ctx context.Context) {
	g.mu.Lock()
	n, decided := g.node, g.decided
	g.mu.Unlock()
	if n != nil || g.undecided == 0 {
		return
	}
	select {
	case <-decided:
	case <-time.After(g.undecided):
	case <-ctx.Done():
	}
}

// shut lets nobody in, and ends the connections of those who are.
func (g *gate) shut(why string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.node, g.begun = nil, nil
	for _, c := range g.conns {
		if c.node != nil {
			c.out.Close(protocol.Unavailable, why)
		}
	}
	g.tellAll()
}

func (g *gate) isOpen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.node != nil
}

// RemotePlan returns another broker's floor plan while the gate is open.
func (g *gate) RemotePlan(ctx context.Context, world string, grant clientapi.Grant) ([]byte, bool) {
	g.mu.Lock()
	n := g.node
	g.mu.Unlock()
	if n == nil {
		return nil, false
	}
	return n.RemotePlan(ctx, world, grant)
}

// listened reports whether some client waits to be told that this side is active.
func (g *gate) listened() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, c := range g.conns {
		if c.listens {
			return true
		}
	}
	return false
}

// follow tells those who listen of new terms, until ctx ends.
func (g *gate) follow(ctx context.Context) {
	for {
		now, changed := g.side.pair.Status()
		g.mu.Lock()
		if term := uint64(now.Term); term > g.term {
			g.term = term
			g.tellAll()
		}
		g.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (g *gate) tellAll() {
	for _, c := range g.conns {
		if c.listens {
			c.out.Send(g.word())
		}
	}
}

// word says which side is active, as far as this one knows.
func (g *gate) word() any {
	if g.node != nil {
		return &protocol.Active{Op: protocol.OpActive, Term: g.term}
	}
	return &protocol.Standby{Op: protocol.OpStandby, Term: g.term, URL: g.side.otherURL()}
}

// Connect implements clientapi.Broker.
func (g *gate) Connect(out clientapi.Outbox, remote string) uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.last++
	g.conns[g.last] = &gated{out: out, remote: remote}
	return g.last
}

// Disconnect implements clientapi.Broker.
func (g *gate) Disconnect(conn uint64, how clientapi.Ending) {
	g.mu.Lock()
	c := g.conns[conn]
	delete(g.conns, conn)
	g.mu.Unlock()
	if c != nil && c.node != nil {
		c.node.Disconnect(c.conn, how)
	}
}

// Hello implements clientapi.Broker.
func (g *gate) Hello(ctx context.Context, conn uint64, m protocol.Hello, grant clientapi.Grant) error {
	g.await(ctx)
	g.mu.Lock()
	c, n, begun := g.conns[conn], g.node, g.begun
	switch {
	case c == nil:
		g.mu.Unlock()
		return unavailable("the connection has ended")
	case m.Standby && g.side != nil:
		c.listens = true
		c.out.Send(g.word())
		g.mu.Unlock()
		return nil
	case n == nil:
		g.mu.Unlock()
		return g.refuse(c, g.why())
	}
	if c.node == nil { // else an earlier hello was refused
		c.node, c.conn, c.listens = n, n.Connect(c.out, c.remote), false
	}
	n = c.node
	g.mu.Unlock()
	if g.side != nil {
		if begun.Newer(m.Term) {
			return g.refuse(c, fmt.Sprintf("term %d is newer than any that this side knows; the other is at %s", m.Term, g.side.otherURL()))
		}
		g.side.pair.OuterLives()
	}
	return n.Hello(ctx, c.conn, m, grant)
}

// refuse tells a client that it is to say hello elsewhere.
func (g *gate) refuse(c *gated, why string) error {
	c.out.Send(&protocol.Error{Op: protocol.OpError, Code: protocol.Unavailable, Message: why})
	c.out.Close(protocol.Unavailable, why)
	return unavailable(why)
}

func unavailable(why string) error {
	return &protocol.Problem{Code: protocol.Unavailable, Message: why}
}

// of returns the broker that a connection is attached to, and its number there.
func (g *gate) of(conn uint64) (*node.Node, uint64, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if c := g.conns[conn]; c != nil && c.node != nil {
		return c.node, c.conn, nil
	}
	return nil, 0, unavailable("this connection only reports which side of the pair is active")
}

// Subscribe implements clientapi.Broker, as do those that follow.
func (g *gate) Subscribe(ctx context.Context, conn uint64, m protocol.Subscribe) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Subscribe(ctx, c, m)
}

func (g *gate) Update(ctx context.Context, conn uint64, m protocol.Update) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Update(ctx, c, m)
}

func (g *gate) Unsubscribe(ctx context.Context, conn uint64, m protocol.Unsubscribe) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Unsubscribe(ctx, c, m)
}

func (g *gate) Task(ctx context.Context, conn uint64, m any) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Task(ctx, c, m)
}

func (g *gate) Publish(ctx context.Context, conn uint64, m *protocol.Publish) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Publish(ctx, c, m)
}

func (g *gate) NoteRefusedReading(ctx context.Context, conn uint64, m *protocol.Publish) {
	if n, c, err := g.of(conn); err == nil {
		n.NoteRefusedReading(ctx, c, m)
	}
}

func (g *gate) Ack(ctx context.Context, conn uint64, m protocol.Ack) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Ack(ctx, c, m)
}

// now returns the broker, if this process is it.
func (g *gate) now(ctx context.Context) (*node.Node, error) {
	g.await(ctx)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.node == nil {
		return nil, unavailable(g.why())
	}
	return g.node, nil
}

func (g *gate) Command(ctx context.Context, grant clientapi.Grant, m protocol.Command) (any, error) {
	n, err := g.now(ctx)
	if err != nil {
		return nil, err
	}
	return n.Command(ctx, grant, m)
}

// Accept does not wait at a shut gate. The broker then accepts the command when it gets it.
func (g *gate) Accept(ctx context.Context, grant clientapi.Grant, m protocol.Command) context.Context {
	g.mu.Lock()
	n := g.node
	g.mu.Unlock()
	if n == nil {
		return ctx
	}
	return n.Accept(ctx, grant, m)
}

func (g *gate) List(ctx context.Context, what string, grant clientapi.Grant) (any, error) {
	n, err := g.now(ctx)
	if err != nil {
		return nil, err
	}
	return n.List(ctx, what, grant)
}

// RobotNews returns nil: the broker behind the gate changes.
func (g *gate) RobotNews() <-chan struct{} { return nil }
