// Package hosting takes published readings to the broker that hosts their robot, and follows their
// publishers. See DESIGN.md.
package hosting

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/internal/clock"
	"callboard/subscribe"
)

// Broker is the local broker. Its methods are safe for concurrent use.
type Broker interface {
	// Commit queues a change. It never blocks, and changes take effect in order.
	Commit(Change)
	// AwaitStored waits until all that was committed is stored.
	AwaitStored(context.Context) error
	// AwaitRoom waits while subscribers are behind.
	AwaitRoom(context.Context)
	// AwaitInstalled waits until the matcher has the subscriptions that have arrived.
	AwaitInstalled(context.Context)
	// FindSessions calls found for each of the sessions that it has. client is nil while one is detached.
	FindSessions(ctx context.Context, sessions []string, found func(session string, client Client)) error
}

// Network is the other brokers. Its methods are safe for concurrent use.
type Network interface {
	// IsLinked reports whether the broker has neighbours.
	IsLinked() bool
	Reachable(context.Context) []api.BrokerID
	// Unreachable returns the known brokers that are unreachable. isWhole says that there surely is none.
	Unreachable(context.Context) (brokers []string, isWhole bool)
	// Ask puts a question to a broker, by default the one that the registry names for a robot.
	Ask(ctx context.Context, to api.BrokerID, robot string, q *Question) (json.RawMessage, error)
	// Registry returns the broker that holds the only registry, or "".
	Registry(context.Context) api.BrokerID
	// Claim returns who is known to have a robot's name.
	Claim(ctx context.Context, robot string) Claim
	// Contest returns nil unless another broker also has the name of a local robot.
	Contest(robot string) *api.RobotRefused
	// LearnWorlds lets the local robots know the worlds of the others.
	LearnWorlds(context.Context)
	// Date returns a local time as other brokers can compare it.
	Date(time.Time) expiry.Date
	// LocalTime returns a local time no later than another broker's date, and keeps the sample of
	// that clock fresh. If pending is not nil, a closer result may be known once it is closed.
	LocalTime(api.BrokerID, expiry.Date) (at time.Time, pending <-chan struct{})
}

// Client is a publisher's connection.
type Client interface{ Send(message any) }

// prober is a Client that can be pinged.
type prober interface {
	Probe()
	Lag() (lag time.Duration, hasAnswered bool)
}

// Change is stored as a whole, or not at all. Any field may be zero.
type Change struct {
	Robot     string
	Matched   []*subscribe.Matched
	Piece     *shadow.Piece
	IsRemoved bool // Robot has left this broker
	Announces bool // changes of robots go out at once

	Writes []api.Record
}

// put stores a value, or with "" deletes its key.
func (c *Change) put(space api.Space, key, value string) {
	c.Writes = append(c.Writes, &api.PutRecord{Space: space, Key: key, Value: value})
}

// Claim is a broker's claim to a robot's name. Broker is "" if none is known.
type Claim struct {
	Broker      api.BrokerID
	Turn        api.Turn
	World       string
	IsPublished bool
}

// Config configures a Service.
type Config struct {
	Broker      Broker
	Network     Network
	ID          api.BrokerID
	Heartbeat   time.Duration
	SessionTime time.Duration // for which a detached session is kept
	Memory      int64         // limits.memory; 0: no limit
	Clock       clock.Clock
	Logger      *slog.Logger
}

// Service is a broker's state of publishing. Call Restore, Resume and Run, in that order.
type Service struct {
	config  Config
	broker  Broker
	network Network
	robots  *robots.Robots // valid from Resume on

	stored  api.Spaces      // restored values, until Resume
	ready   chan struct{}   // closed once readings can be accepted
	ended   chan struct{}   // closed when Run returns
	ctx     context.Context // of the workers; valid once ready
	workers sync.WaitGroup
	check   chan struct{} // holds one: a publisher has disconnected, or a device is newly watched
	turns   sync.Map      // robot → api.Turn

	mu      sync.Mutex // taken last
	ledger  published.Ledger
	memory  int64              // bytes of all hosts
	hosts   map[string]*host   // by robot
	watched map[string]bool    // the robots that have a watched device
	senders map[string]*sender // by session

	testimonies  map[Client]*testimony
	replicas     map[string]*replica // by robot
	replicaBytes int
	handovers    map[string]*handover // by stored key
}

// New returns a Service that accepts no readings until Run.
func New(c Config) *Service {
	return &Service{
		config: c, broker: c.Broker, network: c.Network,
		ready: make(chan struct{}), ended: make(chan struct{}), check: make(chan struct{}, 1),
		stored: api.Spaces{}, hosts: map[string]*host{}, watched: map[string]bool{}, senders: map[string]*sender{},
		testimonies: map[Client]*testimony{}, replicas: map[string]*replica{}, handovers: map[string]*handover{},
	}
}

// AwaitReady waits until readings can be accepted.
func (s *Service) AwaitReady(ctx context.Context) error {
	select {
	case <-s.ready:
		return nil
	case <-s.ended:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

// TurnOf returns the turn with which to advertise a published robot.
func (s *Service) TurnOf(robot string) api.Turn {
	stored, _ := s.turns.Load(robot)
	turn, _ := stored.(api.Turn)
	return turn
}

// reads reports whether a robot is here, and has its name.
func (s *Service) reads(robot string) bool {
	contest := s.network.Contest(robot)
	return s.robots.Reads(robot) && (contest == nil || !contest.Refused)
}
