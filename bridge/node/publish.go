package node

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/hostapi"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots/published"
	"callboard/internal/concurrent"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// Publish implements clientapi.PublishBroker.
func (n *Node) Publish(ctx context.Context, conn uint64, m *protocol.Publish) error {
	reading, err := published.Parse(m)
	if err != nil {
		n.NoteRefusedReading(ctx, conn, m)
		return &protocol.Problem{Code: protocol.BadMessage, Message: err.Error()}
	}
	c := n.conns.find(api.Conn(conn))
	if c != nil && c.openFeed(ctx, n) { // or else the connection is closing; without an answer, the client resends
		c.feed.Publish(ctx, c.grant.Token, m, reading)
	}
	return nil
}

// NoteRefusedReading outdates the connection's last event for the device of a refused message.
func (n *Node) NoteRefusedReading(ctx context.Context, conn uint64, m *protocol.Publish) {
	if c := n.conns.find(api.Conn(conn)); c != nil && c.openFeed(ctx, n) {
		c.feed.NoteInvalid(ctx, m)
	}
}

// openFeed reports whether the connection can publish.
func (c *conn) openFeed(ctx context.Context, n *Node) bool {
	if c.feed == nil && n.hosting.AwaitReady(ctx) == nil {
		if session := c.findSession(ctx, n); session != "" {
			c.feed = n.hosting.NewFeed(session, c.out)
		}
	}
	return c.feed != nil
}

// findSession returns "" if the connection has none.
func (c *conn) findSession(ctx context.Context, n *Node) string {
	var session string
	if n.ask(ctx, func() { session = n.broker.SessionName(c.id) }) != nil {
		return ""
	}
	return session
}

func newHosting(n *Node) hostapi.Service {
	heartbeat, session := n.broker.Periods()
	own := &n.config.Overlay
	c := hostapi.Config{
		Broker: &hostingBroker{node: n}, Network: hostingNetwork{n.peers, n}, ID: own.ID, Memory: own.Memory, Clock: n.config.Clock, Logger: n.log,
		Heartbeat: time.Duration(heartbeat) * time.Microsecond, SessionTime: time.Duration(session) * time.Microsecond,
	}
	return n.config.NewHosting(c)
}

// hostingBroker implements hostapi.Broker.
type hostingBroker struct {
	node    *Node
	stalled concurrent.Pointer[chan struct{}] // the backpressure that publishers no longer wait for
}

func (b *hostingBroker) Commit(c hostapi.Change) {
	n := b.node
	if c.IsRemoved {
		n.peers.ForgetName(c.Robot)
	}
	decoded := n.instant()
	n.later(func() {
		for _, m := range c.Matched {
			n.take(n.instant(), n.reading(m, &item{robot: c.Robot, decoded: decoded}))
		}
		if c.Piece != nil {
			n.beside = c.Piece.Stepped(n.beside)
		}
		if c.Announces {
			n.broker.AnnounceRobots()
		}
		if c.Piece != nil || c.Announces {
			n.take(n.instant(), &api.Tick{}) // a step sends it
		}
		if c.Writes != nil {
			n.broker.Store(c.Writes)
			n.stepped = true
		}
		n.broker.CountPublishing(n.hosting.Memory())
	})
}

func (b *hostingBroker) AwaitStored(ctx context.Context) error {
	n := b.node
	return n.awaitStored(ctx, func() uint64 {
		if n.kept == nil {
			return 0
		}
		return n.config.Store.Append(nil)
	})
}

func (b *hostingBroker) AwaitRoom(ctx context.Context) {
	n := b.node
	if full := queue.Full(n.queue); full != nil {
		select {
		case <-full:
		case <-ctx.Done():
		}
	}
	if crowd := n.backpressure.wait.Load(); crowd != nil && crowd != b.stalled.Load() {
		select {
		case <-*crowd:
		case <-time.After(hostapi.CrowdTime):
			b.stalled.Store(crowd)
		case <-ctx.Done():
		}
	}
}

func (b *hostingBroker) AwaitInstalled(ctx context.Context) {
	n := b.node
	// The marker follows the path of a change: the queue, the compiler, the installer.
	done := make(chan struct{})
	n.later(func() {
		n.carryOut()
		n.sets.Mark(done)
	})
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (b *hostingBroker) FindSessions(ctx context.Context, sessions []string, found func(string, hostapi.Client)) error {
	n := b.node
	return n.ask(ctx, func() {
		for _, session := range sessions {
			if c := n.conns.find(n.broker.SessionConn(session)); c != nil {
				found(session, c.out)
			} else if _, exists := n.broker.FindSession(session); exists {
				found(session, nil)
			}
		}
	})
}

// hostingNetwork implements hostapi.Network.
type hostingNetwork struct {
	*peers.Network
	node *Node
}

func (h hostingNetwork) LearnWorlds(ctx context.Context) { h.node.warner.LearnPlacements(ctx) }

func (h hostingNetwork) Date(t time.Time) expiry.Date { return h.node.commands.Clocks.Date(t) }

func (h hostingNetwork) LocalTime(broker api.BrokerID, date expiry.Date) (time.Time, <-chan struct{}) {
	return h.node.commands.Clocks.LocalTime(broker, date)
}

func (h hostingNetwork) Unreachable(ctx context.Context) (brokers []string, isWhole bool) {
	if !h.IsLinked() {
		return nil, true
	}
	var states []api.LinkState
	if h.Inspect(ctx, func(broker *overlay.Broker) { states = broker.LinkStates() }) != nil {
		return nil, false
	}
	known := h.NeighbourIDs()
	for _, state := range states {
		known = append(known, string(state.Broker))
	}
	reachable := append(h.Reachable(ctx), h.ID)
	brokers = slices.DeleteFunc(known, func(id string) bool { return slices.Contains(reachable, api.BrokerID(id)) })
	sorting.Sort(brokers)
	return slices.Compact(brokers), len(brokers) == 0
}

func (h hostingNetwork) Ask(ctx context.Context, to api.BrokerID, robot string, q any, isBarrier bool) (json.RawMessage, error) {
	return h.Network.Ask(ctx, to, robot, &publishingQuestion{Publishing: q, isBarrier: isBarrier})
}

func (h hostingNetwork) Registry(ctx context.Context) api.BrokerID {
	var holder api.BrokerID
	if h.Inspect(ctx, func(broker *overlay.Broker) { holder = broker.Registry() }) != nil {
		return ""
	}
	return holder
}

func (h hostingNetwork) Claim(ctx context.Context, robot string) hostapi.Claim {
	var c hostapi.Claim
	if h.Inspect(ctx, func(broker *overlay.Broker) { c.Broker, c.Turn, c.World, c.IsPublished = broker.PublishedClaim(robot) }) != nil {
		return hostapi.Claim{}
	}
	return c
}

// turnOf returns the turn of a published robot, or else 0.
func (n *Node) turnOf(robot string) api.Turn {
	if turn := n.hosting.TurnOf(robot); turn != 0 && n.robots.IsPublished(robot) {
		return turn
	}
	return 0
}

type publishingQuestion struct {
	peers.Scope
	Publishing any `json:"publishing"`
	isBarrier  bool
}

func (q *publishingQuestion) IsBarrier() bool { return q.isBarrier }

func handlePublishing(network *peers.Network, hosts hostapi.Service) {
	peers.HandleEncoded(network, "publishing", func(ctx context.Context, body []byte) ([]byte, error) {
		result, err := hosts.Answer(ctx, func(q any) error { return peers.Decode(body, &publishingQuestion{Publishing: q}) })
		if err != nil {
			return nil, err
		}
		return json.Marshal(result)
	})
}
