package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
	"callboard/worlds"

	"golang.org/x/sync/errgroup"
)

// Subscriptions of a robot's program.
const (
	subPose  = "pose"  // every pose of its robot
	subFront = "front" // the free distance ahead
	subNear  = "near"  // any robot of the fleet that comes near something
)

// commandTime is the lifetime of a steering command.
const commandTime = 500 * time.Millisecond

// guide is the client of one robot. It steers the robot and attaches to the broker that covers
// the robot's position.
type guide struct {
	n      *Cluster
	robot  string
	client *callboard.Client
	steer  *steering // nil: the robot drives by itself
	ended  atomic.Bool

	// Owned by the event goroutine.
	cell   int    // index of the target broker; -1 if unknown
	source string // identifier of the broker that reads its robot
	delays delays
	roam   *Handover // the hand-over that the new broker has agreed to
	first  bool      // the next notification is the first after the hand-over

	moves chan string     // cap 1: the newest wins
	turns chan [2]float64 // cap 1: speed and turn rate
}

// roam runs a client for each robot until ctx ends.
func (n *Cluster) roam(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	for i, robot := range n.robots {
		g := &guide{n: n, robot: robot, cell: -1, moves: make(chan string, 1), turns: make(chan [2]float64, 1)}
		if n.patrol {
			g.steer = newSteering(worlds.Round(i), 0.75+0.05*float64(i%4))
		}
		group.Go(func() error { return g.run(ctx, i%len(n.brokers)) })
	}
	return group.Wait()
}

// run attaches to a broker, subscribes, and works until ctx ends.
func (g *guide) run(ctx context.Context, first int) error {
	client, err := callboard.New(callboard.Config{
		Brokers: []string{g.n.brokers[first].WebSocketURL()}, Client: g.robot + "-guide", Token: g.n.token, Handle: g.handle, AllowLate: true,
	})
	if err != nil {
		return err
	}
	g.client = client
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return client.Run(ctx) })
	group.Go(func() error { return g.subscribe(ctx) })
	group.Go(func() error { return g.move(ctx) })
	group.Go(func() error { return g.command(ctx) })
	group.Go(func() error {
		<-ctx.Done()
		g.ended.Store(true) // errors during shutdown are not faults
		return nil
	})
	if err := group.Wait(); err != nil && ctx.Err() == nil {
		return fmt.Errorf("the program of %s: %w", g.robot, err)
	}
	return nil
}

func (g *guide) subscribe(ctx context.Context) error {
	for _, s := range []callboard.Subscription{
		{ID: subPose, Condition: "pose.time >= 0", Robots: []string{g.robot}, Select: map[string]string{"x": "pose.x", "y": "pose.y", "yaw": "pose.yaw"}},
		{ID: subFront, Condition: "laser.count > 0", Robots: []string{g.robot}, Select: map[string]string{"front": "laser.front"}},
		{ID: subNear, Condition: "laser.min < 0.7", Trigger: protocol.TriggerRising, Select: map[string]string{"min": "laser.min"}},
	} {
		if _, err := g.client.Subscribe(ctx, s); err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return fmt.Errorf("subscribing to %s: %w", s.Condition, err)
		}
	}
	g.n.tally.guide(g.client.ID(), g.robot)
	return nil
}

// handle processes a client event.
func (g *guide) handle(e callboard.Event) {
	if g.ended.Load() {
		return
	}
	switch e := e.(type) {
	case *callboard.Notification:
		g.notified(e)
	case *callboard.Gap:
		g.n.tally.gap(g.robot, e)
	case *callboard.Fault:
		g.n.tally.add(func(t *Totals) { t.Lost++ })
	case *callboard.Robot:
		if e.State == protocol.RobotOverflow && e.Robot.Robot == g.robot && e.Lost != nil {
			g.n.tally.overflow(g.robot, *e.Lost)
		}
	case *callboard.Attached:
		if h := e.Handover; h != nil && h.From != e.URL {
			g.roam = &Handover{Program: g.client.ID(), From: g.n.idOf(h.From), To: g.n.idOf(e.URL), Took: h.Took.Seconds()}
		}
	case *callboard.HandedOver:
		// The next event is the first reading of its robot through the new broker.
		g.first = g.roam != nil && e.Source == g.source
	case *callboard.Stayed:
		if !errors.Is(e.Err, callboard.ErrOvertaken) {
			g.n.tally.add(func(t *Totals) { t.Stayed++ })
		}
	}
}

