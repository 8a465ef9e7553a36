package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/config"
	"callboard/bridge/extensions/nats/pool"
	"callboard/bridge/overlay/api"
	client "callboard/clients/go"
	"callboard/cmd/callboard/internal/bench/network"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"

	"github.com/nats-io/nats.go"
)

const fleetBrokers = 5

// whereabouts is which broker reads each robot, as a program learns it.
type whereabouts struct {
	mu     sync.Mutex
	from   map[string]api.BrokerID // its last reading
	up     map[string]api.BrokerID // by what the program was told; a robot that is away has none
	moves  int
	ups    int
	lastUp time.Time
}

func (w *whereabouts) take(event client.Event, at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch e := event.(type) {
	case *client.Notification:
		source, _, _ := api.ParseSourceWord(e.Source)
		if before, known := w.from[e.Robot]; !known {
			w.up[e.Robot] = source
		} else if before != source {
			w.moves++
		}
		w.from[e.Robot] = source
	case *client.Robot:
		switch e.State {
		case protocol.RobotAway:
			delete(w.up, e.Name())
		case protocol.RobotUp:
			w.up[e.Name()], _, _ = api.ParseSourceWord(e.Source)
			w.ups, w.lastUp = w.ups+1, at
		}
	}
}

// await waits until readings of all robots come from so many brokers, whose shares differ
// by one at most, and the program has been told so. It returns when it was told last.
func (w *whereabouts) await(ctx context.Context, robots, brokers int) (told time.Time, err error) {
	shares := map[api.BrokerID]int{}
	err = benchtest.Until(ctx, fmt.Sprintf("%d brokers have even shares", brokers), func() (bool, error) {
		w.mu.Lock()
		defer w.mu.Unlock()
		clear(shares)
		for _, id := range w.from {
			shares[id]++
		}
		counts := sorting.Sorted(maps.Values(shares))
		told = w.lastUp
		return len(w.from) == robots && len(counts) == brokers && counts[brokers-1]-counts[0] <= 1 && maps.Equal(w.from, w.up), nil
	})
	if err != nil {
		return told, fmt.Errorf("%w; they have %v", err, shares)
	}
	return told, nil
}

// counted returns the moves and the ups since it was called last.
func (w *whereabouts) counted() (moves, ups int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	moves, ups = w.moves, w.ups
	w.moves, w.ups = 0, 0
	return moves, ups
}

// startFleet starts brokers in a ring, and puts the robots into their fleet.
func (e *engineRun) startFleet(ctx context.Context, robots int) (*network.Network, error) {
	c := network.Config{Brokers: fleetBrokers, Every: true, Sources: slices.Repeat([]int{network.Nobody}, robots)}
	for i := range fleetBrokers {
		c.Links = append(c.Links, [2]int{i, (i + 1) % fleetBrokers})
	}
	n, servers, err := e.start(ctx, 3, "[pool]\nname = \"bench\"\n", c)
	if err != nil {
		return nil, err
	}
	if err := benchtest.Until(ctx, "the brokers know each other", func() (bool, error) {
		known, err := n.Metric("callboard_fleet_brokers")
		return known == fleetBrokers*fleetBrokers, err
	}); err != nil {
		return nil, err
	}
	conn, err := nats.Connect(servers.URL())
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	bucket, err := pool.Open(ctx, conn, "bench")
	if err != nil {
		return nil, err
	}
	players := make([]config.Player, robots)
	for i := range players {
		players[i] = config.Player{Address: n.Robots.Address(i), Robot: network.RobotName(i)}
	}
	return n, bucket.Add(ctx, players)
}

// fleet kills a broker and starts it again, while each robot gives a reading a second.
func (e *engineRun) fleet(ctx context.Context) error {
	robots := e.Int("robots")
	n, err := e.startFleet(ctx, robots)
	if err != nil {
		return err
	}
	w := &whereabouts{from: map[string]api.BrokerID{}, up: map[string]api.BrokerID{}}
	p, err := e.attach(ctx, n, "p", w.take)
	if err != nil {
		return err
	}
	stop := n.Robots.Start(ctx, float64(robots))
	defer stop()
	if _, err := w.await(ctx, robots, fleetBrokers); err != nil {
		return err
	}
	w.counted()
	var times [2][]time.Duration // until a broker that has died is done without, and one that has come has its share
	for i := range e.Int("kills") {
		b := n.Brokers()[1+i%(fleetBrokers-1)]
		for k, do := range []func() error{b.Kill, func() error { return b.Start(ctx) }} {
			began := time.Now()
			if err := do(); err != nil {
				return err
			}
			told, err := w.await(ctx, robots, fleetBrokers-1+k)
			if err != nil {
				return err
			}
			times[k] = append(times[k], told.Sub(began))
		}
	}
	e.tellTimes("fleet", "a broker dies, until all are up,", times[0])
	e.tellTimes("fleet", "a broker comes, until all are up,", times[1])
	moves, ups := w.counted()
	changes := float64(2 * e.Int("kills"))
	e.tell("fleet", "robots that move each time", float64(moves)/changes, "")
	e.tell("fleet", "a broker's share", float64(robots)/fleetBrokers, "")
	e.tell("fleet", "robots told away and up each time", float64(ups)/changes, "")
	stop()
	v, err := n.Rest(ctx, p)
	if err == nil && len(v.Faults) > 0 {
		err = errors.New(strings.Join(v.Faults, "\n"))
	}
	return err
}
