package bridge

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/extensions/standby"
	"callboard/bridge/extensions/standby/pair"
	"callboard/bridge/link"
	"callboard/bridge/overlay/api"
	"callboard/bridge/store"
	"callboard/internal/metric"
	"callboard/subscribe/protocol"

	"golang.org/x/sync/errgroup"
)

// side is a broker that is one side of a pair. It is the pair's Role: what the
// pair tells it, it does in its own goroutine, one after the other.
type side struct {
	*Bridge
	log  *slog.Logger
	pair *pair.Pair
	todo *orders

	courier *holdCourier

	// Of its goroutine:
	next *life // restores, and is to be started
	at   uint64
	term standby.Term         // in which what the active tells beside counts
	asks *time.Timer          // has the active asked for what it is to tell beside
	told map[string]time.Time // when that was last asked for, by what
	stop func() error         // ends the life that has been started; nil: none has

	cold   atomic.Int64   // calls of rebuild that are not done
	behind atomic.Int64   // robots that do not follow the active, of a standby
	moving sync.WaitGroup // what has the network find the active side

	isLeaving atomic.Bool // this side has been asked to stop

	activeLimits atomic.Pointer[string] // see shadow.Limits; nil: not known

	addressResult atomic.Pointer[error] // of the last attempt to hold the virtual address; nil: none since becoming active
	commandResult atomic.Pointer[error] // of standby.on_active; nil unless it failed since becoming active
}

// newSide makes one side of a pair: not active, with what its store has.
func (b *Bridge) newSide() error {
	c := b.config.Config.Standby
	s := &side{Bridge: b, log: b.config.Logger, todo: newOrders()}
	b.side, b.role = s, s
	b.gate = newGate(func() string { return "this side of the pair is not active; the other is at " + s.otherURL() })
	b.gate.side = s
	b.extra["standby"] = s.standing
	if err := s.checkTakeoverPorts(); err != nil {
		return err
	}
	var err error
	if s.courier, err = newHoldCourier(s); err != nil {
		return err
	}
	restored := b.store.Restored()
	inner, err := b.config.host().Listen(c.Inner[0])
	if err != nil {
		return fmt.Errorf("cannot listen on %s for the other side: %w", c.Inner[0], err)
	}
	which := standby.A
	if c.Side == config.SideB {
		which = standby.B
	}
	p := pair.Config{
		ID: api.BrokerID(b.config.Config.Broker.ID), Side: which, Dir: b.config.Config.Broker.Data, Store: b.store, Restored: restored,
		Inner: inner, OtherInner: c.Inner[1], OtherOuter: c.Outer, OuterTLS: b.tls, Heartbeat: seconds(c.Heartbeat), TakeOverAfter: seconds(c.TakeOverAfter),
		Reference: c.Reference, Role: s, OnHolds: s.courier.deliver, Metrics: b.metrics, Clock: b.clock, Logger: b.config.Logger,
	}
	if host := b.config.Host; host != nil {
		p.Dial = host.Dial
	}
	if c.Witness != "" {
		if p.Witness, err = s.witness(c.Witness); err != nil {
			return errors.Join(err, inner.Close())
		}
	}
	if s.pair, err = pair.New(p); err != nil {
		return errors.Join(err, inner.Close())
	}
	if s.next, err = b.newLife(nil); err != nil {
		return err
	}
	s.next.node.Restore(restored.Records)
	s.at = b.store.Position().Number
	b.metrics.Func("callboard_standby_limits_differ", "1 if this standby's rules set other limits than the active side's.", func() float64 { return metric.Bool(s.limitsDiffer()) })
	b.metrics.Func("callboard_standby_robots_unaligned", "Robots whose state would be reset if this standby took over now.", func() float64 { return float64(s.behind.Load()) })
	s.monitorAddress()
	return b.newPush(s.gate)
}

