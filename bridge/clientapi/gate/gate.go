// Package gate stands between clients and a process that is the broker only at times.
package gate

import (
	"context"
	"fmt"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/drive/leases"
	"callboard/bridge/node"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// Config configures a Gate.
type Config struct {
	// Why returns the reason for which the gate is shut.
	Why func() string
	// Undecided is how long a client waits at a shut gate for Open or TurnAway. So it is
	// served as soon as a lease has run out, not when it next tries.
	Undecided time.Duration
	// Pair is nil unless the process is a side of a pair.
	Pair Pair
}

// Pair is what a gate needs of a standby pair.
type Pair interface {
	// OtherURL returns where clients find the other side.
	OtherURL() string
	// ClientArrived reports that a client has reached this side.
	ClientArrived()
}

// Gate implements clientapi.Broker. While it is open, it passes clients to the broker.
// While it is shut, it refuses them and says where the broker is.
type Gate struct {
	config Config

	mu      sync.Mutex
	node    *node.Node             // nil: it is shut
	decided chan struct{}          // closed by the next Open or TurnAway
	isNewer func(term uint64) bool // than any that a side's node knows
	term    uint64                 // the newest that a side knows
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

// New returns a gate that is shut.
func New(c Config) *Gate {
	return &Gate{config: c, decided: make(chan struct{}), conns: map[uint64]*gated{}}
}

// Open lets clients in.
func (g *Gate) Open(n *node.Node) { g.OpenSide(n, 0, nil) }

// OpenSide is Open for a side that has become active in a term. It notifies the clients that
// listen. isNewer reports whether a client has seen a later broker.
func (g *Gate) OpenSide(n *node.Node, term uint64, isNewer func(term uint64) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.node = n
	g.isNewer = isNewer
	g.term = max(g.term, term)
	g.decide()
	g.tellAll()
}

// TurnAway has those who wait at the gate refused.
func (g *Gate) TurnAway() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.decide()
}

func (g *Gate) decide() {
	close(g.decided)
	g.decided = make(chan struct{})
}

// await waits at a shut gate until it is decided.
func (g *Gate) await(ctx context.Context) {
	g.mu.Lock()
	n, decided := g.node, g.decided
	g.mu.Unlock()
	if n != nil || g.config.Undecided == 0 {
		return
	}
	select {
	case <-decided:
	case <-time.After(g.config.Undecided):
	case <-ctx.Done():
	}
}

// Shut lets nobody in, and ends the connections of those who are.
func (g *Gate) Shut(why string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.node = nil
	g.isNewer = nil
	for _, c := range g.conns {
		if c.node != nil {
			c.out.Close(protocol.Unavailable, why)
		}
	}
	g.tellAll()
}

// IsOpen reports whether the process is the broker.
func (g *Gate) IsOpen() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.node != nil
}

// RemotePlan returns another broker's floor plan while the gate is open.
func (g *Gate) RemotePlan(ctx context.Context, world string, grant clientapi.Grant) ([]byte, bool) {
	g.mu.Lock()
	n := g.node
	g.mu.Unlock()
	if n == nil {
		return nil, false
	}
	return n.RemotePlan(ctx, world, grant)
}

// HasListeners reports whether some client waits to be told that this side is active.
func (g *Gate) HasListeners() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, c := range g.conns {
		if c.listens {
			return true
		}
	}
	return false
}

// SetTerm notifies the clients that listen, if the term is new.
func (g *Gate) SetTerm(term uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if term > g.term {
		g.term = term
		g.tellAll()
	}
}

// Why returns the reason for which the gate is shut.
func (g *Gate) Why() string { return g.config.Why() }

func (g *Gate) tellAll() {
	for _, c := range g.conns {
		if c.listens {
			c.out.Send(g.word())
		}
	}
}

// word says which side is active, as far as this one knows.
func (g *Gate) word() any {
	if g.node != nil {
		return &protocol.Active{Op: protocol.OpActive, Term: g.term}
	}
	return &protocol.Standby{Op: protocol.OpStandby, Term: g.term, URL: g.config.Pair.OtherURL()}
}

// Connect implements clientapi.Broker.
func (g *Gate) Connect(out clientapi.Outbox, remote string) uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.last++
	g.conns[g.last] = &gated{out: out, remote: remote}
	return g.last
}

// Disconnect implements clientapi.Broker.
func (g *Gate) Disconnect(conn uint64, how clientapi.Ending) {
	g.mu.Lock()
	c := g.conns[conn]
	delete(g.conns, conn)
	g.mu.Unlock()
	if c != nil && c.node != nil {
		c.node.Disconnect(c.conn, how)
	}
}

