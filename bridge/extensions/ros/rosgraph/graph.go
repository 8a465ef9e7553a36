// Package rosgraph shows a broker's robots as programs for ROS see them: topics,
// services, frames and maps, named as stage_ros names them. The dialects of such
// programs (rosbridge, foxglove) say what it has in their words. See DESIGN.md.
package rosgraph

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/extensions/ros/messages"
	"callboard/bridge/robots"
	"callboard/internal/concurrent"
	"callboard/player"
	"callboard/player/floorplan"
	"callboard/subscribe/protocol"
)

// Config is what a Graph needs.
type Config struct {
	// UsesProximity reports whether a condition is tested on ticks; nil: none is.
	UsesProximity func(condition string) bool

	Broker clientapi.Broker // required
	// World returns the floor plan of a world as /api/worlds has it; nil: there is
	// none.
	World func(ctx context.Context, name string, grant clientapi.Grant) ([]byte, bool)
	// Grid returns a world's map in cells, if one is known, instead; nil: none is.
	Grid   func(world string) *floorplan.Grid
	Logger *slog.Logger // default: discard
}

// Graph is what all clients see of the robots. It asks the broker for them while
// anybody is there who wants to know.
type Graph struct {
	config   Config
	log      *slog.Logger
	snapshot concurrent.Pointer[Snapshot]
	shared   shared
	started  messages.Stamp
	clock    simClock

	refreshing sync.Mutex // held while the broker is asked
	refreshed  time.Time  // when it was asked last; zero: never
	numbers    map[string]int
	probed     map[string]bool // robots whose simulation was asked for since they came up
	starts     map[string]*player.Pose
	plans      map[string]*Plan
	built      known // what a snapshot was last built of
	same       string

	mu      sync.Mutex
	members map[*Member]struct{}
	truths  map[string]*truth        // by robot
	goals   map[string][]*actionGoal // by robot, oldest first
	simple  map[string]*simpleGoal   // by robot
	closed  bool
	running sync.WaitGroup
	context context.Context // ends with Run
	cancel  context.CancelFunc
	joined  chan struct{} // holds one: somebody came, or a robot that is not known
}

const (
	freshFor    = time.Second     // what the broker said is true for so long
	refreshTime = 3 * time.Second // in which it must say it
	loadFactor  = 20              // it is asked for a twentieth of the time at most,
	maxRest     = 5 * time.Second // but not more seldom than this
)

// everything is the grant for what the graph asks by itself.
var everything = clientapi.Grant{Subscribe: true, Command: true}

// New makes a Graph.
func New(c Config) *Graph {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	g := &Graph{
		config: c, log: c.Logger, numbers: map[string]int{}, probed: map[string]bool{}, starts: map[string]*player.Pose{}, plans: map[string]*Plan{},
		members: map[*Member]struct{}{}, truths: map[string]*truth{}, goals: map[string][]*actionGoal{}, simple: map[string]*simpleGoal{}, joined: make(chan struct{}, 1),
	}
	g.started = Now()
	g.context, g.cancel = context.WithCancel(context.Background())
	g.snapshot.Store(build(known{}))
	return g
}

// Now returns wall time. For a time that a client sees, use Member.Now.
func Now() messages.Stamp { return messages.StampOf(float64(time.Now().UnixMicro()) / 1e6) }

// Logger returns the log of the ROS dialects.
func (g *Graph) Logger() *slog.Logger { return g.log }

// Snapshot returns what there is now.
func (g *Graph) Snapshot() *Snapshot { return g.snapshot.Load() }

// Run keeps the snapshot up to date until ctx ends. It may be called once.
func (g *Graph) Run(ctx context.Context) error {
	defer g.close()
	timer := time.NewTimer(freshFor)
	defer timer.Stop()
	news := g.config.Broker.RobotNews()
	for {
		rest := freshFor // what has woken it may be in the next list only
		select {
		case <-ctx.Done():
			return nil
		case <-g.joined:
		case <-news:
			news = g.config.Broker.RobotNews() // nil once the broker has neighbours
		case <-timer.C:
			if news != nil {
				rest = maxRest
			}
		}
		if !g.watched() {
			continue // until somebody joins
		}
		began := time.Now()
		g.refresh(ctx)
		timer.Reset(min(max(rest, loadFactor*time.Since(began)), maxRest))
	}
}

// close stops what was begun.
func (g *Graph) close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.cancel()
	g.running.Wait()
}

func (g *Graph) watched() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.members) > 0
}

// fresh asks the broker unless it was asked just now.
func (g *Graph) fresh(ctx context.Context) {
	g.refreshing.Lock()
	old := g.refreshed.IsZero() || time.Since(g.refreshed) > freshFor
	g.refreshing.Unlock()
	if old {
		g.refresh(ctx)
	}
}

