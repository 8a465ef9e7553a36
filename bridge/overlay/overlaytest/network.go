// Package overlaytest runs clusters of overlay brokers as a deterministic
// simulation: links are queues, the clock is a number, and every decision comes
// from one source of choice (a seed, rapid, a fuzzer's bytes, a script).
package overlaytest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// second is the period of all brokers.
const second = api.Instant(api.Second)

// failure is what a schedule found to be wrong.
type failure struct{ text string }

// recoverFailure, when deferred, turns a failed check into an error. Other panics continue.
func recoverFailure(err *error) {
	if p := recover(); p != nil {
		f, ok := p.(failure)
		if !ok {
			panic(p)
		}
		*err = fmt.Errorf("%s", f.text)
	}
}

func failf(format string, args ...any) { panic(failure{fmt.Sprintf(format, args...)}) }

// broker is one broker of a cluster, with its matcher and its store.
type broker struct {
	id       int
	name     api.BrokerID
	b        *overlay.Broker
	records  []api.Record
	stored   []int          // how many records there were after each step that stored any
	sessions map[int]uint64 // of links that are up, by neighbour
	out      []*way         // to its neighbours
	unkept   []batch        // of a store that is late
	installs []*api.Install
	sets     []*testedSet // by handle
	before   api.Stats    // of earlier lives
}

// cluster is a network of brokers with clients.
type cluster struct {
	choice    Choice
	cfg       api.Config
	now       api.Instant
	cause     api.Instant // of the frame that is being delivered; 0: none is
	brokers   []*broker
	links     []link
	cut       map[link]bool
	costs     map[link]api.Cost // of links that were given one
	ways      []*way            // of links, both directions, by from and to
	between   map[[2]int]*way   // the same, by from and to
	carry     []*way            // for busy
	session   uint64            // of links, the last
	clients   []*client
	conns     map[api.Conn]*client
	intruders map[api.Conn]bool // of another token
	conn      api.Conn
	reading   int
	frames    int
	received  api.FrameReceived // the input of each that no broker keeps
	tested    map[int][]tested  // by reading: what matched, since the last step of its broker

	splitReadings map[float64]bool // by time: those that a round had twice, for lanes that were not ready together

	registry   int
	registryUp bool
	sources    []int
	appeared   map[int]bool
	slow       bool // the matcher takes its time
	late       bool // so do stores
	asked      int
	said       []string // what brokers say of robots' names, for scripts

	truth       map[api.Key]*truth
	keyOf       map[int]map[api.Handle]api.Key // of each broker's local registry
	lost        map[api.BrokerID]bool          // stores that were lost
	marks       map[string]int
	log         func(string, ...any)
	stepMembers int // of sets that a frame brings in a step; 0: as in a node

	traced bool // trace is the hash of all that brokers do
	trace  digest

	robots      map[int]*robot                       // of source brokers
	heard       map[int]map[api.BrokerID]api.Instant // by broker: whose robots it was told of since it began, and when last
	departed    []api.Instant                        // of robots, in all: when each was
	last        map[int]int                          // the reading that a source has given last
	changesHold bool                                 // nothing is forgotten that states of changes follow from
	calmRobots  bool                                 // a robot is away only if it is: no broker is out of reach

	sent    func(w *way)                         // is told of each frame that is put onto a link; nil: nobody
	ends    func(i int, l link) api.Cost         // returns what an end of a link takes it to cost; nil: costAt knows
	queues  map[int][]api.QueueConfig            // that brokers declare
	tasksOf func(x *broker, out api.Output) bool // takes what is about tasks; nil: nothing is
	stores  func(x *broker, r api.Record)        // sees what is stored; nil: nobody does

	starts func(x *broker, records []api.Record) // before a broker starts with them; nil: nothing is done
	steps  func(x *broker, in api.Input)         // has a broker take an input in, and looks at what it does; nil: it just does

	forgetful bool                           // nothing is stored: no broker will be started again
	epochs    map[api.Key]api.Epoch          // of the sets in local registries
	corrects  map[*client]bool               // clients to which a gap or a correction was written
	twins     map[int]bool                   // brokers that read a robot of the same name
	refused   map[int]map[string]bool        // by broker: its robots whose name is another's
	claims    map[int]map[string]api.Instant // as brokers have stored them
	carried   map[[2]int]map[bulletin]bool   // bulletins' versions that each way has carried; nil: not counted
	stood     map[int]int                    // for how many periods brokers stand still, with a registry at every broker
	held      map[int][]api.Input            // what waits for brokers that stand still (SIGSTOP)
	behind    map[*api.Subscription]*asked   // that were asked for behind a hello that was made without them
}

