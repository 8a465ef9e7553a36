// Package bridge assembles a broker from its parts: configuration, robots,
// matcher, overlay, store, and the server that clients talk to.
package bridge

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/bridge/config"
	"callboard/bridge/extensions"
	"callboard/bridge/extensions/standby/witness"
	"callboard/bridge/node"
	"callboard/bridge/overlay"
	"callboard/bridge/overlay/api"
	"callboard/bridge/push"
	"callboard/bridge/store"
	"callboard/internal/clock"
	"callboard/internal/longlock"
	"callboard/internal/metric"
	"callboard/internal/rosdef"
	"callboard/internal/sorting"
	"callboard/player"
	"callboard/player/floorplan"
	"callboard/subscribe/condition"

	"golang.org/x/sync/errgroup"

	"callboard/internal/concurrent"
)

// Config is what a Bridge is made of.
type Config struct {
	Config *config.Config // completed and valid
	Page   fs.FS          // served at /; nil: no page
	// World returns a world's floor plan as JSON, for the page; nil: only what the
	// Player servers tell, as maps.
	World func(name string) ([]byte, bool)
	// Recorded says that the robots are replayed, so commands are refused.
	Recorded bool
	// Wanders reports whether a simulator drives a robot between commands, so that why can say so.
	// Default: that is not known.
	Wanders func(robot string) bool
	// Topics are all ROS topics of a recording. A subscription that does not fit them is refused.
	// Default: topics may appear at any time.
	Topics []*player.Topic
	// Types defines the ROS types that a bridge does not. Default: the built-in ones.
	Types *rosdef.Library
	// ViewClip shows a clip below /clips/; nil: clips can only be downloaded.
	ViewClip ClipViewer
	// Listener is where clients connect, instead of Config.Broker.Listen; nil: that.
	// The Bridge closes it.
	Listener net.Listener
	// LinkListener is where other brokers connect, instead of
	// Config.Broker.Links; nil: that. The Bridge closes it.
	LinkListener net.Listener
	// Coverage is the part of a world in which programs hang on this broker,
	// for lists and the page; nil: not told.
	Coverage *node.Coverage
	// Extra adds objects to /api, by name; nil: none.
	Extra map[string]func() any
	// Actions are done for POST /api/NAME, by name; nil: none.
	Actions map[string]Action
	// Serves is called whenever this process has become the broker, and GatewayPorts has
	// its ports; nil: nothing is.
	Serves func()
	// Air carries beacons where brokers move, instead of multicast; nil: that.
	Air Air
	// Host carries clients, robots, links, a pair's lines and the gateway; nil: TCP does.
	Host Host
	// Dial connects to Player servers; nil: Host does.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Stop ends New with store.ErrStopped, however much of an earlier life there
	// is to read; nil: nothing does.
	Stop   <-chan struct{}
	Logger *slog.Logger // default: discard
}

// Bridge is one broker.
type Bridge struct {
	lookingBack sync.Mutex // so that it takes one processor at most

	reloading longlock.Mutex               // held during a reload, and while parts are built from settings
	newest    *life                        // serves, or will after a takeover; guarded by reloading
	settings  concurrent.Pointer[settings] // the source of all reloadable keys
	reloads   reloadMetrics
	ros       rosSources

	config   Config // as at startup
	clock    clock.Clock
	listener net.Listener
	store    *store.Store
	stopped  api.Instant // when the previous process last ran; 0: unknown
	metrics  *metric.Set
	push     *push.Server
	clips    clips
	tls      bool
	life     concurrent.Pointer[life] // nil: another process is the broker, or none
	role     extensions.Role          // nil: this process is the broker as long as it runs
	votes    *witness.Votes           // nil: one with a role is no witness

	neighbourURLs *neighbourURLs
}

// ListenError reports that New cannot listen for clients on broker.listen.
// The broker's other addresses, such as broker.links, have other errors.
type ListenError struct {
	Address string
	Err     error
}

// Error names the address and the cause.
func (e *ListenError) Error() string {
	return fmt.Sprintf("cannot listen on %s: %v", e.Address, e.Err)
}

// Unwrap returns the system's error.
func (e *ListenError) Unwrap() error { return e.Err }

