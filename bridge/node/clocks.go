package node

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"sync"
	"time"

	"callboard/bridge/internal/transit"
	"callboard/bridge/overlay"
)

const (
	sampleTime    = 5 * time.Second        // for another broker to report its clock
	sampleRetry   = 100 * time.Millisecond // while it is unreachable
	sampleRefresh = time.Second            // while its commands keep arriving
)

// clockID names the clock of one incarnation of a broker.
type clockID struct {
	Broker      overlay.BrokerID `json:"broker"`
	Incarnation string           `json:"incarnation"`
}

// clockAnswer answers question.Clock.
type clockAnswer struct {
	Nonce string        `json:"nonce"` // call numbers repeat after a restart
	Clock clockID       `json:"clock"`
	Time  time.Duration `json:"time"`
}

// clocks holds samples of the clocks of brokers that send commands here.
type clocks struct {
	once        sync.Once
	incarnation string // of this broker

	mu     sync.Mutex
	others map[clockID]remoteClock
}

type remoteClock struct {
	sample transit.Sample
	asked  time.Duration // when it was last requested
}

// get returns the sample of a clock, and whether the caller should refresh it.
func (c *clocks) get(id clockID, now time.Duration) (s transit.Sample, known, refresh bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, known := c.others[id]
	if refresh = known && now-r.asked > sampleRefresh; refresh {
		c.others[id] = remoteClock{r.sample, now}
	}
	return r.sample, known, refresh
}

// add records a sample and returns the best one.
func (c *clocks) add(id clockID, s transit.Sample) transit.Sample {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := s.Asked
	if r, known := c.others[id]; known {
		s = s.Best(r.sample)
	} else {
		maps.DeleteFunc(c.others, func(_ clockID, r remoteClock) bool { return now-r.asked > longestTTL })
	}
	if c.others == nil {
		c.others = map[clockID]remoteClock{}
	}
	c.others[id] = remoteClock{s, now}
	return s
}

func (n *Node) clockID() clockID {
	c := &n.commands.clocks
	c.once.Do(func() { c.incarnation = rand.Text() })
	return clockID{n.config.Overlay.ID, c.incarnation}
}

func (n *Node) clockAt(t time.Time) time.Duration {
	return time.Duration(n.config.Clock.MicroAt(t)) * time.Microsecond
}

// localTime returns a local time no later than when a clock showed issued.
func (n *Node) localTime(ctx context.Context, id clockID, issued, lifetime time.Duration) (time.Time, error) {
	now := time.Now()
	switch own := n.clockID(); {
	case id == clockID{}: // stored by an older release
		return now, nil
	case id == own:
		return now.Add(issued - n.clockAt(now)), nil
	case id.Broker == own.Broker:
		return now, errRestarted(id)
	}
	s, known, refresh := n.commands.clocks.get(id, n.clockAt(now))
	if !known || !s.Suffices(issued, n.clockAt(now), lifetime) {
		if fresh, err := n.sample(ctx, id); err == nil {
			s = fresh
		} else if !known {
			return now, err
		}
	} else if refresh {
		n.running.Go(func() { _, _ = n.sample(n.peers.Lifetime, id) }) // on failure the old sample stays valid
	}
	now = time.Now()
	return now.Add(-s.Age(issued, n.clockAt(now))), nil
}

// sample reads another broker's clock.
func (n *Node) sample(ctx context.Context, id clockID) (transit.Sample, error) {
	ctx, cancel := context.WithTimeout(ctx, sampleTime)
	defer cancel()
	for {
		nonce, asked := rand.Text(), n.clockAt(time.Now())
		body, err := n.askBroker(ctx, id.Broker, "", question{Clock: nonce})
		var a clockAnswer
		if err == nil && json.Unmarshal(body, &a) == nil && a.Nonce == nonce {
			if a.Clock != id {
				return transit.Sample{}, errRestarted(id)
			}
			return n.commands.clocks.add(id, transit.Sample{Asked: asked, Remote: a.Time}), nil
		}
		select {
		case <-time.After(sampleRetry):
		case <-ctx.Done():
			return transit.Sample{}, fmt.Errorf("broker %s, which accepted it, did not answer in time", id.Broker)
		}
	}
}

func errRestarted(id clockID) error {
	return fmt.Errorf("broker %s, which accepted it, has restarted or been taken over", id.Broker)
}
