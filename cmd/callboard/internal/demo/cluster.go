package demo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/gateway"
	"callboard/bridge/robots"

	"golang.org/x/sync/errgroup"
)

// Cluster is a set of linked brokers and their clients.
type Cluster struct {
	brokers []*bridge.Bridge
	ids     []string
	cells   []cell
	robots  []string // all of them
	token   string   // used by the clients
	tally   *tally   // nil unless the mode is Roam or Adhoc
	field   *field   // nil unless the mode is Adhoc
	mode    Mode
	patrol  bool

	restricted bool         // a rule has a limit or a latch
	wandering  []*wandering // one for each world whose robots wander
}

// NewCluster creates the brokers and divides the Player servers among them. Call it before
// the simulation starts.
func NewCluster(d Config) (*Cluster, error) {
	w := d.Worlds[0]
	players := allPlayers(d.Worlds)
	low, high := w.Model.Bounds()
	n := &Cluster{mode: d.Mode, patrol: d.Patrol, cells: coverage(d.Brokers, low, high)}
	for _, world := range d.Worlds {
		n.robots = append(n.robots, world.robots()...)
	}
	for i := range d.Brokers {
		n.ids = append(n.ids, brokerID(i, d.Brokers))
	}
	if d.Mode == Roam || d.Mode == Adhoc {
		n.tally = newTally(w.Model.Interval())
	}
	if d.Mode == Adhoc {
		n.field = newField(n, w, d.Range, d.Sight)
	}
	links, err := n.listenForLinks()
	if err != nil {
		return nil, err
	}
	for i := range d.Brokers {
		b, err := d.broker(n, i, links, bridge.Config{
			Page: d.Page, ViewClip: d.ViewClip, Logger: d.Logger.With("broker", n.ids[i]),
			World: d.FloorPlan, Wanders: n.wanders,
		}, func(c *config.Config) {
			c.Broker.Data = filepath.Join(d.Dir, n.ids[i])
			for k := i; k < len(players); k += d.Brokers {
				c.Players = append(c.Players, players[k])
			}
		})
		if err != nil {
			closeAll(links)
			return nil, errors.Join(err, n.close())
		}
		n.brokers = append(n.brokers, b)
	}
	for _, world := range d.Worlds {
		if world.Driver.Wanderers() != nil {
			names := world.robots()
			ask := func(context.Context) (map[string]robots.Restriction, error) { return n.restrictions(names), nil }
			n.wandering = append(n.wandering, newWandering(world, ask, n.restricted))
		}
	}
	return n, nil
}

// brokerID is "demo" for the only one, else b1, b2, …
func brokerID(i, n int) string {
	if n == 1 {
		return "demo"
	}
	return "b" + strconv.Itoa(i+1)
}

// listenForLinks opens a link listener for each broker. A single broker gets nil.
func (n *Cluster) listenForLinks() ([]net.Listener, error) {
	if len(n.ids) == 1 {
		return []net.Listener{nil}, nil
	}
	var all []net.Listener
	for range n.ids {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			closeAll(all)
			return nil, fmt.Errorf("listening for links: %w", err)
		}
		all = append(all, l)
	}
	return all, nil
}

func closeAll(listeners []net.Listener) {
	for _, l := range listeners {
		if l != nil {
			l.Close()
		}
	}
}

