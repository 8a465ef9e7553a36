package bridge

import (
	"context"
	"errors"
	"net"
	"time"

	"callboard/bridge/beacon"
	"callboard/bridge/config"
	"callboard/bridge/extensions"
	"callboard/bridge/extensions/clip/clipwriter"
	"callboard/bridge/extensions/publishing/hosting"
	"callboard/bridge/gateway"
	"callboard/bridge/link"
	"callboard/bridge/link/multicast/socket"
	"callboard/bridge/node"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"
	"callboard/internal/deadline"
	"callboard/internal/metric"
	"callboard/player/client"
	"callboard/subscribe"
	"callboard/subscribe/protocol"

	"golang.org/x/sync/errgroup"

	"callboard/internal/concurrent"
)

// life is a broker while it serves, with all that ends with that: as long as the
// process, as long as one side of a pair is active, or for a term of a stream.
type life struct {
	*Bridge
	metrics     *metric.Set
	matcher     *subscribe.Matcher
	ruleMatcher *subscribe.Matcher
	node        *node.Node
	robots      *robots.Robots
	clipWriter  *clipwriter.Writer // nil as long as robots is
	hooks       extensions.Hooks
	tenure      extensions.Tenure // nil without a role

	gateway      *gateway.Gateway // nil: none
	linkListener net.Listener     // nil: no broker connects here
	links        *link.Links      // nil until it is built
	finder       *finder          // nil: its neighbours are configured
	segments     []*socket.Segment
	beacon       *beacon.Sender // nil: it is not announced

	pool      extensions.Pool               // nil: it is in none
	shares    map[string]share              // of the pool, by address; guarded by reloading
	doubtedAt concurrent.Pointer[time.Time] // see watchClaims
}

// newLife makes a broker that has restored records. It can restore more before it
// is built.
func (b *Bridge) newLife(records []api.Record, hooks extensions.Hooks) (*life, error) {
	b.reloading.Lock()
	defer b.reloading.Unlock()
	matcher, err := b.newMatcher()
	if err != nil {
		return nil, err
	}
	ruleMatcher, err := b.newMatcher()
	if err != nil {
		return nil, err
	}
	l := &life{Bridge: b, metrics: metric.New(), matcher: matcher, ruleMatcher: ruleMatcher, hooks: hooks, shares: map[string]share{}}
	if hooks.Recorder != nil {
		hooks.Recorder.SetLimits(b.settings.Load().limits)
	}
	if l.node, err = l.newNode(records); err != nil {
		return nil, err
	}
	b.newest = l
	return l, nil
}

func (b *life) newNode(records []api.Record) (*node.Node, error) {
	c := b.settings.Load()
	n := node.Config{
		Clock:  b.clock,
		Topics: b.config.Topics,
		Overlay: api.Config{
			ID:            api.BrokerID(c.Broker.ID),
			Heartbeat:     duration(c.Broker.Heartbeat),
			Brokers:       []protocol.BrokerURL{{ID: c.Broker.ID, URL: b.WebSocketURL()}},
			URL:           b.WebSocketURL(),
			Mode:          api.Mode(c.Registry.Mode),
			Registry:      api.BrokerID(c.Registry.Broker),
			Subscriptions: c.Limits.ClientSubscriptions,
			Clients:       c.Limits.Clients,
			SetBytes:      c.Limits.SubscriptionBytes,
			Memory:        c.Limits.Memory,
			Disk:          c.Limits.Disk,
			Inbox:         api.Limits{Count: c.Limits.Inbox.Count, Bytes: c.Limits.Inbox.Bytes, Keep: duration(c.Limits.Inbox.Seconds)},
			Queues:        queues(c.Queues),
			Neighbours:    len(c.Neighbours) > 0 || c.Adhoc != nil,
			Fleet:         c.Fleet != nil,

			ElectsRegistry: c.Registry.IsElected(),
		},
		URL:      b.WebSocketURL(),
		Coverage: b.config.Coverage,
		Plan:     b.config.World,
		Restore:  records,
		Stopped:  b.stopped,
		Matcher:  b.matcher,
		Metrics:  b.metrics,
		Logger:   b.config.Logger,
	}
	n.FindsRobots = func() bool { return b.settings.Load().FindsRobots() }
	n.NewHosting = hosting.New
	n.DiskOutage = b.store.Outage
	n.FindsNeighbours = c.Adhoc != nil
	n.Sides = b.hooks.Sides
	if b.hooks.Recorder != nil {
		n.Recorder = b.hooks.Recorder
		n.RecordEach = seconds(c.Standby.Heartbeat)
	}
	if c.Fleet != nil {
		n.FleetRobots = func() []string { return b.pool.Robots() } // the pool is created later
	}
	return node.New(n)
}

// build makes the rest of what the broker serves with. links is where other
// brokers connect; nil: where the configuration says.
func (b *life) build(links net.Listener) error {
	b.reloading.Lock()
	defer b.reloading.Unlock()
	b.linkListener = links
	if b.robots == nil {
		if err := b.newRobots(); err != nil {
			return err
		}
	}
	if err := b.newLinks(); err != nil {
		return err
	}
	b.measureBacklog(b.metrics)
	b.measureLinks(b.metrics)
	b.measureSegments(b.metrics)
	b.measureFinder(b.metrics)
	b.node.Attach(b.robots, b.links)
	if b.config.Config.Fleet != nil {
		var err error
		if b.pool, err = b.joinPool(); err != nil {
			return err
		}
	}
	return b.newBeacon()
}