// New takes the data directory and the address and builds the broker; Run
// runs it. A Bridge that is not run must be closed.
func New(c Config) (*Bridge, error) {
	if c.Config == nil {
		return nil, errors.New("bridge: no configuration given")
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Dial == nil {
		c.Dial = c.host().Dial
	}
	b := &Bridge{config: c, clock: clock.New(), metrics: metric.New(), tls: c.Config.TLS.Cert != ""}
	b.listener, b.clips.bridge = c.Listener, b
	if err := b.build(); err != nil {
		return nil, errors.Join(err, b.Close())
	}
	return b, nil
}

func (b *Bridge) build() error {
	c := b.config.Config
	b.ros.changed = make(chan struct{}, 1)
	initial, err := b.prepare(c, nil)
	if err != nil {
		return err
	}
	b.settings.Store(initial)
	b.measureReloads()
	if b.listener == nil {
		if b.listener, err = b.config.host().Listen(c.Broker.Listen); err != nil {
			return &ListenError{Address: c.Broker.Listen, Err: err}
		}
	}
	b.stopped = b.lastAlive()
	storeConfig := store.Config{Dir: c.Broker.Data, Broker: api.BrokerID(c.Broker.ID), Logger: b.config.Logger, Stop: b.config.Stop}
	if b.config.Host != nil {
		storeConfig.BootID = simulatedBootID
	}
	if b.store, err = store.Open(storeConfig); err != nil {
		return err
	}
	b.neighbourURLs = loadNeighbourURLs(filepath.Join(c.Broker.Data, "neighbours.json"), b.config.Logger)
	b.measureStore(b.metrics)
	b.metrics.Part(func() *metric.Set {
		if l := b.life.Load(); l != nil {
			return l.metrics
		}
		return nil
	})
	if b.role, err = b.newRole(); err != nil {
		return err
	}
	if b.role != nil {
		return b.newPush(b.role.Gate())
	}
	if b.votes, err = witness.New(witness.Config{Dir: c.Broker.Data, Clock: b.clock, Logger: b.config.Logger}); err != nil {
		return err
	}
	restored := b.store.Restored()
	l, err := b.newLife(restored.Records, extensions.Hooks{})
	if err != nil {
		return err
	}
	b.life.Store(l)
	l.node.Begin(b.store, restored.Lost, nil)
	if err := l.build(b.config.LinkListener); err != nil {
		return err
	}
	return b.newPush(l.node)
}

// Action does what a request asks for; see push.Config.
type Action = func(ctx context.Context, body []byte) (any, error)

// words are what conditions may name here: the language's, and this broker's zones and topics.
func (b *Bridge) words() any {
	topics := b.config.Topics
	if l := b.life.Load(); topics == nil && l != nil && l.robots != nil {
		topics = l.robots.Topics()
	}
	return struct {
		condition.Words
		Zones  map[string][][2]float64 `json:"zones"`
		Extras []string                `json:"extras"` // that there are at /api
		Topics []condition.TopicWords  `json:"topics,omitempty"`
	}{condition.Vocabulary(), b.settings.Load().Zones, sorting.Keys(b.config.Extra), condition.TopicVocabulary(topics)}
}

// scenario answers GET /api/scenario.
func (b *Bridge) scenario(grant clientapi.Grant) ([]byte, error) {
	s := b.settings.Load().Scenario()
	maps.DeleteFunc(s.Robots, func(name string, _ config.Robot) bool { return !grant.Allows(name) })
	return s.Text()
}

func (b *Bridge) newPush(broker clientapi.Broker) error {
	c := b.config.Config
	p := push.Config{
		Broker: broker, ID: c.Broker.ID, Listener: b.listener, Tokens: tokens(c.Tokens),
		Page: b.config.Page, World: b.plan, Words: b.words, Scenario: b.scenario, LookBack: b.lookBack, Why: b.why, Peers: b.peers, Extra: map[string]func() any{}, Actions: map[string]Action{}, Ready: b.ready, Metrics: b.metrics, Logger: b.config.Logger,
		MaxSessions: c.Limits.Connections, MaxSubscriptions: c.Limits.ClientSubscriptions, Memory: c.Limits.Memory, Hosts: hosts(c.Broker.URL), Origins: c.Broker.Origins,
		RequirePongs: c.Broker.RequirePongs, Clips: &b.clips, WindowBytes: overlay.WindowBytes(c.Limits.Inbox.Bytes),
		MayHavePeers: b.mayHavePeers, AllowsProxies: c.AllowsRemote(config.Clients),
	}
	b.addROSDialects(&p)
	maps.Copy(p.Extra, b.config.Extra)
	maps.Copy(p.Actions, b.config.Actions)
	if b.role != nil {
		b.role.AddRoutes(&p)
	}
	if b.tls {
		p.TLS = &tls.Config{
			MinVersion:     tls.VersionTLS12,
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &b.settings.Load().certificate, nil },
		}
	}
	var err error
	b.push, err = push.New(p)
	return err
}

// plan returns a world's floor plan: the one that was handed in, or what a Player
// server has told. It is for those who may see a robot there.
func (b *Bridge) plan(ctx context.Context, world string, grant clientapi.Grant) ([]byte, bool) {
	l := b.life.Load()
	if l == nil || !grant.AllRobots() && !l.node.AnyIn(ctx, world, grant) {
		return nil, false
	}
	if b.config.World != nil {
		if plan, ok := b.config.World(world); ok {
			return plan, true
		}
	}
	return l.robots.Plan(world)
}

// grid returns a world's map in cells, if a Player server has told one.
func (b *Bridge) grid(world string) *floorplan.Grid {
	if l := b.life.Load(); l != nil {
		return l.robots.Grid(world)
	}
	return nil
}

