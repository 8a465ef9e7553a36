// Package spare is the role of a process whose store is a NATS stream. It follows the stream
// until it has the lease, and is then the broker for a term.
package spare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"callboard/bridge/clientapi/gate"
	"callboard/bridge/drive/holds"
	"callboard/bridge/extensions"
	"callboard/bridge/extensions/nats/natsstore"
	"callboard/bridge/overlay/api"
	"callboard/bridge/push"
	"callboard/bridge/robots"

	"golang.org/x/sync/errgroup"

	"callboard/internal/concurrent"
)

// candidate implements extensions.Role.
type candidate struct {
	env    extensions.Environment
	gate   *gate.Gate
	stream *natsstore.Stream

	next extensions.Broker                  // restores, and is to be started
	term concurrent.Pointer[natsstore.Term] // the latest in which it has served

	unstoredHolds []robots.StoredHold // of its last term
	orders        holds.State         // likewise
}

// New returns the role of a process with a [store] table.
func New(env extensions.Environment) extensions.Role {
	c := env.Config
	env.Store.Restored() // let go of it: the stream says what there is
	p := &candidate{env: env, stream: natsstore.New(natsstore.Config{
		Store: *c.Store, Broker: c.Broker.ID, URL: env.URL, Cache: env.Store, Metrics: env.Metrics, Logger: env.Logger,
	})}
	lease := time.Duration(c.Store.Lease * float64(time.Second))
	p.gate = gate.New(gate.Config{Why: p.why, Undecided: min(lease+time.Second, maxUndecided)})
	return p
}

func (p *candidate) Gate() *gate.Gate { return p.gate }

func (p *candidate) AddRoutes(server *push.Config) {
	server.Extra["store"] = func() any { return p.stream.Status() }
}

func (p *candidate) Ready() error { return nil }

// maxUndecided is how long a client may wait for a process to become the broker: less
// than the libraries wait for a welcome.
const maxUndecided = 8 * time.Second

// why says why this process does not serve.
func (p *candidate) why() string {
	switch now := p.stream.Status(); {
	case now.Error != "":
		return "this process cannot use the broker's store: " + now.Error
	case now.Holder != "" && now.Holder != p.env.URL:
		return "this process is a follower; the broker is at " + now.Holder
	}
	return "this process is waiting for the broker's lease"
}

// isStranded reports whether the broker has lost its store. Only a broker that has served asks.
func (p *candidate) isStranded() bool {
	_, refused := p.term.Load().Kept()
	return errors.Is(refused, natsstore.ErrSteppedDown)
}

// Replace implements natsstore.Follower.
func (p *candidate) Replace(records []api.Record) (err error) {
	if p.next, err = p.env.Process.NewBroker(extensions.Hooks{IsStranded: p.isStranded}); err == nil {
		p.Restore(records)
	}
	return err
}

// Restore implements natsstore.Follower.
func (p *candidate) Restore(records []api.Record) { p.next.Node().Restore(records) }

// Held implements natsstore.Follower.
func (p *candidate) Held() {
	p.gate.TurnAway()
	for _, h := range p.unstoredHolds { // the other process may release the robot
		p.env.Logger.Warn("another process took over before a hold was stored; hold the robot again", "robot", h.Robot)
	}
	p.unstoredHolds = nil
}

func (p *candidate) Run(ctx context.Context, serveClients func(context.Context) error) error {
	all, running := errgroup.WithContext(ctx)
	all.Go(func() error { return serveClients(running) })
	all.Go(func() error {
		for running.Err() == nil {
			term, err := p.stream.Follow(running, p)
			if err == nil {
				err = p.serve(running, term)
			}
			if errors.Is(err, natsstore.ErrSteppedDown) {
				p.env.Logger.Error("this process is no longer the broker; it is now a follower", "why", err)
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
	p.term.Store(term)
	l.Node().Begin(term, term.Lost, nil)
	err := l.Build(term, nil)
	if err != nil {
		err = fmt.Errorf("this process has become the broker and cannot serve: %w", err)
	} else {
		l.Robots().InheritHolds(p.unstoredHolds)
		holds.Open(l.Robots().Orders()).Merge(p.orders)
		p.env.Process.SetActive(l)
		admitClients := func(ctx context.Context) error {
			p.gate.Open(l.Node())
			<-ctx.Done()
			why := "the broker is shutting down"
			if _, refused := term.Kept(); refused != nil {
				why = refused.Error()
			}
			p.gate.Shut(why)
			return nil
		}
		err = l.Run(ctx, extensions.Parts{Clients: admitClients})
		p.env.Process.SetActive(nil)
		p.unstoredHolds = l.Robots().UnstoredHolds()
		p.orders = holds.Open(l.Robots().Orders()).State()
	}
	closing := l.Close() // before the lease is free: the next process may want the same ports
	stop()
	return errors.Join(cmp.Or(store.Wait(), err), closing)
}

func (p *candidate) Close() error {
	p.stream.Close()
	return nil
}
