package gateway

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"sync"
	"time"

	"callboard/bridge/clientapi"
	"callboard/internal/wake"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// lossLogInterval is the shortest time between two summaries of a program's lost matches.
const lossLogInterval = time.Second

// ackRetry is how often withheld acknowledgements are reconsidered while nothing happens.
const ackRetry = 100 * time.Millisecond

// subscriber is one program's client of the broker, without an id. Each program has its own, so
// that a slow one fills only its own inbox.
type subscriber struct {
	broker  clientapi.Broker
	robots  []string       // of the port; none: all
	now     func() float64 // the port's time, in s
	client  server.Client
	log     *slog.Logger
	wake    chan struct{} // holds one: run has work
	stop    func()        // ends run and waits for it
	backlog backlog

	mu      sync.Mutex
	jobs    []job
	numbers int
	asked   map[string]*watched // by id at the broker
	watched map[string]*watched // by condition
	acks    map[string]uint64   // by source: received and not yet acknowledged
	closed  bool                // the broker has ended the connection
	polled  bool                // GET_ENTRY has come since the last acknowledgement
}

// job is a request to the broker.
type job struct {
	subscribe   *watched
	unsubscribe string // an id
}

func newSubscriber(broker clientapi.Broker, robots []string, now func() float64, client server.Client, log *slog.Logger) *subscriber {
	return &subscriber{
		broker: broker, robots: robots, now: now, client: client, log: log, wake: make(chan struct{}, 1),
		asked: map[string]*watched{}, watched: map[string]*watched{}, acks: map[string]uint64{},
	}
}

// start gives the subscriber a goroutine, since the broker may block its clients.
func (s *subscriber) start() {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.run(ctx) })
	s.stop = func() {
		cancel()
		running.Wait()
		s.backlog.abandon()
		s.logLosses()
	}
}

// subscribe answers the call once the broker has taken the condition.
func (s *subscriber) subscribe(key string, c *server.Call) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.watched[key]
	switch {
	case w != nil && w.taken:
		c.Ack(w.entry())
	case w != nil:
		w.calls = append(w.calls, c)
	case len(s.watched) >= maxConditions:
		s.logRefusal(key, fmt.Sprintf("too many conditions; a program can have %d", maxConditions))
		c.Nack(nil)
	default:
		s.numbers++
		w = &watched{key: key, id: "k" + strconv.Itoa(s.numbers), calls: []*server.Call{c}}
		s.watched[key] = w
		s.asked[w.id] = w
		s.enqueue(job{subscribe: w})
	}
}

// entry answers GET_ENTRY. It lets the broker send more, since a program that only polls
// never takes its matches.
func (s *subscriber) entry(key string) *iface.BlackboardEntry {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watched[key]; w != nil {
		s.polled = true
		s.signal()
		return w.entry()
	}
	return &iface.BlackboardEntry{Key: iface.CString(""), Group: iface.CString("")} // as Player's for a key that is not set
}

func (s *subscriber) unsubscribe(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.watched[key]; w != nil {
		s.forget(w)
		s.enqueue(job{unsubscribe: w.id})
	}
}

func (s *subscriber) unsubscribeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.watched {
		s.forget(w)
		s.enqueue(job{unsubscribe: w.id})
	}
}

// refuse ends a condition that the broker has refused.
func (s *subscriber) refuse(id, why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if w := s.asked[id]; w != nil {
		s.endCondition(w, why)
	}
}

// refuseRenewals ends the conditions that wait for a connection that the broker has refused.
func (s *subscriber) refuseRenewals(why string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, w := range s.asked {
		if w.renewing {
			s.endCondition(w, why)
		}
	}
}

// endCondition disconnects the program if the condition was accepted. Player has no message
// that withdraws one, and the program may be driving until it matches. mu is held.
func (s *subscriber) endCondition(w *watched, why string) {
	s.forget(w)
	if !w.taken {
		s.logRefusal(w.key, why)
		return
	}
	s.log.Warn("a Player program has lost a condition and is disconnected", slog.String("condition", w.key), slog.String("error", why))
	s.client.Disconnect()
}

// forget removes a condition and refuses its unanswered calls. mu is held.
func (s *subscriber) forget(w *watched) {
	delete(s.watched, w.key)
	delete(s.asked, w.id)
	for _, c := range w.calls {
		c.Nack(nil)
	}
	w.calls = nil
}

// enqueue is called with mu held.
func (s *subscriber) enqueue(j job) {
	s.jobs = append(s.jobs, j)
	s.signal()
}

func (s *subscriber) signal() { wake.Signal(s.wake) }