// broker creates the i-th broker. If a port is in use, it takes a free one.
func (d *Config) broker(n *Cluster, i int, links []net.Listener, made bridge.Config, change func(*config.Config)) (*bridge.Bridge, error) {
	settings, err := d.Settings(func(c *config.Config) {
		if len(n.ids) > 1 {
			c.Broker.ID, c.Broker.URL, c.Broker.Links = n.ids[i], "", links[i].Addr().String()
			c.Broker.Listen = following(c.Broker.Listen, i)
			c.Registry.Mode, c.Neighbours = cmp.Or(d.Registry, c.Registry.Mode), nil
			if c.Registry.Broker = n.ids[0]; c.Registry.Mode == config.RegistryEvery {
				c.Registry.Broker = ""
			}
			for j := range n.ids {
				if j != i && d.Mode != Adhoc && (d.Mode == Segment || n.cells[i].borders(n.cells[j])) {
					c.Neighbours = append(c.Neighbours, config.Neighbour{ID: n.ids[j], Address: links[j].Addr().String()})
				}
			}
			if d.Mode == Segment && len(c.Segments) == 0 {
				c.Segments = loopbackSegment()
			}
			if d.Mode == Adhoc {
				c.Registry.Mode, c.Registry.Broker = config.RegistryEvery, ""
				c.Adhoc = &config.Adhoc{Network: "demo", Group: config.DefaultAdhocGroup, Key: n.field.key}
			}
		} else if c.Broker.ID == "" {
			c.Broker.ID = n.ids[i]
		}
		change(c)
	})
	if err != nil {
		return nil, err
	}
	made.Config, made.LinkListener = settings, links[i]
	made.Extra = map[string]func() any{"demo": starter}
	if d.Mode == Adhoc {
		made.Air = n.field.antenna(i)
		made.Extra["adhoc"] = func() any { return n.field.stats() }
	}
	if d.Mode == Roam {
		made.Coverage = n.cells[i].in(d.Worlds[0].Name)
		made.Extra["roam"] = func() any { return n.tally.stats() }
	}
	n.token = programToken(settings.Tokens)
	n.restricted = slices.ContainsFunc(settings.Rules, func(r config.Rule) bool { return r.Restricts() })
	b, err := bridge.New(made)
	for tries := 0; errors.Is(err, syscall.EADDRINUSE) && tries < 2; tries++ { // once for the web UI, once for the gateway
		taken := &settings.Broker.Listen
		if _, ok := errors.AsType[*gateway.TakenError](err); ok {
			taken = &settings.Gateway.Listen
		}
		host, _, _ := net.SplitHostPort(*taken)
		*taken = net.JoinHostPort(host, "0")
		if links[i] != nil { // the failed bridge.New closed it
			if made.LinkListener, err = net.Listen("tcp", links[i].Addr().String()); err != nil {
				return nil, err
			}
		}
		b, err = bridge.New(made)
	}
	return b, err
}

// programToken returns the first secret that may subscribe to and command all robots, or "".
func programToken(tokens []config.Token) string {
	for _, t := range tokens {
		if slices.Contains(t.May, config.MaySubscribe) && slices.Contains(t.May, config.MayCommand) && slices.Contains(t.Robots, "*") {
			return t.Secret
		}
	}
	return ""
}

// following adds i to the port of an address, unless the port is 0 or would overflow.
func following(address string, i int) string {
	host, port, err := net.SplitHostPort(address)
	number, wrong := strconv.Atoi(port)
	if err != nil || wrong != nil || number == 0 || number+i > 65535 {
		return address
	}
	return net.JoinHostPort(host, strconv.Itoa(number+i))
}

// Brokers returns the cluster's brokers.
func (n *Cluster) Brokers() []*bridge.Bridge { return n.brokers }

// Stats returns the clients' current counts. The mode must be Roam or Adhoc.
func (n *Cluster) Stats() Stats { return n.tally.stats() }

// Run runs the brokers and the mode's clients until ctx ends.
func (n *Cluster) Run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, b := range n.brokers {
		group.Go(func() error { return b.Run(ctx) })
	}
	for _, world := range n.wandering {
		group.Go(func() error { return world.run(ctx) })
	}
	switch n.mode {
	case Roam:
		group.Go(func() error { return n.roam(ctx) })
	case Segment:
		group.Go(func() error { return n.watchAll(ctx) })
	case Adhoc:
		group.Go(func() error { return n.field.run(ctx) })
	}
	return group.Wait()
}

// AwaitRobots waits until all robots are up, and their first readings and stops are past.
// It reports false if ctx ends first.
func (n *Cluster) AwaitRobots(ctx context.Context) bool {
	ticker := time.NewTicker(limitPeriod)
	defer ticker.Stop()
	for allUp := false; !allUp; {
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
		up := n.restrictions(n.robots)
		allUp = len(up) == len(n.robots)
	}
	select {
	case <-ctx.Done():
		return false
	case <-time.After(firstStopTime): // the demo's world runs in real time
		return true
	}
}

// close releases brokers that were never run.
func (n *Cluster) close() error {
	var errs []error
	for _, b := range n.brokers {
		errs = append(errs, b.Close())
	}
	return errors.Join(errs...)
}

// restrictions asks the brokers what they allow those of the named robots that are up.
func (n *Cluster) restrictions(names []string) map[string]robots.Restriction {
	all := map[string]robots.Restriction{}
	for _, name := range names {
		for _, broker := range n.brokers {
			if restriction, isUp := broker.Restriction(name); isUp {
				all[name] = restriction
			}
		}
	}
	return all
}