// newRobots makes the sessions with the robots, and the gateway, which relays what
// they bring.
func (b *life) newRobots() error {
	if err := b.newGateway(); err != nil {
		return err
	}
	stage := b.config.Config.Proximity.StageFor(b.settings.Load().Robots)
	b.clipWriter = b.newClipWriter(stage.Arrival)
	c := robots.Config{
		Servers: b.servers(), Matcher: b.matcher, Sink: b.node, Room: b.node.Room, Metrics: b.metrics, Logger: b.config.Logger, Clock: b.clock,
		Recorder: b.hooks.Recorder, Post: b.node.Post, Shadow: b.hooks.Recorder != nil, Recorded: b.config.Recorded,
		Stops: stopStore{b}, Holds: holdStore{b}, Fence: b.fence, Stranded: b.hooks.IsStranded, Proximity: stage,
		Rules: b.settings.Load().Rules, RuleMatcher: b.ruleMatcher,
		Clips: b.clipWriter, ROSBridges: b.rosBridges, ClaimOf: b.claimRecords,
		SinkDelay: b.node.Delay, IsPooled: b.isPooled, Wanders: b.config.Wanders, HasOtherBrokers: b.hasOtherBrokers,
		HasPool:  b.settings.Load().Fleet != nil,
		Settings: func(robot string) config.Robot { return b.settings.Load().Robots[robot] },
	}
	if !b.config.Recorded {
		c.Skipping = b.node.Skipping
	}
	var err error
	b.robots, err = robots.New(c)
	return err
}

// run serves until ctx ends, beside clients.
//
// Parts end in the order in which they depend on each other: clients first, so
// that nothing more is asked, then the robots, then the node, which does what
// was posted before and so leaves the store complete.
func (b *life) run(ctx context.Context, given extensions.Parts) error {
	if b.config.Serves != nil {
		b.config.Serves()
	}
	serving, stop := context.WithCancel(ctx)
	defer stop()
	noding, stopNode := context.WithCancel(context.WithoutCancel(ctx))
	defer stopNode()
	var parts, nodes errgroup.Group
	nodes.Go(func() error { defer stop(); return b.node.Run(noding) })
	part := func(run func(context.Context) error) {
		parts.Go(func() error { defer stop(); return run(serving) })
	}
	part(given.Clients)
	if given.Robots != nil {
		part(given.Robots)
	} else {
		part(func(ctx context.Context) error { return b.onceRestored(ctx, b.robots.Run) })
	}
	if b.pool != nil {
		part(func(ctx context.Context) error { return b.onceRestored(ctx, b.pool.Run) })
		part(b.watchClaims)
	}
	part(func(ctx context.Context) error {
		deadline.Pause(ctx, given.LinksDelay) // if ctx has ended, so does Run
		return b.links.Run(ctx)
	})
	if b.finder != nil {
		part(b.finder.run)
	}
	if b.gateway != nil && given.Robots == nil {
		part(b.gateway.Run)
	}
	if b.beacon != nil {
		part(b.beacon.Run)
	}
	err := parts.Wait()
	stopNode()
	return errors.Join(err, nodes.Wait())
}

// onceRestored runs a part that reads robots, once all sets are there to test them by.
func (b *life) onceRestored(ctx context.Context, run func(context.Context) error) error {
	select {
	case <-b.node.Restored():
		return run(ctx)
	case <-ctx.Done():
		return nil
	}
}

// close lets go of what build has taken. run's parts have closed theirs.
func (b *life) close() error {
	var errs []error
	if b.linkListener != nil {
		errs = append(errs, closed(b.linkListener))
	}
	for _, s := range b.segments {
		errs = append(errs, s.Close())
	}
	if b.gateway != nil {
		errs = append(errs, b.gateway.Close())
	}
	return errors.Join(errs...)
}

// servers are the Player servers to read.
func (b *life) servers() []robots.Server {
	players := b.settings.Load().Players
	out := make([]robots.Server, len(players))
	for i, p := range players {
		out[i] = b.server(p)
		if b.gateway != nil {
			out[i].Relay = b.gateway.Relay(i)
			out[i].Attach = out[i].Relay.(interface{ Attach(*client.Client) }).Attach
			out[i].Gateway, out[i].GatewayIndex = b.gateway.Where, b.gateway.Index
		}
	}
	return out
}

func (b *life) server(p config.Player) robots.Server {
	s := robots.Server{Address: p.Address, Robot: p.Robot, Robots: p.Robots, World: p.World, Devices: p.Devices, Dial: b.config.Dial}
	s.Ports = p.Ports
	s.Jitter = b.config.host().Jitter
	s.Settings, s.OpenTimeout = b.settings.Load().Settings(p), time.Duration(p.OpenTimeout*float64(time.Second))
	if source := b.settings.Load().sourceOf(p); source != nil {
		source.attach(&s, func() []string { return b.settings.Load().refused })
	}
	if p.Simulation != nil {
		s.Simulation = &robots.Simulation{Address: p.Simulation.Address, Index: p.Simulation.Index}
	}
	return s
}

// Restriction returns what the broker allows a robot. It reports false unless it reads the robot,
// and the robot is up.
func (b *Bridge) Restriction(robot string) (robots.Restriction, bool) {
	if l := b.life.Load(); l != nil && l.robots != nil {
		return l.robots.Restriction(robot)
	}
	return robots.Restriction{}, false
}
