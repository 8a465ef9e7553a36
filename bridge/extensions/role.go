// Package extensions declares how the standby and NATS plug into a broker. The folders below it
// hold the extensions themselves, none of which the main job needs. Only package bridge, the
// commands and other extensions import them. The packages that call ROS, clips or publishing
// declare an interface for that, and get its implementation from their caller.
package extensions

import (
	"context"
	"log/slog"
	"net"
	"time"

	"callboard/bridge/clientapi/gate"
	"callboard/bridge/config"
	"callboard/bridge/link"
	"callboard/bridge/node"
	"callboard/bridge/push"
	"callboard/bridge/robots"
	"callboard/bridge/robots/shadow"
	"callboard/bridge/store"
	"callboard/internal/clock"
	"callboard/internal/metric"
	"callboard/subscribe/protocol"
)

// Role decides when a process is the broker. A process without one always is.
type Role interface {
	// Gate returns what clients connect to, whether or not the process is the broker.
	Gate() *gate.Gate
	// AddRoutes adds the role's routes to the server of the clients.
	AddRoutes(server *push.Config)
	// Ready returns the role's reason for which an active broker is not ready, or nil.
	Ready() error
	// Run runs serveClients, and starts and stops brokers, until ctx ends.
	Run(ctx context.Context, serveClients func(context.Context) error) error
	Close() error
}

// Linked is a Role with a link of its own.
type Linked interface {
	// DropUntrusted closes the link if t does not accept the certificate at its other end.
	DropUntrusted(t *link.TLS)
}

// Environment holds the parts of a process that outlast its brokers.
type Environment struct {
	Process Process
	Config  *config.Config // as at startup
	Store   *store.Store
	Clock   clock.Clock
	Metrics *metric.Set
	Logger  *slog.Logger

	Address   string         // on which the process listens for clients
	URL       string         // at which clients find it
	Transport link.Transport // of its links
	Listen    func(address string) (net.Listener, error)
	Dial      func(ctx context.Context, address string) (net.Conn, error) // nil: TCP
}

// Process is what a role asks of its process.
type Process interface {
	// NewBroker returns an empty broker, which the next reloads apply to.
	NewBroker(Hooks) (Broker, error)
	// SetActive names the broker that answers requests and may command robots. nil means none.
	SetActive(Broker)
	// Active returns that broker, or nil.
	Active() Broker

	// LimitsDigest returns config.Config.LimitsDigest as of the last reload.
	LimitsDigest() string
	// Neighbour returns a configured neighbour as of the last reload.
	Neighbour(id string) (link.Neighbour, bool)
	// ListenForLinks opens broker.links.
	ListenForLinks() (net.Listener, error)
	// ProbeSegments joins the configured multicast segments, and leaves them again.
	ProbeSegments() error
}

// Broker is one incarnation of a broker. A role restores its node, builds it, runs it once and closes it.
type Broker interface {
	Node() *node.Node
	// Robots is nil before BuildRobots or Build.
	Robots() *robots.Robots
	// BuildRobots creates the robots' sessions and the gateway before Build. The role must then run both.
	BuildRobots() error
	// RunGateway serves Player programs until ctx ends. It returns at once if there is no gateway.
	RunGateway(ctx context.Context) error
	// Build creates the remaining parts. Other brokers connect to links, or to broker.links if that is nil.
	Build(tenure Tenure, links net.Listener) error
	// Run serves until ctx ends.
	Run(ctx context.Context, parts Parts) error
	Close() error
}

// Hooks are what a role changes in a broker. Only a side of a pair sets more than IsStranded.
type Hooks struct {
	// IsStranded is robots.Config.Stranded.
	IsStranded func() bool
	// Recorder passes what the broker tests to a standby. With one, the robots start as a standby's.
	Recorder *shadow.Recorder
	// Sides returns the addresses of both sides.
	Sides func() []protocol.SideURL
	// IsGatewayShut reports whether Player programs must look for the other side.
	IsGatewayShut func() bool
	// StoreHolds replaces the node's method of that name.
	StoreHolds func(ctx context.Context, b Broker, add, remove []robots.StoredHold) error
	// HoldCaveat returns why a stored hold may not survive a takeover now, or "".
	HoldCaveat func() string
}

// Parts are what a role runs as part of a broker. The broker stops when one of them returns.
type Parts struct {
	// Clients lets clients in until its context ends.
	Clients func(context.Context) error
	// Robots ends the sessions and the gateway of BuildRobots when its context ends. nil: the broker runs both.
	Robots func(context.Context) error
	// LinksDelay is the time after which the links start.
	LinksDelay time.Duration
}

// Tenure is a right to command robots that another process can take over: being a
// pair's active side, holding a store's lease, or holding a pool's claim.
type Tenure interface {
	// Confirm waits until the right is known to hold. It fails if the right has ended.
	Confirm(ctx context.Context) error
	// Deposed reports whether a successor is known to have the right.
	Deposed() bool
}
