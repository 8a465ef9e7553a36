package pool

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/ledger"
	"callboard/bridge/extensions/nats/natsconn"
	"callboard/bridge/link/frame"
	"callboard/internal/clock"
	"callboard/internal/concurrent"
	"callboard/internal/deadline"
	"callboard/internal/metric"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	beatEach  = 250 * time.Millisecond
	deadAfter = 6                      // beats of its own in which a broker has heard none of another
	joinAfter = 2                      // beats of its own until it claims: brokers that start together see each other first
	brokerTTL = 3 * time.Second        // of a broker's key, which tells of it when no other is left
	readEach  = 100 * time.Millisecond // of the bucket
)

// Config is what a Member needs.
type Config struct {
	Fleet   config.Fleet    // completed and valid
	Broker  string          // this broker's id
	Own     []config.Player // that its configuration lists
	Limits  func() string   // returns its present config.Config.LimitsDigest; default: it has no limits
	Reader  Reader
	Clock   clock.Clock  // turns are no lower than its time in µs
	Metrics *metric.Set  // callboard_fleet_* are added
	Logger  *slog.Logger // required
}

// Reader reads the Player servers that are a broker's share.
type Reader interface {
	// Add begins to read servers. The error names those that it cannot.
	Add(servers []Share) error
	// Remove ends the reading of servers, by their addresses, before it returns.
	Remove(addresses []string)
}

// Share is a Player server that a broker has claimed.
type Share struct {
	config.Player
	Turn uint64
}

// Member is a broker's part in a fleet.
type Member struct {
	config Config
	log    *slog.Logger
	own    map[string]bool // addresses and robots' names of Config.Own
	beaten atomic.Uint64   // revision of its last beat

	nextOwn concurrent.Pointer[map[string]bool] // replaces own; nil if that is current

	holdings  concurrent.Map               // robot → *Holding
	steady    concurrent.Pointer[sentBeat] // the last beat that closely followed another
	confirmed concurrent.Pointer[sentBeat] // the last of those at which the holdings were checked
	checked   uint64                       // board.edited at that check

	bucket  concurrent.Pointer[Bucket] // of the current connection
	board   *Board
	written uint64 // revision of its last claim: an older board would have it claim too much
	pulse   pulse
	settled settled
	reads   map[string]Share  // by key
	warned  map[string]uint64 // by key: the turn of a claim that warnAbandoned has logged
	failing bool

	refused           []string // living brokers of other versions
	reported          []string // those that admitted has logged
	hasReportedClaims bool     // see reportLaterClaims

	robots      atomic.Value // []string: see Robots
	warnedHolds map[ledger.Place]bool

	differing []string // brokers with other limits
	differ    *metric.Gauge

	up, brokers, servers *metric.Gauge
	added, removed       *metric.Counter
}

// settled is a board and the brokers that lived, at which there was nothing left to do.
type settled struct {
	edited  uint64
	brokers []string
	refused int
}

// New makes a member. Run connects.
func New(c Config) *Member {
	const p = "callboard_fleet_"
	m := &Member{
		config: c, log: c.Logger.With("fleet", c.Fleet.Name), board: newBoard(), reads: map[string]Share{},
		up:      c.Metrics.Gauge(p+"up", "1 while the pool's bucket can be written."),
		brokers: c.Metrics.Gauge(p+"brokers", "Live brokers in the pool."),
		servers: c.Metrics.Gauge(p+"servers", "Player servers of the pool that this broker reads."),
		differ:  c.Metrics.Gauge(p+"limits_differ", "Live brokers in the pool whose rules set other limits than this broker's."),
		added:   c.Metrics.Counter(p+"added_total", "Player servers that this broker has started to read."),
		removed: c.Metrics.Counter(p+"removed_total", "Player servers that this broker has released or lost."),
	}
	m.SetOwn(c.Own)
	m.own = *m.nextOwn.Swap(nil)
	return m
}

// SetOwn replaces Config.Own from the next round on. It is safe for concurrent use.
func (m *Member) SetOwn(players []config.Player) {
	own := map[string]bool{}
	for _, player := range players {
		for _, name := range append(player.Names(), player.Address) {
			own[name] = true
		}
	}
	m.nextOwn.Store(&own)
}