// run makes all calls to the broker, until ctx ends.
func (s *subscriber) run(ctx context.Context) {
	var conn uint64
	disconnect := func() {
		if conn != 0 {
			s.broker.Disconnect(conn, clientapi.Ending{Closed: true})
			conn = 0
		}
	}
	defer disconnect()
	var ackDue, logDue <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-ackDue:
			ackDue = nil
		case <-logDue:
			logDue = nil
		}
		jobs, renewals, closed := s.takeJobs()
		if closed {
			disconnect()
		}
		if len(renewals) > 0 {
			conn = s.renew(ctx, renewals)
		}
		for _, j := range jobs {
			conn = s.perform(ctx, conn, j)
		}
		if withheld := s.acknowledge(ctx, conn); withheld && ackDue == nil {
			ackDue = time.After(ackRetry)
		}
		if logDue == nil && s.logLosses() {
			logDue = time.After(lossLogInterval)
		}
	}
}

// takeJobs returns the waiting jobs. If the connection was closed, it also returns the conditions to renew.
func (s *subscriber) takeJobs() (jobs []job, renewals []protocol.Subscription, closed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	jobs = s.jobs
	closed = s.closed
	s.jobs = nil
	s.closed = false
	if !closed {
		return jobs, nil, false
	}
	jobs = nil
	clear(s.acks)
	for _, w := range s.asked {
		w.renewing = w.taken
		if w.taken {
			renewals = append(renewals, s.subscriptionOf(w))
		} else {
			jobs = append(jobs, job{subscribe: w})
		}
	}
	return jobs, renewals, true
}

func (s *subscriber) subscriptionOf(w *watched) protocol.Subscription {
	return protocol.Subscription{ID: w.id, Condition: w.key, Robots: s.robots, Trigger: protocol.TriggerRising, Select: namedIn(w.key)}
}

// connect returns a new connection to the broker, or 0 and an error.
func (s *subscriber) connect(ctx context.Context, hello protocol.Hello) (uint64, error) {
	conn := s.broker.Connect(outbox{s}, "gateway")
	if err := s.broker.Hello(ctx, conn, hello, clientapi.Grant{Subscribe: true}); err != nil {
		s.broker.Disconnect(conn, clientapi.Ending{Closed: true})
		return 0, err
	}
	return conn, nil
}

// renew returns a new connection that has the conditions, or 0. They go into the hello, because
// only there does the broker also report that a condition is not blind.
func (s *subscriber) renew(ctx context.Context, renewals []protocol.Subscription) uint64 {
	conn, err := s.connect(ctx, protocol.Hello{Subscriptions: renewals, Blind: true})
	if err != nil && ctx.Err() == nil {
		s.refuseRenewals(protocol.ProblemOf(err).Message)
	}
	return conn
}

// perform does a job, and returns the connection. It makes one if conn is 0.
func (s *subscriber) perform(ctx context.Context, conn uint64, j job) uint64 {
	w := j.subscribe
	if w == nil {
		if conn != 0 {
			_ = s.broker.Unsubscribe(ctx, conn, protocol.Unsubscribe{ID: j.unsubscribe}) // there may be none any more
		}
		return conn
	}
	var err error
	if conn == 0 {
		conn, err = s.connect(ctx, protocol.Hello{})
	}
	if err == nil {
		err = s.broker.Subscribe(ctx, conn, protocol.Subscribe{Subscription: s.subscriptionOf(w)})
	}
	if err != nil && ctx.Err() == nil {
		s.refuse(w.id, protocol.ProblemOf(err).Message)
	}
	return conn
}

// acknowledge lets the broker send more, unless the program has yet to take earlier matches.
// A program that awaits a reply cannot take any, and a waiting replay would not answer it.
func (s *subscriber) acknowledge(ctx context.Context, conn uint64) (withheld bool) {
	s.mu.Lock()
	withheld = !s.polled && s.backlog.holdsBroker() && !s.client.AwaitsReply()
	s.polled = false
	acks := s.acks
	if withheld || len(acks) == 0 || conn == 0 {
		s.mu.Unlock()
		return withheld
	}
	s.acks = map[string]uint64{}
	s.mu.Unlock()
	for source, num := range acks {
		_ = s.broker.Ack(ctx, conn, protocol.Ack{Op: protocol.OpAck, Source: source, Num: num}) // fails only at shutdown
	}
	return false
}

func (s *subscriber) logRefusal(key, why string) {
	shortKey := fmt.Sprintf("%.4096s", key) // a refused key can have any length
	s.log.Warn("the condition of a Player program is refused", slog.String("condition", shortKey), slog.String("error", why))
}

// logLosses reports whether it had any to log.
func (s *subscriber) logLosses() bool {
	losses := s.backlog.takeLosses()
	for reason, count := range losses {
		s.log.Warn("a Player program has lost matches", slog.Int("count", count), slog.String("reason", reason))
	}
	return len(losses) > 0
}
