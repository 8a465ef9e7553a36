// Package simulations gives the Player servers of different simulations different worlds. See DESIGN.md.
package simulations

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/internal/clock"
	"callboard/internal/sorting"
	"callboard/internal/wake"
)

// firstRetry is the time before a survey that has left a doubt is first repeated.
const firstRetry = time.Second

// Server is a Player server without a configured world.
type Server struct {
	Address string                                                      // host:port
	Dial    func(ctx context.Context, address string) (net.Conn, error) // default: TCP
}

func (s Server) dial(ctx context.Context) (net.Conn, error) {
	if s.Dial != nil {
		return s.Dial(ctx, s.Address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", s.Address)
}

// Config configures an Atlas.
type Config struct {
	// Servers returns the present servers, in the order of the configuration.
	Servers func() []Server
	// IsShared reports whether other brokers may read ports of the same simulations. Default: none does.
	IsShared func() bool
	// IsPooled says that the broker may read any simulation for a pool, whose robots stay in their world.
	IsPooled bool
	// IsPaired says that it has a standby, which hears no other broker and so cannot follow them.
	IsPaired bool
	// Changed is called after a survey has changed a World. Default: nobody is notified.
	Changed func()
	Logger  *slog.Logger
}

// Atlas knows the world of each simulated server. It is safe for concurrent use.
type Atlas struct {
	config Config
	wanted chan struct{} // holds one: a survey is due
	ended  chan struct{}
	warned map[string]bool // of Run

	network Network
	clock   clock.Clock

	mu           sync.Mutex
	places       places          // immutable
	wasConnected map[string]bool // by address, as are the next two
	wasTried     map[string]bool // by a survey
	isOther      map[string]bool // it is no simulator
	nextSurvey   chan struct{}   // closed when the survey that begins next has ended

	witnesses map[string]*witness  // by address: the simulated servers that were surveyed since they last disconnected
	isGateway map[string]bool      // by address, as last surveyed
	heard     map[string]Statement // by broker: the latest that it has sent or replied
	pushed    map[string]Statement // by broker: the latest that it has sent since the last exchange began
}

// New returns an atlas in which all servers are in the world "".
func New(c Config) *Atlas {
	return &Atlas{
		config:       c,
		clock:        clock.New(),
		wanted:       make(chan struct{}, 1),
		ended:        make(chan struct{}),
		warned:       map[string]bool{},
		wasConnected: map[string]bool{},
		wasTried:     map[string]bool{},
		isOther:      map[string]bool{},
		nextSurvey:   make(chan struct{}),
		witnesses:    map[string]*witness{},
		isGateway:    map[string]bool{},
		pushed:       map[string]Statement{},
		heard:        map[string]Statement{},
	}
}

// World returns a server's world. It is "" for the first simulation, and for a server that is not simulated.
func (a *Atlas) World(address string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.places[address].world
}

// Locate takes a new connection to a server that may be a simulator. The first time, it waits until World
// is known. It fails if the server may belong to any of several worlds.
func (a *Atlas) Locate(address string) error {
	servers := a.config.Servers()
	if !slices.ContainsFunc(servers, func(s Server) bool { return s.Address == address }) {
		return nil
	}
	isAlone := len(servers) == 1 && !a.isShared()
	a.mu.Lock()
	a.wasConnected[address] = true
	delete(a.wasTried, address)
	if isAlone && !a.isKnown(address) { // it keeps its world if a reload adds others
		a.places = a.places.after([]group{{{address: address}}})
	}
	isKnown := a.isKnown(address)
	surveyed := a.nextSurvey
	a.mu.Unlock()
	if isAlone {
		return nil
	}
	a.Review()
	if isKnown {
		return nil
	}
	select {
	case <-surveyed:
	case <-a.ended:
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.isKnown(address) && a.places.isSplit() {
		return errors.New("cannot find out which simulation the server belongs to; set its world")
	}
	return nil
}

func (a *Atlas) isShared() bool { return a.config.IsShared != nil && a.config.IsShared() }

// isKnown requires the lock.
func (a *Atlas) isKnown(address string) bool {
	_, isPlaced := a.places[address]
	return isPlaced || a.isOther[address]
}

// Review starts a survey. Call it when Config.IsShared has changed.
func (a *Atlas) Review() { wake.Signal(a.wanted) }

// Run makes the surveys until ctx ends.
func (a *Atlas) Run(ctx context.Context) {
	defer close(a.ended)
	var retry <-chan time.Time
	for pause := firstRetry; ; {
		select {
		case <-a.wanted:
			pause = firstRetry
		case <-retry:
			pause *= 2
		case <-ctx.Done():
			return
		}
		retry = nil
		if isSettled := a.update(ctx); !isSettled {
			retry = time.After(pause)
		}
	}
}

// update makes a survey, and reports whether it has left no doubt.
func (a *Atlas) update(ctx context.Context) (isSettled bool) {
	servers := a.config.Servers()
	a.mu.Lock()
	surveyed := a.nextSurvey
	a.nextSurvey = make(chan struct{})
	wasConnected := maps.Clone(a.wasConnected)
	servers = a.chooseServers(servers)
	before := a.places
	a.mu.Unlock()
	defer close(surveyed)

	groups, others := survey(ctx, servers, wasConnected)
	a.noteWitnesses(groups)
	var next places
	if a.isShared() {
		next, isSettled = a.placeInNetwork(ctx, before, groups)
	} else {
		next, isSettled = a.placeAlone(before, groups)
	}
	for _, address := range others {
		delete(next, address)
	}
	areAllKnown := a.publish(next, others, servers)
	a.reportChanges(before, next)
	return isSettled && areAllKnown
}

func (a *Atlas) noteWitnesses(groups []group) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, w := range slices.Concat(groups...) {
		a.witnesses[w.address] = w
		a.isGateway[w.address] = w.isGateway
	}
}

// placeAlone returns the places that follow from a survey, and reports whether it has left no doubt.
func (a *Atlas) placeAlone(before places, groups []group) (next places, isSettled bool) {
	next = before.after(groups)
	isSettled = true
	for _, g := range groups {
		if g.isDoubtful() && len(next.worldsOf(g)) < g.simulationDevices() {
			a.warn(g, "these Player servers may belong to different simulations, but stay in one world while their clocks agree")
			isSettled = false
		}
	}
	return next, isSettled
}

// chooseServers returns those that may be simulators. One that has never been connected is tried only
// once, so that the order of the configuration counts at the start. It requires the lock.
func (a *Atlas) chooseServers(all []Server) (chosen []Server) {
	if len(a.wasConnected) == 0 {
		return nil
	}
	for _, s := range all {
		_, isPlaced := a.places[s.Address]
		mayBeSimulator := isPlaced || !a.wasTried[s.Address] || a.wasConnected[s.Address] && !a.isOther[s.Address]
		if mayBeSimulator {
			chosen = append(chosen, s)
		}
		a.wasTried[s.Address] = true
	}
	return chosen
}

// publish stores the result of a survey, and reports whether all of its servers that were connected are known.
func (a *Atlas) publish(next places, others []string, servers []Server) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.places = next
	for address := range next {
		delete(a.isOther, address)
	}
	for _, address := range others {
		a.isOther[address] = true
	}
	return !slices.ContainsFunc(servers, func(s Server) bool { return a.wasConnected[s.Address] && !a.isKnown(s.Address) })
}

func (a *Atlas) reportChanges(before, next places) {
	hasChanged := false
	for address := range before {
		hasChanged = hasChanged || before[address].world != next[address].world
	}
	for _, address := range sorting.Keys(next) {
		if world := next[address].world; world != "" && world != before[address].world {
			a.config.Logger.Info("the Player server belongs to another simulation, so its robots get a world of their own", "player", address, "world", world)
			hasChanged = true
		}
	}
	if hasChanged && a.config.Changed != nil {
		a.config.Changed()
	}
}

// warn logs a message once for a group.
func (a *Atlas) warn(g group, message string, attributes ...any) {
	players := strings.Join(g.addresses(), " ")
	if !a.warned[message+players] {
		a.warned[message+players] = true
		a.config.Logger.With(attributes...).Warn(message, "players", players, "hint", "set world in each [[player]] table, or use --player-cfg NAME=FILE@PORT")
	}
}
