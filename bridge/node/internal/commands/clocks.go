package commands

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"callboard/bridge/drive/expiry"
	"callboard/bridge/node/internal/peers"
	"callboard/bridge/overlay/api"
	"callboard/internal/deadline"
	"callboard/internal/wake"
)

const (
	sampleTime    = 5 * time.Second        // for another broker to report its clock
	sampleRetry   = 100 * time.Millisecond // while it is unreachable
	sampleRefresh = time.Second            // while its commands, poses or readings keep arriving
	sampleClear   = 2 * time.Minute        // on a route whose backlogs pause for it

	firstSampleWait = time.Second    // for which dated reports wait; a longer round trip makes them late anyway
	unknownAge      = 24 * time.Hour // of a date on a clock without a sample; it exceeds any useful timeout
)

// clockID names the clock of one incarnation of a broker.
type clockID struct {
	Broker      api.BrokerID `json:"broker"`
	Incarnation string       `json:"incarnation"`
}

type clockQuestion struct {
	Nonce string `json:"clock"`
	peers.Scope
}

type clockAnswer struct {
	Nonce string        `json:"nonce"` // call numbers repeat after a restart
	Clock clockID       `json:"clock"`
	Time  time.Duration `json:"time"`
}

// Clocks holds samples of the clocks of brokers that send commands, poses or readings here.
type Clocks struct {
	network *peers.Network
	own     clockID
	review  chan struct{} // holds one

	mu     sync.Mutex
	others map[clockID]remoteClock
}

// NewClocks registers the question "clock".
func NewClocks(network *peers.Network) *Clocks {
	c := &Clocks{network: network, own: clockID{network.ID, rand.Text()}, review: make(chan struct{}, 1), others: map[clockID]remoteClock{}}
	peers.Handle(network, "clock", func(_ context.Context, q *clockQuestion) ([]byte, error) {
		return json.Marshal(clockAnswer{Nonce: q.Nonce, Clock: c.own, Time: c.clockAt(time.Now())})
	})
	return c
}

type remoteClock struct {
	sample    expiry.Sample
	hasSample bool
	asked     time.Duration // when it was last requested

	firstWait    context.Context // ends with the first sample, or after firstSampleWait
	endFirstWait context.CancelFunc
	isAwaited    bool // firstWait had not ended when get returned this
}

// get returns what is known of a clock, and whether the caller should sample it.
func (c *Clocks) get(id clockID, now time.Duration) (r remoteClock, refresh bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, wasAsked := c.others[id]
	if !wasAsked {
		c.forgetUnused(now)
		r.firstWait, r.endFirstWait = context.WithTimeout(c.network.Lifetime, firstSampleWait)
	}
	r.isAwaited = !r.hasSample && r.firstWait.Err() == nil
	if refresh = !wasAsked || now-r.asked > sampleRefresh; refresh {
		r.asked = now
		c.others[id] = r
	}
	return r, refresh
}

// add records a sample and returns the best one.
func (c *Clocks) add(id clockID, s expiry.Sample) expiry.Sample {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := s.Asked
	r, isKnown := c.others[id]
	if !isKnown {
		c.forgetUnused(now)
	}
	if r.hasSample {
		s = s.Best(r.sample)
	}
	if r.endFirstWait != nil {
		r.endFirstWait()
	}
	c.others[id] = remoteClock{sample: s, hasSample: true, asked: max(now, r.asked)}
	return s
}

// forgetUnused requires c.mu.
func (c *Clocks) forgetUnused(now time.Duration) {
	maps.DeleteFunc(c.others, func(_ clockID, r remoteClock) bool { return now-r.asked > longestTTL })
}

// Wake reviews the reachable brokers. It never waits.
func (c *Clocks) Wake() { wake.Signal(c.review) }

// Run samples the clock of each broker as it becomes reachable, and then now and again, until ctx ends.
// By the time of its first command, the requests may wait in a queue.
func (c *Clocks) Run(ctx context.Context) {
	ticker := time.NewTicker(sampleClear)
	defer ticker.Stop()
	var sampled []api.BrokerID
	isDue := false
	for {
		reachable, err := c.network.ReachableUrgently(ctx)
		if err != nil {
			return
		}
		for _, broker := range reachable {
			if !slices.Contains(sampled, broker) {
				c.network.Running.Go(func() { c.sampleNewBroker(ctx, broker) })
			} else if isDue {
				c.network.Running.Go(func() { c.sampleOnClearRoute(ctx, broker) })
			}
		}
		sampled = reachable
		select {
		case <-c.review:
			isDue = false
		case <-ticker.C:
			isDue = true
		case <-ctx.Done():
			return
		}
	}
}

