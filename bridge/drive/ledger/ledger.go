// Package ledger tracks which robot each owed stop and each stored hold belongs to, while
// servers come and go, and robots are renamed or regrouped.
package ledger

import (
	"context"
	"log/slog"
	"sync"

	"callboard/bridge/drive/holds"
	"callboard/bridge/robots/layout"
	"callboard/player/joined"
)

// StopStore durably records the stops that are owed. It must be safe for concurrent use.
type StopStore interface {
	// Record sets or clears stops on behalf of a robot. A motion that must end with a
	// stop starts only after they are set. Calls for one robot never overlap.
	Record(ctx context.Context, robot string, stops []Stop, set bool) error
	// Owed returns the stops that are set, by any broker. A standby calls it once it is active.
	Owed() []Stop
}

// HoldStore durably records holds. It must be safe for concurrent use.
type HoldStore interface {
	// Record adds and removes holds, all or none, for a robot's Player server. Calls for one
	// server never overlap.
	Record(ctx context.Context, robot string, add, remove []StoredHold) error
	// Holds returns the holds that are stored, by any broker. A standby calls it once it is active.
	Holds() []StoredHold
	// Caveat says why a robot's stored hold may not survive a takeover now, or is "".
	Caveat(robot string) string
}

// Config is what a Ledger needs. Without a store, its records end with the process.
type Config struct {
	Stops  StopStore
	Holds  HoldStore
	Logger *slog.Logger
}

// Server describes a Player server with robots. It never changes: a server that is configured
// anew gets another, so the pointer identifies it.
type Server struct {
	Address string // host:port
	Fleet   bool   // another broker may read it next
	Layout  layout.Layout
	// Borrowed are the devices that its robots have on other ports.
	Borrowed []joined.Borrowed
}

// Robot identifies a robot by its place in a server's layout.
type Robot struct {
	Server *Server
	Index  int
}

func (r Robot) name() string { return r.Server.Layout.Robots[r.Index].Name }

func (s *Server) robots() []Robot {
	all := make([]Robot, len(s.Layout.Robots))
	for i := range all {
		all[i] = Robot{s, i}
	}
	return all
}

// Legacy is what a robot's pilot leaves when it has ended.
type Legacy struct {
	Robot    Robot
	OwesStop bool
	Holds    holds.List
}

// Ledger is safe for concurrent use.
type Ledger struct {
	config Config

	mu      sync.Mutex
	servers []*Server
	active  bool // the stores have been read, which a standby must not do
	stops   stopBook
	holds   holdBook
}

// New returns a Ledger without servers.
func New(c Config) *Ledger {
	return &Ledger{
		config: c,
		stops:  stopBook{due: map[Robot][]Stop{}, debtors: map[Stop]int{}, missing: map[Robot][]joined.Borrowed{}, warned: map[Stop]bool{}},
		holds:  holdBook{servers: map[string]*serverHolds{}, warned: map[Place]bool{}},
	}
}

// Activate assigns the stored stops and holds, and warns of those without a robot.
func (l *Ledger) Activate() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.activate()
}

func (l *Ledger) activate() {
	l.active = true
	l.assignStops(nil)
	l.assignHolds(nil)
}

// SetServers replaces the servers. ended has every robot of those that are gone, whose stops and
// holds pass to the new ones. Stops are passed on only while pilots are running.
func (l *Ledger) SetServers(servers []*Server, ended []Legacy, running bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.servers = servers
	left := l.stops.retire(ended)
	if !l.active {
		return
	}
	if running {
		l.assignStops(left)
	}
	l.assignHolds(ended)
}

// Inherit returns what earlier brokers or servers have left to a robot. Its pilot calls it once,
// when the broker is active and before it sends anything, and then stores the hold again.
func (l *Ledger) Inherit(r Robot) Legacy {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, seen := l.stops.due[r]; !seen {
		l.activate()
	}
	legacy := Legacy{Robot: r, OwesStop: len(l.stops.due[r]) > 0}
	entry := l.holds.find(r)
	entry.piloted = true
	legacy.Holds = entry.holds
	return legacy
}