// measureStore adds what the store counts.
func (b *Bridge) measureStore(metrics *metric.Set) {
	add := func(name, help string, value func(store.Stats) float64) {
		metrics.Func("callboard_spool_"+name, help, func() float64 { return value(b.store.Stats()) })
	}
	add("records_total", "Records appended.", func(s store.Stats) float64 { return float64(s.Records) })
	add("bytes_total", "Bytes appended.", func(s store.Stats) float64 { return float64(s.Bytes) })
	add("commits_total", "Commits to the disk.", func(s store.Stats) float64 { return float64(s.Commits) })
	add("failures_total", "Writes to the data directory that failed.", func(s store.Stats) float64 { return float64(s.Failures) })
	add("waiting_bytes", "Bytes appended and not on the disk yet.", func(s store.Stats) float64 { return float64(s.Waiting) })
}

// Run serves until ctx ends. It can be called once, and closes the Bridge.
//
// Parts end in the order in which they depend on each other: clients first, so
// that nothing more is asked, then the robots, then the node, which does what
// was posted before and so leaves the store complete.
func (b *Bridge) Run(ctx context.Context) error {
	kept := context.WithoutCancel(ctx)
	storing, stopStore := context.WithCancel(kept)
	defer stopStore()
	var stores errgroup.Group
	stores.Go(func() error { return b.store.Run(storing) })
	stores.Go(func() error { b.runROS(storing); return nil }) // it outlasts the robots' last stops
	stores.Go(func() error { b.trackNeighbourURLs(storing); return nil })
	if b.tls {
		stores.Go(func() error { b.watchCertificates(storing); return nil })
	}
	var err error
	if b.role != nil {
		err = b.role.Run(ctx, b.push.Run)
	} else {
		defer b.markStopped()
		stores.Go(func() error { b.markAlive(storing); return nil })
		err = b.life.Load().run(ctx, extensions.Parts{Clients: b.push.Run})
	}
	stopStore()
	return errors.Join(err, stores.Wait(), b.Close())
}

// ready reports why the broker is not ready to serve.
func (b *Bridge) ready() error {
	if b.role == nil {
		return b.store.Outage()
	}
	if gate := b.role.Gate(); !gate.IsOpen() {
		return errors.New(gate.Why())
	}
	return errors.Join(b.store.Outage(), b.role.Ready())
}

// Close lets go of the address and the data directory. Run does it by itself.
func (b *Bridge) Close() error {
	b.clips.viewers.Close()
	var errs []error
	if b.listener != nil {
		errs = append(errs, closed(b.listener))
	}
	if l := b.life.Load(); l != nil {
		errs = append(errs, l.close())
	} else if l := b.config.LinkListener; l != nil {
		errs = append(errs, closed(l))
	}
	if b.role != nil {
		errs = append(errs, b.role.Close())
	}
	if b.votes != nil {
		errs = append(errs, b.votes.Close())
	}
	if b.store != nil {
		errs = append(errs, b.store.Close())
		b.store = nil
	}
	return errors.Join(errs...)
}

// closed closes a listener, which may be closed.
func closed(l net.Listener) error {
	if err := l.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// URL is where the page is served.
func (b *Bridge) URL() string {
	scheme := "http"
	if b.tls {
		scheme = "https"
	}
	return scheme + "://" + b.listener.Addr().String()
}

// WebSocketURL is what clients connect to.
func (b *Bridge) WebSocketURL() string {
	if b.config.Config.Broker.URL != "" {
		return b.config.Config.Broker.URL
	}
	return "ws" + strings.TrimPrefix(b.URL(), "http") + "/ws"
}

// hosts names what requests may call the broker: what its clients are told.
func hosts(broker string) []string {
	if u, err := url.Parse(broker); err == nil && u.Hostname() != "" {
		return []string{u.Hostname()}
	}
	return nil
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func duration(seconds float64) api.Duration {
	return api.Duration(seconds * float64(api.Second))
}

func queues(all []config.Queue) []api.QueueConfig {
	out := make([]api.QueueConfig, len(all))
	for i, q := range all {
		out[i] = api.QueueConfig{Name: q.Name, Count: q.Count, Bytes: q.Bytes, Tries: q.Tries}
	}
	return out
}

func tokens(all []config.Token) []push.Token {
	out := make([]push.Token, len(all))
	for i, t := range all {
		g := clientapi.Grant{Token: t.Name, Robots: t.Robots, Queues: t.Queues}
		for _, may := range t.May {
			g.Subscribe = g.Subscribe || may == config.MaySubscribe
			g.Command = g.Command || may == config.MayCommand
			g.Serve = g.Serve || may == config.MayServe
			g.Request = g.Request || may == config.MayRequest
			g.Publish = g.Publish || may == config.MayPublish
		}
		out[i] = push.Token{Secret: t.Secret, Grant: g}
	}
	return out
}
