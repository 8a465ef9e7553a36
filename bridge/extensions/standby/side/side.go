// Package side is the role of a process in a standby pair. It follows the active side, and starts
// and stops its broker as the pair decides.
package side

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/clientapi/gate"
	"callboard/bridge/config"
	"callboard/bridge/extensions"
	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/pair"
	"callboard/bridge/link"
	"callboard/bridge/overlay/api"
	"callboard/bridge/push"
	"callboard/bridge/store"
	"callboard/internal/metric"
	"callboard/subscribe/protocol"

	"golang.org/x/sync/errgroup"

	"callboard/internal/concurrent"
)

// side is a broker that is one side of a pair. It is the pair's Role: what the
// pair tells it, it does in its own goroutine, one after the other.
type side struct {
	env  extensions.Environment
	gate *gate.Gate
	log  *slog.Logger
	pair *pair.Pair
	todo *orders

	courier *holdCourier

	// Of its goroutine:
	next *incarnation // restores, and is to be started
	at   uint64
	term standby.Term         // in which what the active tells beside counts
	asks *time.Timer          // has the active asked for what it is to tell beside
	told map[string]time.Time // when that was last asked for, by what
	stop func() error         // ends the life that has been started; nil: none has

	cold   atomic.Int64   // calls of rebuild that are not done
	behind atomic.Int64   // robots that do not follow the active, of a standby
	moving sync.WaitGroup // what has the network find the active side

	isLeaving atomic.Bool // this side has been asked to stop

	activeLimits concurrent.Pointer[string] // see shadow.Limits; nil: not known

	addressResult concurrent.Pointer[error] // of the last attempt to hold the virtual address; nil: none since becoming active
	commandResult concurrent.Pointer[error] // of standby.on_active; nil unless it failed since becoming active
}

