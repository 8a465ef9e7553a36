// Package warnings adds warnings to the answers to subscriptions, also those that arise later.
package warnings

import (
	"maps"
	"time"

	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/subscriptions"
	"callboard/internal/concurrent"
	"callboard/internal/wake"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
)

// pruneEach is the number of a connection's subscriptions between two checks for ended ones.
const pruneEach = 1000

// Config is what a Warner needs.
type Config struct {
	Network *peers.Network
	Robots  *robots.Robots
	Later   func(func()) // runs it in the broker's goroutine; never waits

	// These are called in that goroutine.
	Clients      func() []*Client
	IsOpen       func(api.Conn) bool
	Subscription func(c api.Conn, id string) (*api.Subscription, bool)
}

// Warner warns the clients of one broker.
type Warner struct {
	Config
	odometryAt concurrent.Pointer[time.Time] // see LearnPlacements
	recheck    chan struct{}                 // holds one: see Run
}

// New returns a Warner.
func New(c Config) *Warner { return &Warner{Config: c, recheck: make(chan struct{}, 1)} }

// Client holds a connection's subscriptions that may have warnings, by id. It
// belongs to the broker's goroutine. Warnings are not stored or replicated,
// because a client lists its subscriptions again in every hello.
type Client struct {
	Conn     api.Conn
	Out      interface{ Send(message any) }
	warnings map[string]*warned
}

type warned struct {
	program *subscribe.Subscription
	answer  *protocol.Subscribed // that was sent, while the warning about odometry may still follow
}

// Remove drops a subscription that has ended.
func (c *Client) Remove(id string) { delete(c.warnings, id) }

// Put notes a subscription that the state machine has accepted.
func (wr *Warner) Put(c *Client, id string, program *subscribe.Subscription) {
	if len(program.Warnings()) == 0 && len(program.CustomFields()) == 0 && !program.UsesWorldFrame() && !program.UsesProximity() {
		delete(c.warnings, id)
		return
	}
	if c.warnings == nil {
		c.warnings = map[string]*warned{}
	}
	c.warnings[id] = &warned{program: program}
	if len(c.warnings)%pruneEach == 0 { // drop subscriptions that the broker has ended
		maps.DeleteFunc(c.warnings, func(id string, _ *warned) bool {
			_, ok := wr.Subscription(c.Conn, id)
			return !ok
		})
	}
}

// Add appends a subscription's warnings to its subscribed message, and returns
// other messages unchanged.
func (wr *Warner) Add(to *Client, message any) any {
	recheck := false
	switch m := message.(type) {
	case *protocol.Subscribed:
		w := to.warnings[m.ID]
		if w == nil {
			break
		}
		odometry := wr.Robots.OdometryWarning(w.program)
		subscriptions.AddWarnings(m, w.program, odometry, wr.Robots.UnknownFields(w.program.CustomFields()))
		if w.answer = nil; odometry == "" && (w.program.UsesWorldFrame() || w.program.UsesProximity()) {
			w.answer, recheck = m, true
		}
	case *protocol.Robot:
		recheck = len(to.warnings) > 0 && m.State == protocol.RobotUp
	}
	if recheck {
		wake.Signal(wr.recheck)
	}
	return message
}