// names are those of the first brokers.
var names = [...]api.BrokerID{"b1", "b2", "b3", "b4", "b5", "b6", "b7", "b8", "b9"}

func brokerName(i int) api.BrokerID {
	if i < len(names) {
		return names[i]
	}
	return api.BrokerID(fmt.Sprintf("b%d", i+1))
}

func newCluster(choice Choice, n int, links []link, cfg api.Config, registry int, log func(string, ...any)) *cluster {
	return newClusterOf(choice, n, links, cfg, registry, log, nil)
}

// newClusterOf makes a cluster whose brokers declare queues.
func newClusterOf(choice Choice, n int, links []link, cfg api.Config, registry int, log func(string, ...any), queues map[int][]api.QueueConfig) *cluster {
	c := &cluster{
		choice: choice, cfg: cfg, queues: queues, now: 1000 * second, links: links, cut: map[link]bool{}, costs: map[link]api.Cost{}, between: map[[2]int]*way{}, conns: map[api.Conn]*client{}, intruders: map[api.Conn]bool{},
		registry: registry, registryUp: true, appeared: map[int]bool{}, truth: map[api.Key]*truth{}, keyOf: map[int]map[api.Handle]api.Key{},
		lost: map[api.BrokerID]bool{}, marks: map[string]int{}, log: log,
		splitReadings: map[float64]bool{},
		tested:        map[int][]tested{}, trace: newDigest, stood: map[int]int{}, twins: map[int]bool{}, refused: map[int]map[string]bool{}, claims: map[int]map[string]api.Instant{}, held: map[int][]api.Input{}, epochs: map[api.Key]api.Epoch{}, corrects: map[*client]bool{},
		behind: map[*api.Subscription]*asked{}, robots: map[int]*robot{}, heard: map[int]map[api.BrokerID]api.Instant{}, last: map[int]int{},
	}
	for i := range n {
		c.brokers = append(c.brokers, &broker{id: i, name: brokerName(i), sessions: map[int]uint64{}})
		c.start(i, nil, false)
	}
	for _, l := range links {
		c.addWays(l)
	}
	slices.SortFunc(c.ways, func(v, w *way) int { return cmp.Or(cmp.Compare(v.from, w.from), cmp.Compare(v.to, w.to)) })
	for _, l := range links {
		c.up(l)
	}
	return c
}

// start begins a broker's life.
func (c *cluster) start(i int, records []api.Record, lost bool) {
	x := c.brokers[i]
	cfg := c.cfg
	cfg.ID, cfg.Registry, cfg.URL = x.name, c.registryOf(), "ws://"+string(x.name)
	cfg.Queues = c.queues[i]
	if x.b != nil {
		x.before = added(x.before, x.b.Stats())
	}
	b, err := overlay.New(cfg)
	if err != nil {
		failf("%v", err)
	}
	delete(c.held, i)
	delete(c.heard, i)
	if c.starts != nil {
		c.starts(x, records)
	}
	x.b, x.records, x.installs, x.sets, x.sessions = b, slices.Clone(records), nil, nil, map[int]uint64{}
	x.stored = slices.DeleteFunc(x.stored, func(n int) bool { return n > len(records) })
	c.restoreClaims(i, records)
	if records == nil {
		c.keyOf[i] = map[api.Handle]api.Key{}
	} else {
		x.b.Step(c.now, &api.Restore{Records: KeepAll(records)})
	}
	c.step(i, &api.Start{StoreLost: lost})
	if c.appeared[i] {
		c.advertise(i)
	}
	delete(c.refused, i)
	if c.twins[i] {
		c.advertiseTwin(i)
	}
}

// every reports whether each broker has the registry.
func (c *cluster) every() bool { return c.cfg.Mode == api.ModeEvery }

// registryOf returns the broker that holds the registry; "" if each does.
func (c *cluster) registryOf() api.BrokerID {
	if c.every() {
		return ""
	}
	return brokerName(c.registry)
}

func (c *cluster) advertise(i int) {
	robot := robotName(i)
	c.step(i, &api.Advertise{Robot: robot, Devices: []string{"laser:0"}})
	c.step(i, &api.RobotState{Robot: robot, State: protocol.RobotUp, Since: c.now})
}

func sortedKeys[V any](m map[string]V) []string {
	return slices.Sorted(maps.Keys(m))
}
