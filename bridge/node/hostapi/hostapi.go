// Package hostapi declares the calls between a node and the extension that hosts its published robots.
package hostapi

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/published"
	"callboard/bridge/robots/shadow"
	"callboard/internal/clock"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// CrowdTime is how long publishers wait for crowded inboxes, or for ticks.
const CrowdTime = 2 * time.Second

// Service is a broker's state of publishing. hosting.Service implements and documents it.
type Service interface {
	Restore([]api.Record)
	RestoreTurns()
	Resume(*robots.Robots) (added []string)
	Run(ctx context.Context, start <-chan struct{})
	AwaitReady(context.Context) error

	Greet(client Client, token string, allows func(robot string) bool, hello *protocol.Hello, findSession func(context.Context) string)
	Leave(Client)
	NewFeed(session string, client Client) Feed
	Answer(ctx context.Context, decode func(question any) error) (any, error)

	LearnFields(ctx context.Context, local *robots.Robots, programs ...*subscribe.Subscription)
	Forget(robot string) (dropped protocol.Forgotten, isUp bool)
	Obstacle(ctx context.Context, robot string) string
	TurnOf(robot string) api.Turn
	Memory() int64
}

// Feed is the queue of a connection's published readings. hosting.Feed implements and documents it.
type Feed interface {
	Publish(ctx context.Context, token string, m *protocol.Publish, reading *published.Reading)
	NoteInvalid(context.Context, *protocol.Publish)
	Close()
}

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
	// A barrier does not overtake advertisements and subscriptions.
	Ask(ctx context.Context, to api.BrokerID, robot string, q any, isBarrier bool) (json.RawMessage, error)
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

// Change is stored as a whole, or not at all. Any field may be zero.
type Change struct {
	Robot     string
	Matched   []*subscribe.Matched
	Piece     *shadow.Piece
	IsRemoved bool // Robot has left this broker
	Announces bool // changes of robots go out at once

	Writes []api.Record
}

// Put stores a value, or with "" deletes its key.
func (c *Change) Put(space api.Space, key, value string) {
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