// Run has the broker read its share until ctx ends. While NATS is out of reach it reads
// on what it has. An error says what is wrong with the configuration.
func (m *Member) Run(ctx context.Context) error {
	c := m.config.Fleet
	err := natsconn.Use(ctx, c.NATS, natsconn.Options{
		Name: "callboard pool " + m.config.Broker, Logger: m.log,
		Waits: func() { m.trouble(fmt.Errorf("no NATS server answers at %s", c.NATS)) },
	}, m.runConnected)
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("pool %s: %w", c.Name, err)
	}
	return nil
}

func (m *Member) runConnected(ctx context.Context, conn *nats.Conn) error {
	defer m.up.Set(0)
	err := m.open(ctx, conn)
	if err != nil {
		return err
	}
	var beating sync.WaitGroup
	defer beating.Wait()
	beating.Go(func() { m.beat(ctx) })
	for wrote := false; wrote || deadline.Pause(ctx, readEach); {
		if wrote, err = m.round(ctx); ctx.Err() == nil {
			m.trouble(err)
		}
	}
	return nil
}

func (m *Member) open(ctx context.Context, conn *nats.Conn) error {
	for {
		bucket, err := Create(ctx, conn, m.config.Fleet)
		if err == nil {
			m.bucket.Store(bucket)
		}
		if !natsconn.Passes(err) || !deadline.Pause(ctx, beatEach) {
			return err
		}
		m.trouble(err)
	}
}

// trouble logs the beginning of a trouble, and with nil its end.
func (m *Member) trouble(err error) {
	switch {
	case err != nil && !m.failing:
		m.log.Warn("the pool's bucket cannot be used; this broker keeps its current Player servers", "error", err)
	case err == nil && m.failing:
		m.log.Info("the pool's bucket can be used again")
	}
	m.failing = err != nil
}

// beat shows that the broker lives, until ctx ends.
func (m *Member) beat(ctx context.Context) {
	id, told := m.config.Broker, false
	var previous time.Time
	for goOn := true; goOn; goOn = deadline.Pause(ctx, beatEach) {
		sent := time.Now()
		asking, cancel := context.WithTimeout(ctx, natsconn.AskWait)
		message := &nats.Msg{Subject: m.bucket.Load().writeSubject(brokerKey + natsconn.Key(id)), Data: []byte(id), Header: nats.Header{versionHeader: {strconv.Itoa(frame.Version)}}}
		ack, err := m.bucket.Load().js.PublishMsg(asking, message, jetstream.WithMsgTTL(brokerTTL), jetstream.WithRetryAttempts(0))
		cancel()
		m.up.Set(metric.Bool(err == nil))
		switch {
		case err == nil:
			if time.Since(previous) < claimLease { // after a lapse, a peer's claim may be in flight
				m.steady.Store(&sentBeat{ack.Sequence, sent})
			}
			previous = sent
			m.beaten.Store(ack.Sequence)
		case !told && !natsconn.Passes(err) && ctx.Err() == nil:
			told = true
			m.log.Error("this broker cannot write the pool's bucket; expected one whose keys may have a TTL, as callboard makes it", "error", err)
		}
	}
}

// round reads what is new in the bucket, and does this broker's part of what follows.
// It reports whether it has changed the bucket.
func (m *Member) round(ctx context.Context) (wrote bool, err error) {
	if own := m.nextOwn.Swap(nil); own != nil {
		m.own, m.settled = *own, settled{}
	}
	beaten, steady := m.beaten.Load(), m.steady.Load()
	if beaten < m.pulse.beaten { // another bucket, or an older state of it
		m.board, m.pulse, m.settled, m.written = newBoard(), pulse{}, settled{}, 0
	}
	if err := m.bucket.Load().update(ctx, m.board); err != nil {
		return false, err
	}
	if m.board.edited != m.settled.edited {
		m.robots.Store(m.board.robotNames())
	}
	m.checkHoldings(steady)
	if m.pulse.take(m.board, beaten); m.pulse.beats < joinAfter || m.board.revision < m.written {
		return false, nil
	}
	brokers := m.admitted(m.pulse.living(m.config.Broker))
	now := settled{m.board.edited, brokers, len(m.refused)}
	if now.edited == m.settled.edited && now.refused == m.settled.refused && slices.Equal(now.brokers, m.settled.brokers) {
		return false, m.compareLimits(ctx, now.brokers)
	}
	m.brokers.Set(float64(len(now.brokers)))
	changes := m.changes(now.brokers)
	m.read(changes)
	m.warnAbandoned(now.brokers)
	m.warnAbandonedHolds()
	m.reportLaterClaims()
	if len(changes) == 0 {
		m.settled = now
	}
	return m.write(ctx, changes)
}

