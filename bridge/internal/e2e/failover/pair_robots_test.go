//go:build unix

package failover

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/client"
	"callboard/sim/simtest"
	"callboard/subscribe/protocol"
)

// TestPairReadings has a pair lose its active side in mid-stream, again and again, and
// counts the readings: a program gets each that its robot has sent, once, in order,
// and its policies go on as if nothing had happened. Nobody is told of anything.
func TestPairReadings(t *testing.T) {
	rig.SimulatedAndReal(t, func(t *testing.T) {
		robot := simtest.Wander(rig.Of(t), 5, "r0")[0]
		w := brokertest.NewTwinsWith(t, true, robot, "", "")
		ctx, cancel := context.WithTimeout(context.Background(), 4*brokertest.Patience)
		defer cancel()
		sent := hearRobot(t, robot)
		w.AwaitSync()
		urls := []string{w.Sides[0].WebSocketURL(), w.Sides[1].WebSocketURL()}
		c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: urls, Client: "c1", BackoffMax: 200 * time.Millisecond, Choose: func(current string, _ []callboard.Broker) []string {
			if current != "" {
				return []string{current}
			}
			return urls
		}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		for _, s := range []protocol.Subscription{
			{ID: "turns", Condition: "position.yaw > prev.position.yaw", Trigger: protocol.TriggerChange},
			{ID: "all", Condition: "position.x > -1000"},
			{ID: "seldom", Condition: "position.x > -1000", MinInterval: interval},
		} {
			brokertest.Subscribe(t, c, s)
		}
		h := &brokertest.Program{T: t, C: c}
		got := &policies{t: t}
		h.Each = got.take
		// The first state comes from an earlier reading, so the comparison begins with "all".
		for begun := false; !begun; {
			n := brokertest.Notified(t, c)
			h.Source, h.Last, h.Newest = n.Source, n.Seq, n.Time
			if begun = n.Subscriptions[0].ID == "all"; begun {
				got.take(n)
			} else {
				got.was = n.Subscriptions[0].State
				got.changes++
			}
		}
		for i, way := range []string{"killed", "switched", "frozen", "ended", "killed"} {
			h.More(ctx, 20)
			active := w.AwaitSync()
			w.AwaitAligned(1 - active)
			mend := w.Lose(way, active)
			if !h.At(ctx, urls[1-active], 3*time.Second) {
				t.Fatalf("%s: the other side does not go on", way)
			}
			h.More(ctx, 20)
			mend()
			if h.Told > 0 {
				t.Fatalf("takeover %d, %s: the program is told that its robot begins anew", i, way)
			}
		}
		all := sent()
		from, to := slices.Index(all, got.times[0]), slices.Index(all, got.times[len(got.times)-1])
		if from < 0 || to < 0 || !slices.Equal(all[from:to+1], got.times) {
			t.Errorf("%d readings came of %d that the robot has sent:\n%v\n%v", len(got.times), to+1-from, got.times, all)
		}
		if got.changes < 3 {
			t.Errorf("the state has changed only %d times", got.changes)
		}
	})
}

// TestPairTellsOfThePast: a program that was absent while its robot was away is told so, also
// by a side that has taken over since.
func TestPairTellsOfThePast(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		w := brokertest.NewTwins(t, false)
		ctx, cancel := context.WithTimeout(context.Background(), 4*brokertest.Patience)
		defer cancel()
		dial := func(resume *callboard.State) *brokertest.Program {
			active := w.AwaitSync()
			c, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{w.Sides[active].Address(), w.Sides[1-active].Address()}, Client: "c1", Resume: resume})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { c.Close() })
			return &brokertest.Program{T: t, C: c}
		}
		h := dial(nil)
		brokertest.Subscribe(t, h.C, protocol.Subscription{ID: "a", Condition: "position.x > -1000"})
		h.More(ctx, 1)
		h.C.Close()
		for _, mend := range []func(){w.Lose("killed", 0), w.Lose("killed", 1)} {
			mend()
		}
		active := w.AwaitSync()
		w.AwaitAligned(1 - active)
		w.Lose("ended", active)()
		for c := dial(new(h.C.State())).C; ; {
			select {
			case e := <-c.Events():
				if r, is := e.(*callboard.Robot); is && r.State == protocol.RobotAway {
					return
				}
			case <-ctx.Done():
				t.Fatal("it is not told that nobody has read its robot")
			}
		}
	})
}

// interval is what lies between two notifications of "seldom" at least, in s.
const interval = 0.5

// policies are what a program's policies have let through, beside all readings.
type policies struct {
	t       *testing.T
	times   []float64
	yaw     float64
	was     *bool
	seldom  float64
	begun   bool // seldom has come once
	changes int
}

// take checks a notification: which subscriptions it names follows from the readings
// so far.
func (p *policies) take(n *callboard.Notification) {
	var reading struct{ Yaw float64 }
	if err := json.Unmarshal(n.Reading, &reading); err != nil {
		p.t.Fatal(err)
	}
	names := map[string]protocol.Matched{}
	for _, m := range n.Subscriptions {
		names[m.ID] = m
	}
	first := len(p.times) == 0
	if _, named := names["all"]; !named {
		p.t.Fatalf("a reading of %v names %v only", n.Time, n.Subscriptions)
	}
	_, seldom := names["seldom"]
	if due := n.Time-p.seldom >= interval-1e-6; p.begun && due != seldom { // it is subscribed after "all"
		p.t.Fatalf("at %v the one of at most each %v s is named: %v; the last time at %v", n.Time, interval, seldom, p.seldom)
	}
	if seldom {
		p.seldom, p.begun = n.Time, true
	}
	state := reading.Yaw > p.yaw
	turns, named := names["turns"]
	if changed := p.was != nil && *p.was != state; !first && p.was != nil && changed != named {
		p.t.Fatalf("at %v the state is %v after %v, and it is named: %v", n.Time, state, *p.was, named)
	}
	if named {
		if !first && *turns.State != state {
			p.t.Fatalf("at %v the state is %v; it is told as %v", n.Time, state, *turns.State)
		}
		p.was = turns.State
		p.changes++
	}
	p.times, p.yaw = append(p.times, n.Time), reading.Yaw
}

// hearRobot listens to a Player server's position2d device. It returns a function that
// returns the times of all that it has sent.
func hearRobot(t *testing.T, address string) (times func() []float64) {
	e := &ear{up: make(chan struct{}, 1)}
	c, err := client.New(client.Config{Dial: rig.Of(t).Dial, Address: address, Open: func(a player.Addr) bool { return a.Interf == player.InterfacePosition2D }, Handler: e})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-ended })
	<-e.up
	return e.all
}

// ear is a client.Handler that notes times.
type ear struct {
	up    chan struct{}
	mu    sync.Mutex
	times []float64
}

func (e *ear) Up([]client.Device)    { e.up <- struct{}{} }
func (e *ear) Changed(client.Device) {}
func (e *ear) Round()                {}
func (e *ear) Overflow(uint64)       {}
func (e *ear) Down(error)            {}

func (e *ear) Message(h player.Header, _ any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.times = append(e.times, h.Timestamp)
}

func (e *ear) all() []float64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.times)
}