// idOf names the broker at a URL.
func (n *Cluster) idOf(url string) string {
	for i, b := range n.brokers {
		if b.WebSocketURL() == url {
			return n.ids[i]
		}
	}
	return url
}

func (g *guide) notified(n *callboard.Notification) {
	if n.Robot == g.robot {
		late := g.delays.late(time.Now(), n.Time)
		if g.first {
			g.roam.Took = max(g.roam.Took, late.Seconds())
			g.roam.Time = float64(time.Now().UnixMilli()) / 1000
			g.n.tally.handedOver(*g.roam)
			g.roam, g.first = nil, false
		}
	}
	regular := false
	for _, m := range n.Subscriptions {
		var values map[string]float64
		if m.Values != nil && json.Unmarshal(m.Values, &values) != nil {
			values = nil
		}
		switch m.ID {
		case subPose:
			regular = true
			g.source = n.Source
			g.at(values["x"], values["y"], values["yaw"])
		case subFront:
			regular = true
			if g.steer != nil {
				g.steer.front = values["front"]
			}
		}
	}
	g.n.tally.notified(g.robot, n, regular)
}

// at chooses the broker and the next command for a new pose.
func (g *guide) at(x, y, yaw float64) {
	if found := at(g.n.cells, x, y, g.cell); found >= 0 && found != g.cell {
		g.cell = found
		newest(g.moves, g.n.brokers[found].WebSocketURL())
	}
	if g.steer != nil {
		v, turn := g.steer.next(x, y, yaw)
		newest(g.turns, [2]float64{v, turn})
	}
}

// delays measures the latency of a reading relative to the fastest recent one.
type delays struct {
	began time.Time
	last  [20]time.Duration // arrival minus reading time, plus a constant offset
	n     int
}

func (d *delays) late(now time.Time, reading float64) time.Duration {
	if d.n == 0 {
		d.began = now
	}
	at := now.Sub(d.began) - time.Duration(reading*float64(time.Second))
	d.last[d.n%len(d.last)] = at
	d.n++
	least := at
	for _, other := range d.last[:min(d.n, len(d.last))] {
		least = min(least, other)
	}
	return at - least
}

// newest replaces the contents of a channel of capacity 1.
func newest[T any](c chan T, v T) {
	for {
		select {
		case c <- v:
			return
		default:
		}
		select {
		case <-c:
		default:
		}
	}
}

// move performs the requested hand-overs.
func (g *guide) move(ctx context.Context) error {
	for {
		select {
		case url := <-g.moves:
			for ctx.Err() == nil && g.client.Move(ctx, url) != nil { // retry until it succeeds
				select {
				case <-ctx.Done():
				case <-time.After(time.Second):
				}
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// command sends the steering commands.
func (g *guide) command(ctx context.Context) error {
	for {
		select {
		case t := <-g.turns:
			within, cancel := context.WithTimeout(ctx, 2*commandTime)
			_, err := g.client.Command(within, callboard.Command{
				Robot: g.robot, Name: "velocity", Args: []any{t[0], 0.0, t[1]}, TTL: commandTime.Seconds(),
			})
			cancel()
			if ctx.Err() == nil {
				g.n.tally.add(func(t *Totals) {
					if t.Commands++; err != nil {
						t.Failed++
					}
				})
			}
		case <-ctx.Done():
			return nil
		}
	}
}