// refresh asks the broker for its robots and tells the members what has changed.
func (g *Graph) refresh(ctx context.Context) {
	g.refreshing.Lock()
	defer g.refreshing.Unlock()
	if time.Since(g.refreshed) < freshFor/4 { // somebody else did meanwhile, or robots come one after the other
		return
	}
	ctx, cancel := context.WithTimeout(ctx, refreshTime)
	defer cancel()
	list, err := g.list(ctx)
	if err != nil {
		if ctx.Err() == nil || !errors.Is(err, ctx.Err()) {
			g.log.Warn("the robots cannot be listed for ROS programs", slog.Any("error", err))
		}
		return
	}
	g.number(list)
	g.findSimulations(ctx, list)
	g.findPlans(ctx, list)
	g.refreshed = time.Now()
	if g.same != "" && maps.Equal(g.numbers, g.built.numbers) && maps.Equal(g.starts, g.built.starts) && maps.Equal(g.plans, g.built.plans) && reflect.DeepEqual(list, g.built.robots) {
		return
	}
	g.built = known{robots: list, numbers: maps.Clone(g.numbers), starts: maps.Clone(g.starts), plans: maps.Clone(g.plans)}
	next := build(known{robots: list, numbers: g.numbers, starts: g.starts, plans: g.plans, before: g.snapshot.Load()})
	if same := next.same(); same != g.same {
		g.same = same
		g.snapshot.Store(next)
		g.tell(&Changed{})
	}
}

// ownRobots returns a list's robots if none of them is another broker's text.
func ownRobots(answer any) (list []robots.Robot, ok bool) {
	all, ok := answer.([]any)
	for _, one := range all {
		own, is := one.(interface{ Listed() robots.Robot })
		if !is {
			return nil, false
		}
		list = append(list, own.Listed())
	}
	return list, ok
}

// UsesProximity reports whether a condition is tested on ticks instead of readings.
func (g *Graph) UsesProximity(condition string) bool {
	return condition != "" && g.config.UsesProximity != nil && g.config.UsesProximity(condition)
}

// list asks the broker for all robots.
func (g *Graph) list(ctx context.Context) ([]robots.Robot, error) {
	answer, err := g.config.Broker.List(ctx, "robots", everything)
	if err != nil {
		return nil, err
	}
	answer, _ = clientapi.SplitList(answer)
	list, plain := ownRobots(answer)
	if !plain {
		if err := json.Unmarshal(protocol.AppendJSON(nil, answer), &list); err != nil {
			return nil, err
		}
	}
	for i := range list {
		r := &list[i] // without what changes all the time
		*r = robots.Robot{Robot: r.Robot, World: r.World, State: r.State, Devices: r.Devices, PoseSource: r.PoseSource, Base: r.Base, Opening: r.Opening, Published: r.Published}
	}
	return slices.DeleteFunc(list, func(r robots.Robot) bool { return r.Robot == "" }), nil
}

// natural compares names so that r2 comes before r10.
func natural(a, b string) int {
	trim := func(s string) (string, string) {
		digits := strings.TrimLeft(s[len(strings.TrimRight(s, "0123456789")):], "0")
		return strings.TrimRight(s, "0123456789"), digits
	}
	x, n := trim(a)
	y, m := trim(b)
	return cmp.Or(strings.Compare(x, y), cmp.Compare(len(n), len(m)), strings.Compare(n, m), strings.Compare(a, b))
}

// findSimulations asks where simulations have the robots that came up: those that
// are in none have no ground truth.
func (g *Graph) findSimulations(ctx context.Context, list []robots.Robot) {
	for _, r := range list {
		if r.State != protocol.RobotUp {
			delete(g.probed, r.Robot)
			continue
		}
		if g.probed[r.Robot] || r.Published || ctx.Err() != nil {
			continue
		}
		g.probed[r.Robot] = true
		if at, err := g.pose(ctx, r.Robot); err == nil && g.starts[r.Robot] == nil {
			g.starts[r.Robot] = &at
		}
	}
}

// findPlans makes maps of the worlds that robots are in.
func (g *Graph) findPlans(ctx context.Context, list []robots.Robot) {
	if g.config.World == nil {
		return
	}
	there := map[string]bool{}
	for _, r := range list {
		if r.World == "" || there[r.World] {
			continue
		}
		there[r.World] = true
		source, ok := g.config.World(ctx, r.World, everything)
		var cells *floorplan.Grid
		if g.config.Grid != nil {
			cells = g.config.Grid(r.World)
		}
		loaded := g.started
		if slices.ContainsFunc(list, func(o robots.Robot) bool { return o.World == r.World && g.starts[o.Robot] != nil }) {
			loaded = messages.Stamp{} // wall time would be far in the simulation's future
		}
		if old := g.plans[r.World]; !ok || old != nil && old.Grid.Loaded == loaded && old.cells == cells && bytes.Equal(old.source, source) {
			continue
		}
		plan, err := newPlan(r.World, source, cells, loaded)
		if err != nil {
			g.log.Warn("cannot convert a floor plan to a map", slog.String("world", r.World), slog.Any("error", err))
			continue
		}
		g.plans[r.World] = plan
	}
	for world := range g.plans {
		if !there[world] {
			delete(g.plans, world)
		}
	}
}

// tell sends a message to all members.
func (g *Graph) tell(m any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for member := range g.members {
		member.Conn.Send(m)
	}
}

// Changed tells a Speaker that there is another snapshot.
type Changed struct{}

// Op names it for metrics.
func (*Changed) Op() string { return "graph" }