// New returns one side of a pair: not active, with what its store has.
func New(env extensions.Environment) (extensions.Role, error) {
	s := &side{env: env, log: env.Logger, todo: newOrders()}
	why := func() string { return "this side of the pair is not active; the other is at " + s.OtherURL() }
	s.gate = gate.New(gate.Config{Why: why, Pair: s})
	if err := s.build(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (s *side) build() error {
	c := s.env.Config.Standby
	if err := s.checkTakeoverPorts(); err != nil {
		return err
	}
	var err error
	if s.courier, err = newHoldCourier(s); err != nil {
		return err
	}
	restored := s.env.Store.Restored()
	inner, err := s.env.Listen(c.Inner[0])
	if err != nil {
		return fmt.Errorf("cannot listen on %s for the other side: %w", c.Inner[0], err)
	}
	which := standby.A
	if c.Side == config.SideB {
		which = standby.B
	}
	p := pair.Config{
		ID: api.BrokerID(s.env.Config.Broker.ID), Side: which, Dir: s.env.Config.Broker.Data, Store: s.env.Store, Restored: restored,
		Inner: inner, OtherInner: c.Inner[1], OtherOuter: c.Outer, OuterTLS: s.hasTLS(), Heartbeat: seconds(c.Heartbeat), TakeOverAfter: seconds(c.TakeOverAfter),
		Dial: s.env.Dial, Reference: c.Reference, Role: s, OnHolds: s.courier.deliver, Metrics: s.env.Metrics, Clock: s.env.Clock, Logger: s.log,
	}
	if s.env.Config.Authenticates(config.Brokers) {
		p.Transport = s.env.Transport
	}
	if c.Witness != "" {
		if p.Witness, err = s.witness(c.Witness); err != nil {
			return errors.Join(err, inner.Close())
		}
	}
	if s.pair, err = pair.New(p); err != nil {
		return errors.Join(err, inner.Close())
	}
	if s.next, err = s.newIncarnation(); err != nil {
		return err
	}
	s.next.Node().Restore(restored.Records)
	s.at = s.env.Store.Position().Number
	s.env.Metrics.Func("callboard_standby_limits_differ", "1 if this standby's rules set other limits than the active side's.", func() float64 { return metric.Bool(s.limitsDiffer()) })
	s.env.Metrics.Func("callboard_standby_robots_unaligned", "Robots whose state would be reset if this standby took over now.", func() float64 { return float64(s.behind.Load()) })
	s.monitorAddress()
	return nil
}

// Gate implements extensions.Role.
func (s *side) Gate() *gate.Gate { return s.gate }

// AddRoutes implements extensions.Role.
func (s *side) AddRoutes(server *push.Config) {
	server.Pair = s.pair
	server.PairPath = pair.Path
	server.OtherSide = s.otherOrigin()
	server.Extra["standby"] = s.standing
	server.Actions["standby/switch"] = func(context.Context, []byte) (any, error) { return nil, s.switchOver() }
	server.Actions["standby/take-over"] = func(context.Context, []byte) (any, error) { return nil, s.pair.Lose() }
}

// DropUntrusted implements extensions.Linked.
func (s *side) DropUntrusted(t *link.TLS) { s.pair.DropUntrusted(t) }

// ClientArrived implements gate.Pair.
func (s *side) ClientArrived() { s.pair.OuterLives() }

// reportTerms passes new terms to the gate, until ctx ends.
func (s *side) reportTerms(ctx context.Context) {
	for {
		now, changed := s.pair.Status()
		s.gate.SetTerm(uint64(now.Term))
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// witness returns how the witness is called.
func (s *side) witness(id string) (func(context.Context) (pair.Messages, error), error) {
	c := s.env.Config
	cfg := link.Config{Self: api.BrokerID(c.Broker.ID), Transport: s.env.Transport, Registry: api.Mode(c.Registry.Mode)}
	find := func() (link.Neighbour, error) { // a reload may change its address
		witness, found := s.env.Process.Neighbour(id)
		if !found {
			return link.Neighbour{}, fmt.Errorf("the witness %q is not a neighbour", id)
		}
		return witness, nil
	}
	if _, err := find(); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (pair.Messages, error) {
		to, err := find()
		if err != nil {
			return nil, err
		}
		v, err := link.Call(ctx, cfg, to, c.Standby.Side, seconds(c.Standby.TakeOverAfter))
		if err != nil {
			return nil, err
		}
		return v, nil
	}, nil
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// Restore implements pair.Role.
func (s *side) Restore(number uint64, batch standby.Batch) {
	s.todo.put(func(context.Context) error { s.restore(number, batch); return nil })
}

// Wanted implements pair.Role.
func (s *side) Wanted(what string) {
	l := s.env.Process.Active()
	switch {
	case l == nil:
	case what == "":
		l.Node().TellAll()
	default:
		l.Robots().Tell(what)
	}
}

// Replace implements pair.Role.
func (s *side) Replace(with *store.Snapshot) {
	s.rebuild(func(ctx context.Context) error { return s.renew(ctx, with) })
}

// Begin implements pair.Role.
func (s *side) Begin(b *pair.Begun) {
	s.todo.put(func(ctx context.Context) error { return s.begin(ctx, b) })
}

// Stop implements pair.Role.
func (s *side) Stop() {
	s.shutGate()
	s.rebuild(s.end)
}

// rebuild has the broker made anew. Until that is done this side cannot take over at once.
func (s *side) rebuild(do func(context.Context) error) {
	s.cold.Add(1)
	s.todo.put(func(ctx context.Context) error {
		defer s.cold.Add(-1)
		return do(ctx)
	})
}

// Hangs implements pair.Role.
func (s *side) Hangs() bool {
	l := s.env.Process.Active()
	return l != nil && l.Node().Busy() > max(time.Second, seconds(s.env.Config.Broker.Heartbeat))
}

func (s *side) shutGate() {
	s.gate.Shut("this side of the pair is no longer active; the other is at " + s.OtherURL())
}

// Run runs the side until ctx ends. One that is active then leaves first, if the
// other side is in step.
func (s *side) Run(ctx context.Context, serveClients func(context.Context) error) error {
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() {
		s.leave()
		stop()
	})()
	all, running := errgroup.WithContext(serving)
	all.Go(func() error { return serveClients(running) })
	all.Go(func() error { return s.pair.Run(running) })
	all.Go(func() error { s.reportTerms(running); return nil })
	all.Go(func() error { s.warn(running); return nil })
	all.Go(func() error { s.courier.run(running); return nil })
	all.Go(func() error { return s.work(running) })
	err := all.Wait()
	if s.stop != nil {
		err = errors.Join(err, s.stop())
	}
	return errors.Join(err, s.drop())
}

// work does what the pair has told, one after the other.
func (s *side) work(ctx context.Context) error {
	if err := s.next.read(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	s.lookBehind()
	asks := time.AfterFunc(askEach, func() { s.todo.put(s.askAgain) })
	defer asks.Stop()
	s.asks = asks
	for {
		do := s.todo.take(ctx)
		if do == nil {
			return nil
		}
		err := do(ctx)
		if errors.Is(err, errLeft) {
			return nil // an error would stop the pair, which must still complete the handover
		}
		if err != nil {
			return err
		}
	}
}

// drop lets go of a broker that has only restored.
func (s *side) drop() error {
	if s.next == nil || s.next.stopReading == nil {
		return nil
	}
	return s.next.stopReading()
}

// restore hands on a batch that what was restored at first does not have.
func (s *side) restore(number uint64, b standby.Batch) {
	if number <= s.at {
		return
	}
	s.at = number
	s.next.Node().Restore(b.Records)
	s.follow(b)
}

// renew puts a broker that has restored a snapshot in the place of the one there was.
func (s *side) renew(ctx context.Context, with *store.Snapshot) error {
	l, err := s.newIncarnation()
	if err := errors.Join(err, s.drop()); err != nil {
		return err
	}
	l.Node().Restore(with.Records)
	s.next, s.at, s.term = l, with.At.Number, 0
	if err := l.read(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	s.lookBehind()
	return nil
}

// clientsFirst is how long links wait for the clients that are called at a takeover: those
// are connected already, and a link's handshake would take the processor from them.
const clientsFirst = 3 * time.Millisecond

// begin starts the broker, with all that it serves with.
func (s *side) begin(ctx context.Context, b *pair.Begun) error {
	l := s.next
	s.next = nil
	s.behind.Store(0)
	s.activeLimits.Store(nil)
	var sound []string // the robots with which it resumes in the active side's place
	if !b.StoreLost {
		sound = l.Robots().Sound()
	}
	hasMissed := s.term != 0 // readings of the other robots
	l.Node().Begin(b, b.StoreLost, sound)
	if err := l.Build(sideTenure{Begun: b, isStranded: &l.isStranded}, s.openLinksPort()); err != nil {
		return errors.Join(fmt.Errorf("this side has become active and cannot serve: %w", err), l.Close())
	}
	s.courier.resume(l)
	s.env.Process.SetActive(l.Broker)
	parts := extensions.Parts{
		Clients: func(ctx context.Context) error {
			<-ctx.Done()
			return nil
		},
		Robots: func(ctx context.Context) error {
			l.resumeRobots(ctx, sound, hasMissed)
			<-ctx.Done()
			return s.leaveRobots(l, b)
		},
	}
	if s.gate.HasListeners() {
		parts.LinksDelay = clientsFirst
	}
	s.gate.OpenSide(l.Node(), b.First, b.Newer) // hellos wait in the node's queue
	living, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() {
		err := l.Run(living, parts)
		if errors.Is(err, pair.ErrStopped) {
			err = nil
		}
		ended <- err
		if err != nil { // who cannot serve is not to be active
			s.todo.put(func(context.Context) error { return err })
		}
	}()
	s.stop = func() error {
		cancel()
		s.moving.Wait()
		s.addressResult.Store(nil)
		s.commandResult.Store(nil)
		err := <-ended
		s.shutGate()
		s.env.Process.SetActive(nil)
		s.courier.collect(l)
		return errors.Join(err, l.Close())
	}
	s.move(living)
	return nil
}

// end ends what begin has started. Unless this side is leaving, it then restores a new
// broker from the store.
func (s *side) end(ctx context.Context) error {
	if s.stop != nil {
		err := s.stop()
		if s.stop = nil; err != nil {
			return err
		}
	}
	if s.isLeaving.Load() {
		return errLeft
	}
	// The other side may wait for this one's voice, and that for the disk.
	s.await(seconds(s.env.Config.Standby.Heartbeat), func(now pair.Status) bool { return now.Serves })
	stored, err := s.env.Store.Snapshot()
	if err != nil {
		return err
	}
	return s.renew(ctx, stored)
}

// sides are where clients find the two, A first.
func (s *side) sides() []protocol.SideURL {
	own := s.pair.Outer()
	if own == "" {
		own = s.env.Address
	}
	all := []protocol.SideURL{{URL: s.wsURL(own)}, {URL: s.OtherURL()}}
	if s.env.Config.Standby.Side == config.SideB {
		all[0], all[1] = all[1], all[0]
	}
	return all
}

// OtherURL implements gate.Pair.
func (s *side) OtherURL() string { return s.wsURL(s.env.Config.Standby.Outer) }

// otherOrigin returns the origin of the other side's web UI.
func (s *side) otherOrigin() string {
	if s.hasTLS() {
		return "https://" + s.env.Config.Standby.Outer
	}
	return "http://" + s.env.Config.Standby.Outer
}

func (s *side) hasTLS() bool { return s.env.Config.TLS.Cert != "" }

func (s *side) wsURL(host string) string {
	if s.hasTLS() {
		return "wss://" + host + "/ws"
	}
	return "ws://" + host + "/ws"
}

// Close implements extensions.Role.
func (s *side) Close() error {
	if s.pair == nil {
		return nil
	}
	return s.pair.Close()
}
