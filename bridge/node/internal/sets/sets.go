// Package sets compiles the overlay's sets of subscriptions and installs them in the matcher, also
// in that of a standby. See "Changing a set" in bridge/node/DESIGN.md.
package sets

import (
	"context"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/node/internal/queue"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/bridge/robots/shadow"
	"callboard/bridge/subscriptions"
	"callboard/subscribe"
)

// Config is what Sets needs.
type Config struct {
	Network  *peers.Network
	Matcher  *subscribe.Matcher
	Recorder *shadow.Recorder // nil: the broker is of no pair

	Date func(time.Time) expiry.Date // of poses for other brokers

	Later      func(func())                 // runs it in the broker's goroutine; never waits
	Step       func(api.Instant, api.Input) // only within Later
	AddBeside  func(shadow.Item)            // for the standby, with the next batch; only within Later
	SendBeside func(shadow.Item)            // for the standby, as a batch of its own
}

// Sets keeps the matcher in sync with the overlay's keys. Its queues are safe for concurrent use;
// the rest belongs to the broker's goroutine.
type Sets struct {
	Config
	jobs     *queue.Queue[*job]     // conditions to compile
	installs *queue.Queue[*install] // changes of the matcher to carry out

	tested    map[api.Handle]tested   // of the keys that are installed, or will be
	waiting   map[api.Handle]*waiting // changes whose conditions are being compiled
	restoring int                     // changes of an earlier incarnation that are not visible yet
	followed  followed                // of a standby
}

// New returns Sets without keys.
func New(c Config) *Sets {
	return &Sets{
		Config:   c,
		jobs:     queue.New[*job](1, 1), // only Must adds to these
		installs: queue.New[*install](1, 1),
		tested:   map[api.Handle]tested{},
		waiting:  map[api.Handle]*waiting{},
		followed: followed{keys: subscriptions.Sets{}, hashes: map[api.Handle]map[string]api.Hash{}},
	}
}

// Start begins to compile and install, until ctx ends.
func (ss *Sets) Start(ctx context.Context, local *robots.Robots) {
	i := &installer{shared: ss, robots: local, sets: ss.followed.keys}
	ss.Network.Running.Go(func() { ss.compileAll(ctx) })
	ss.Network.Running.Go(func() { i.run(ctx) })
}

// Close refuses further changes.
func (ss *Sets) Close() {
	queue.Close(ss.jobs)
	queue.Close(ss.installs)
}

// Backlog returns the length of the longer queue.
func (ss *Sets) Backlog() int { return max(queue.Length(ss.jobs), queue.Length(ss.installs)) }

// AwaitRoom waits while many changes are queued.
func (ss *Sets) AwaitRoom() {
	for _, full := range []<-chan struct{}{queue.Full(ss.jobs), queue.Full(ss.installs)} {
		if full != nil {
			<-full
		}
	}
}

// Mark closes done once the changes so far are visible.
func (ss *Sets) Mark(done chan struct{}) {
	queue.Must(ss.jobs, &job{install: &install{marker: done}})
}

// WhenVisible calls f in the installer's goroutine once the changes so far are visible.
func (ss *Sets) WhenVisible(f func()) {
	queue.Must(ss.jobs, &job{install: &install{marker: make(chan struct{}), then: f}})
}

// Keys counts the keys that are installed, or will be.
func (ss *Sets) Keys() int { return len(ss.tested) }

// Compiling counts those that wait for the compiler.
func (ss *Sets) Compiling() int { return len(ss.waiting) }

// IsRestored reports whether all changes of an earlier incarnation are visible.
func (ss *Sets) IsRestored() bool { return ss.restoring == 0 }

// SetOf returns the set of a key that a version of the matcher has tested, unless the key has ended.
func (ss *Sets) SetOf(h api.Handle, version uint64) (set uint64, known bool) {
	t, known := ss.tested[h]
	return t.by(version), known
}

// EndUnrestored ends the followed sets that the former active broker did not end in time.
func (ss *Sets) EndUnrestored() {
	for h := range ss.followed.keys {
		if _, known := ss.tested[h]; !known {
			ss.Uninstall(h)
		}
	}
}