// Hello implements clientapi.Broker.
func (g *Gate) Hello(ctx context.Context, conn uint64, m protocol.Hello, grant clientapi.Grant) error {
	g.await(ctx)
	g.mu.Lock()
	c, n, isNewer := g.conns[conn], g.node, g.isNewer
	switch {
	case c == nil:
		g.mu.Unlock()
		return unavailable("the connection has ended")
	case m.Standby && g.config.Pair != nil:
		c.listens = true
		c.out.Send(g.word())
		g.mu.Unlock()
		return nil
	case n == nil:
		g.mu.Unlock()
		return g.refuse(c, g.Why())
	}
	if c.node == nil { // else an earlier hello was refused
		c.node, c.conn, c.listens = n, n.Connect(c.out, c.remote), false
	}
	n = c.node
	g.mu.Unlock()
	if g.config.Pair != nil {
		if isNewer(m.Term) {
			return g.refuse(c, fmt.Sprintf("term %d is newer than any that this side knows; the other is at %s", m.Term, g.config.Pair.OtherURL()))
		}
		g.config.Pair.ClientArrived()
	}
	return n.Hello(ctx, c.conn, m, grant)
}

// refuse tells a client that it is to say hello elsewhere.
func (g *Gate) refuse(c *gated, why string) error {
	c.out.Send(&protocol.Error{Op: protocol.OpError, Code: protocol.Unavailable, Message: why})
	c.out.Close(protocol.Unavailable, why)
	return unavailable(why)
}

func unavailable(why string) error {
	return &protocol.Problem{Code: protocol.Unavailable, Message: why}
}

// of returns the broker that a connection is attached to, and its number there.
func (g *Gate) of(conn uint64) (*node.Node, uint64, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if c := g.conns[conn]; c != nil && c.node != nil {
		return c.node, c.conn, nil
	}
	return nil, 0, unavailable("this connection only reports which side of the pair is active")
}

// Subscribe implements clientapi.Broker, as do those that follow.
func (g *Gate) Subscribe(ctx context.Context, conn uint64, m protocol.Subscribe) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Subscribe(ctx, c, m)
}

func (g *Gate) Update(ctx context.Context, conn uint64, m protocol.Update) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Update(ctx, c, m)
}

func (g *Gate) Unsubscribe(ctx context.Context, conn uint64, m protocol.Unsubscribe) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Unsubscribe(ctx, c, m)
}

func (g *Gate) Task(ctx context.Context, conn uint64, m any) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Task(ctx, c, m)
}

func (g *Gate) Publish(ctx context.Context, conn uint64, m *protocol.Publish) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Publish(ctx, c, m)
}

func (g *Gate) NoteRefusedReading(ctx context.Context, conn uint64, m *protocol.Publish) {
	if n, c, err := g.of(conn); err == nil {
		n.NoteRefusedReading(ctx, c, m)
	}
}

func (g *Gate) Ack(ctx context.Context, conn uint64, m protocol.Ack) error {
	n, c, err := g.of(conn)
	if err != nil {
		return err
	}
	return n.Ack(ctx, c, m)
}

// now returns the broker, if this process is it.
func (g *Gate) now(ctx context.Context) (*node.Node, error) {
	g.await(ctx)
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.node == nil {
		return nil, unavailable(g.Why())
	}
	return g.node, nil
}

func (g *Gate) Command(ctx context.Context, grant clientapi.Grant, m protocol.Command) (any, error) {
	n, err := g.now(ctx)
	if err != nil {
		return nil, err
	}
	return n.Command(ctx, grant, m)
}

// Accept does not wait at a shut gate. The broker then accepts the command when it gets it.
func (g *Gate) Accept(ctx context.Context, grant clientapi.Grant, m protocol.Command) context.Context {
	g.mu.Lock()
	n := g.node
	g.mu.Unlock()
	if n == nil {
		return ctx
	}
	return n.Accept(ctx, grant, m)
}

// RenewLease does nothing at a shut gate.
func (g *Gate) RenewLease(ctx context.Context, renewal leases.Renewal, robots []string, report func([]leases.Velocity)) {
	g.mu.Lock()
	n := g.node
	g.mu.Unlock()
	if n != nil {
		n.RenewLease(ctx, renewal, robots, report)
	}
}

func (g *Gate) List(ctx context.Context, what string, grant clientapi.Grant) (any, error) {
	n, err := g.now(ctx)
	if err != nil {
		return nil, err
	}
	return n.List(ctx, what, grant)
}

// Read implements clientapi.ReadBroker.
func (g *Gate) Read(ctx context.Context, grant clientapi.Grant, m protocol.Read) (protocol.ReadResult, error) {
	n, err := g.now(ctx)
	if err != nil {
		return protocol.ReadResult{}, err
	}
	return n.Read(ctx, grant, m)
}

// RobotClock implements clientapi.ReadBroker.
func (g *Gate) RobotClock(ctx context.Context, robot string) (subscribe.RobotClock, error) {
	n, err := g.now(ctx)
	if err != nil {
		return subscribe.RobotClock{}, err
	}
	return n.RobotClock(ctx, robot)
}

// RobotNews returns nil: the broker behind the gate changes.
func (g *Gate) RobotNews() <-chan struct{} { return nil }