// changes returns the claims that this broker is to write, by key.
func (m *Member) changes(brokers []string) map[string]claim {
	self, changes := m.config.Broker, map[string]claim{}
	take := func(key string, configured bool) {
		c := m.board.claims[key]
		if configured {
			c.Values = m.dropHolds(c)
		}
		changes[key] = claim{Broker: self, Turn: max(c.Turn+1, uint64(m.config.Clock.Micro())), Configured: configured, Values: c.Values, revision: c.revision}
	}
	giveUp := func(key string) {
		c := m.board.claims[key]
		changes[key] = claim{Turn: c.Turn, Values: c.Values, revision: c.revision}
	}
	var lots []lot
	for key, p := range m.board.players {
		switch c := m.board.claims[key]; {
		case p.wrong != nil:
		case m.lists(p) && c.version <= frame.Version: // this broker reads it anyway, so an earlier release must stop
			if !c.Configured {
				take(key, true)
			}
		case m.isForeign(c):
		case c.Configured:
			if c.Broker == self {
				giveUp(key)
			}
		case slices.Contains(brokers, c.Broker):
			lots = append(lots, lot{key, len(p.names), c.Broker})
			if c.Broker == self && c.version < frame.Version { // from before an upgrade
				changes[key] = c
			}
		default:
			lots = append(lots, lot{key, len(p.names), ""})
		}
	}
	for key, to := range share(lots, brokers) {
		switch from := m.board.claims[key].Broker; {
		case from == self:
			giveUp(key)
		case to == self && !slices.Contains(brokers, from):
			take(key, false)
		}
	}
	return changes
}

// lists reports whether the broker's own configuration has a server, or a robot of it.
func (m *Member) lists(p *player) bool {
	return m.own[p.Address] || slices.ContainsFunc(p.names, func(name string) bool { return m.own[name] })
}

// read has the broker read what the board says is its own, but for claims that it is
// about to change: it gives up only what it reads no more.
func (m *Member) read(changes map[string]claim) {
	wanted := map[string]Share{}
	for key, p := range m.board.players {
		c := m.board.claims[key]
		if _, changing := changes[key]; c.Broker == m.config.Broker && c.version == frame.Version && !c.Configured && p.wrong == nil && !changing {
			wanted[key] = Share{p.Player, c.Turn}
		}
	}
	var add []Share
	var remove []string
	for key, s := range m.reads {
		if !reflect.DeepEqual(s, wanted[key]) {
			remove = append(remove, s.Address)
			delete(m.reads, key)
		}
	}
	for key, s := range wanted {
		if _, reads := m.reads[key]; !reads {
			add = append(add, s)
		}
	}
	if m.reads = wanted; len(add)+len(remove) == 0 {
		return
	}
	m.config.Reader.Remove(remove)
	m.updateHoldings(remove, add)
	if err := m.config.Reader.Add(add); err != nil {
		m.log.Error("Player servers of the pool cannot be read; remove them with callboard pool remove", "error", err)
	}
	m.added.Add(len(add))
	m.removed.Add(len(remove))
	m.servers.Set(float64(len(wanted)))
	m.log.Info("this broker's share has changed", "servers", len(wanted), "added", len(add), "removed", len(remove))
}

// write writes claims, each unless another broker has since the board was read. It
// reports whether any was written.
func (m *Member) write(ctx context.Context, changes map[string]claim) (bool, error) {
	var mu sync.Mutex
	before := m.written
	err := each(ctx, slices.Collect(maps.Keys(changes)), func(ctx context.Context, key string) error {
		c := changes[key]
		value, _ := json.Marshal(c) // texts and numbers
		revision, err := m.bucket.Load().keys.Update(ctx, claimKey+key, value, c.revision)
		if natsconn.IsConflict(err) {
			return nil // the next round sees who was quicker
		}
		mu.Lock()
		defer mu.Unlock()
		m.written = max(m.written, revision)
		return err
	})
	return m.written > before && err == nil, err
}