// witness returns how the witness is called.
func (s *side) witness(id string) (func(context.Context) (pair.Messages, error), error) {
	c := s.config.Config
	cfg := link.Config{Self: api.BrokerID(c.Broker.ID), Transport: currentTransport{bridge: s.Bridge}, Registry: api.Mode(c.Registry.Mode)}
	find := func() (link.Neighbour, error) { // a reload may change its address
		all := s.settings.Load().Neighbours
		i := slices.IndexFunc(all, func(n config.Neighbour) bool { return n.ID == id })
		if i < 0 {
			return link.Neighbour{}, fmt.Errorf("the witness %q is not a neighbour", id)
		}
		return neighbours(all)[i], nil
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
	l := s.life.Load()
	switch {
	case l == nil:
	case what == "":
		l.node.TellAll()
	default:
		l.robots.Tell(what)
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
	l := s.life.Load()
	return l != nil && l.node.Busy() > max(time.Second, seconds(s.config.Config.Broker.Heartbeat))
}

func (s *side) shutGate() {
	s.gate.shut("this side of the pair is no longer active; the other is at " + s.otherURL())
}

// run runs the side until ctx ends. One that is active then leaves first, if the
// other side is in step.
func (s *side) run(ctx context.Context) error {
	serving, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() {
		s.leave()
		stop()
	})()
	all, running := errgroup.WithContext(serving)
	all.Go(func() error { return s.push.Run(running) })
	all.Go(func() error { return s.pair.Run(running) })
	all.Go(func() error { s.gate.follow(running); return nil })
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
	if s.next == nil || s.next.reads == nil {
		return nil
	}
	return s.next.reads()
}

// restore hands on a batch that what was restored at first does not have.
func (s *side) restore(number uint64, b standby.Batch) {
	if number <= s.at {
		return
	}
	s.at = number
	s.next.node.Restore(b.Records)
	s.follow(b)
}

// renew puts a broker that has restored a snapshot in the place of the one there was.
func (s *side) renew(ctx context.Context, with *store.Snapshot) error {
	l, err := s.newLife(nil)
	if err := errors.Join(err, s.drop()); err != nil {
		return err
	}
	l.node.Restore(with.Records)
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
	if !b.StoreLost {
		l.sound = l.robots.Sound()
	}
	l.missed = s.term != 0
	s.grantTenure(l, b)
	l.node.Begin(b, b.StoreLost, l.sound)
	if err := l.build(s.openLinksPort()); err != nil {
		return errors.Join(fmt.Errorf("this side has become active and cannot serve: %w", err), l.close())
	}
	s.courier.resume(l)
	s.life.Store(l)
	if s.gate.listened() {
		l.linksRest = clientsFirst
	}
	s.gate.open(l.node, b) // hellos wait in the node's queue
	living, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() {
		err := l.run(living, func(ctx context.Context) error {
			<-ctx.Done()
			return nil
		})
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
		s.life.Store(nil)
		s.courier.collect(l)
		return errors.Join(err, l.close())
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
	s.await(seconds(s.config.Config.Standby.Heartbeat), func(now pair.Status) bool { return now.Serves })
	stored, err := s.store.Snapshot()
	if err != nil {
		return err
	}
	return s.renew(ctx, stored)
}

// sides are where clients find the two, A first.
func (s *side) sides() []protocol.SideURL {
	own := s.pair.Outer()
	if own == "" {
		own = s.listener.Addr().String()
	}
	all := []protocol.SideURL{{URL: s.wsURL(own)}, {URL: s.otherURL()}}
	if s.config.Config.Standby.Side == config.SideB {
		all[0], all[1] = all[1], all[0]
	}
	return all
}

func (s *side) otherURL() string { return s.wsURL(s.config.Config.Standby.Outer) }

// otherOrigin returns the origin of the other side's web UI.
func (s *side) otherOrigin() string {
	if s.tls {
		return "https://" + s.config.Config.Standby.Outer
	}
	return "http://" + s.config.Config.Standby.Outer
}

func (s *side) wsURL(host string) string {
	if s.tls {
		return "wss://" + host + "/ws"
	}
	return "ws://" + host + "/ws"
}

func (s *side) close() error {
	if s.pair == nil {
		return nil
	}
	return s.pair.Close()
}
