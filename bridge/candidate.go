//go:build !quick

package bridge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/drive/holds"
	"callboard/bridge/extensions/nats/natsstore"
	"callboard/bridge/overlay/api"
	"callboard/bridge/robots"

	"golang.org/x/sync/errgroup"
)

// candidate is one of the processes of a broker whose store is a stream. It follows the
// stream until it has the lease, and is the broker for a term.
type candidate struct {
	*Bridge
	stream *natsstore.Stream
	next   *life // restores, and is to be started

	unstoredHolds []robots.StoredHold // of its last term
	orders        holds.State         // likewise
}

func (b *Bridge) newCandidate() error {
	c := b.config.Config
	b.store.Restored() // let go of it: the stream says what there is
	p := &candidate{Bridge: b, stream: natsstore.New(natsstore.Config{
		Store: *c.Store, Broker: c.Broker.ID, URL: b.WebSocketURL(), Cache: b.store, Metrics: b.metrics, Logger: b.config.Logger,
	})}
	b.role, b.gate = p, newGate(p.why)
	b.gate.undecided = min(seconds(c.Store.Lease)+time.Second, maxUndecided)
	b.extra["store"] = func() any { return p.stream.Status() }
	return b.newPush(b.gate)
}

// maxUndecided is how long a client may wait for a process to become the broker: less
// than the libraries wait for a welcome.
const maxUndecided = 8 * time.Second

// why says why this process does not serve.
func (p *candidate) why() string {
	switch now := p.stream.Status(); {
	case now.Error != "":
		return "this process cannot use the broker's store: " + now.Error
	case now.Holder != "" && now.Holder != p.WebSocketURL():
		return "this process is a follower; the broker is at " + now.Holder
	}
	return "this process is waiting for the broker's lease"
}

// Replace implements natsstore.Follower.
func (p *candidate) Replace(records []api.Record) (err error) {
	if p.next, err = p.newLife(nil); err == nil {
		p.Restore(records)
	}
	return err
}

// Restore implements natsstore.Follower.
func (p *candidate) Restore(records []api.Record) { p.next.node.Restore(records) }

// Held implements natsstore.Follower.
func (p *candidate) Held() {
	p.gate.turnAway()
	for _, h := range p.unstoredHolds { // the other process may release the robot
		p.config.Logger.Warn("another process took over before a hold was stored; hold the robot again", "robot", h.Robot)
	}
	p.unstoredHolds = nil
}

func (p *candidate) run(ctx context.Context) error {
	all, running := errgroup.WithContext(ctx)
	all.Go(func() error { return p.push.Run(running) })
	all.Go(func() error {
		for running.Err() == nil {
			term, err := p.stream.Follow(running, p)
			if err == nil {
				err = p.serve(running, term)
			}
			if errors.Is(err, natsstore.ErrSteppedDown) {
				p.config.Logger.Error("this process is no longer the broker; it is now a follower", "why", err)
			} else if running.Err() == nil {
				return err
			}
		}
		return nil
	})
	return all.Wait()
}

// serve is the broker until ctx ends, or the term does.
func (p *candidate) serve(ctx context.Context, term *natsstore.Term) error {
	l := p.next
	p.next = nil
	storing, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	var store errgroup.Group
	store.Go(func() error { return term.Run(storing) })
	l.tenure = term
	l.stranded = func() bool {
		_, refused := term.Kept()
		return errors.Is(refused, natsstore.ErrSteppedDown)
	}
	l.node.Begin(term, term.Lost, nil)
	err := l.build(nil)
	if err != nil {
		err = fmt.Errorf("this process has become the broker and cannot serve: %w", err)
	} else {
		l.robots.InheritHolds(p.unstoredHolds)
		holds.Open(l.robots.Orders()).Merge(p.orders)
		p.life.Store(l)
		err = l.run(ctx, func(ctx context.Context) error {
			p.gate.open(l.node, nil)
			<-ctx.Done()
			why := "the broker is shutting down"
			if _, refused := term.Kept(); refused != nil {
				why = refused.Error()
			}
			p.gate.shut(why)
			return nil
		})
		p.life.Store(nil)
		p.unstoredHolds = l.robots.UnstoredHolds()
		p.orders = holds.Open(l.robots.Orders()).State()
	}
	closing := l.close() // before the lease is free: the next process may want the same ports
	stop()
	return errors.Join(cmp.Or(store.Wait(), err), closing)
}

func (p *candidate) close() error {
	p.stream.Close()
	return nil
}