func (c *Clocks) clockAt(t time.Time) time.Duration {
	return time.Duration(c.network.Clock.MicroAt(t)) * time.Microsecond
}

// Date returns a local time as other brokers can compare it.
func (c *Clocks) Date(t time.Time) expiry.Date {
	return expiry.Date{Incarnation: c.own.Incarnation, Time: c.clockAt(t)}
}

// LocalTime returns a local time no later than another broker's date, and never waits. Until that
// broker's clock has been sampled, the time is long ago. If pending is not nil, the first sample
// is in flight: call LocalTime again once it is closed.
func (c *Clocks) LocalTime(broker api.BrokerID, date expiry.Date) (at time.Time, pending <-chan struct{}) {
	id := clockID{broker, date.Incarnation}
	now := time.Now()
	r, refresh := c.get(id, c.clockAt(now))
	if refresh {
		c.sampleSoon(id)
	}
	if r.hasSample {
		return now.Add(-r.sample.Age(date.Time, c.clockAt(now))), nil
	}
	if r.isAwaited {
		pending = r.firstWait.Done()
	}
	return now.Add(-unknownAge), pending
}

// sampleNewBroker samples twice, because the first sample competes with the urgent messages that a new broker gets.
func (c *Clocks) sampleNewBroker(ctx context.Context, broker api.BrokerID) {
	c.sampleOnClearRoute(ctx, broker)
	if deadline.Pause(ctx, sampleRefresh) {
		c.sampleOnClearRoute(ctx, broker)
	}
}

// sampleOnClearRoute takes a sample that has waited in no link's queue. On failure, the old sample stays valid.
func (c *Clocks) sampleOnClearRoute(ctx context.Context, broker api.BrokerID) {
	ctx, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()
	_, _ = c.network.ClearRoute(ctx, broker, clockQuestion{Nonce: rand.Text()}) // the pause must end in any case
	_, _ = c.sample(ctx, clockID{Broker: broker}, c.network.AskOnClearRoute)
}

// askUrgently is the usual way to ask for a sample.
func (c *Clocks) askUrgently(ctx context.Context, broker api.BrokerID, question any) (json.RawMessage, error) {
	return c.network.AskUrgently(ctx, broker, "", question)
}

// sampleSoon samples a clock in the background. On failure, the old sample stays valid.
func (c *Clocks) sampleSoon(id clockID) {
	c.network.Running.Go(func() { _, _ = c.sample(c.network.Lifetime, id, c.askUrgently) })
}

// localTime returns a local time no later than when a clock showed issued.
func (c *Clocks) localTime(ctx context.Context, id clockID, issued, lifetime time.Duration) (time.Time, error) {
	now := time.Now()
	switch {
	case id == clockID{}: // stored by an older release
		return now, nil
	case id == c.own:
		return now.Add(issued - c.clockAt(now)), nil
	case id.Broker == c.own.Broker:
		return now, errRestarted(id)
	}
	r, refresh := c.get(id, c.clockAt(now))
	s := r.sample
	if !r.hasSample || s.Age(issued, c.clockAt(now)) >= lifetime {
		if fresh, err := c.sample(ctx, id, c.askUrgently); err == nil {
			s = fresh
		} else if !r.hasSample {
			return now, err
		}
	} else if refresh {
		c.sampleSoon(id)
	}
	now = time.Now()
	return now.Add(-s.Age(issued, c.clockAt(now))), nil
}

// sample reads another broker's clock. An id without an incarnation stands for the present one.
func (c *Clocks) sample(ctx context.Context, id clockID, ask func(context.Context, api.BrokerID, any) (json.RawMessage, error)) (expiry.Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()
	for {
		nonce, asked := rand.Text(), c.clockAt(time.Now())
		body, err := ask(ctx, id.Broker, clockQuestion{Nonce: nonce})
		var a clockAnswer
		if err == nil && json.Unmarshal(body, &a) == nil && a.Nonce == nonce {
			if a.Clock.Broker != id.Broker || id.Incarnation != "" && a.Clock != id {
				return expiry.Sample{}, errRestarted(id)
			}
			return c.add(a.Clock, expiry.Sample{Asked: asked, Remote: a.Time, RoundTrip: c.clockAt(time.Now()) - asked}), nil
		}
		select {
		case <-time.After(sampleRetry):
		case <-ctx.Done():
			return expiry.Sample{}, fmt.Errorf("broker %s, which accepted it, did not answer in time", id.Broker)
		}
	}
}

func errRestarted(id clockID) error {
	return fmt.Errorf("broker %s, which accepted it, has restarted or been taken over", id.Broker)
}
