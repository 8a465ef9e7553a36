package mainjob

import (
	"context"
	"errors"
	"math"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/recorder"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// Two robots drive side by side at 1 m/s, so they are close only if their clocks are aligned.
func TestProximityOnSeparateClocks(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		const offset = 30
		question := protocol.Subscription{ID: "close", Robots: []string{"a"}, Condition: "nearest.distance < 0.5", For: 1, Trigger: protocol.TriggerRising}
		a, b := brokertest.NewPuppets(t, "a"), brokertest.NewPuppets(t, "b")
		recording := recorder.Config{Output: filepath.Join(t.TempDir(), "run.mcap"), Plain: true}
		for _, p := range []*brokertest.Puppets{a, b} {
			recording.Servers = append(recording.Servers, recorder.Server{Address: p.Player.Address, Robots: p.Player.Robots, Dial: rig.Of(t).Dial})
		}
		recorder, err := recorder.New(recording)
		if err != nil {
			t.Fatal(err)
		}
		finish := rig.Of(t).Go(recorder.Run)
		single := brokertest.StartAs(t, bridge.Config{Config: brokertest.PatientConfig(t, "single", a.Player, b.Player)})
		brokertest.AwaitPuppets(t, single.URL(), 2)
		brokers, _ := brokertest.Spread(t, "one", a, b)
		clients := []*callboard.Client{brokertest.Attach(t, single), brokertest.Attach(t, brokers[0])}
		for _, c := range clients {
			brokertest.Subscribe(t, c, question)
		}
		brokertest.Until(t, "the recorder is connected", func() bool { return recorder.Status().Up == 2 })
		stop := rig.Of(t).Go(func(ctx context.Context) error {
			began, steps := time.Now(), time.NewTicker(50*time.Millisecond)
			defer steps.Stop()
			for {
				select {
				case <-steps.C:
					at := math.Round(time.Since(began).Seconds()*1000) / 1000
					a.Move(0, at, at, 0)
					b.Move(0, at+offset, at, 0.2)
				case <-ctx.Done():
					return nil
				}
			}
		})
		for _, c := range clients {
			if n := brokertest.Notification(t, c, 1); n.Time >= offset {
				t.Errorf("%s is not on a's clock", n.Raw)
			}
		}
		brokertest.Until(t, "enough is recorded", func() bool { return recorder.Status().Messages >= 120 })
		stop()
		finish()

		content, err := os.ReadFile(recording.Output)
		if err != nil {
			t.Fatal(err)
		}
		source := brokertest.Recorded(t, "run.mcap", content)
		q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{question}})
		if err != nil {
			t.Fatal(err)
		}
		s, err := search.New(search.Config{Sources: []search.Source{{File: source.File}}, Query: q})
		if err != nil {
			t.Fatal(err)
		}
		if result, err := s.Run(t.Context()); err != nil || result.Robots[0].Conditions[0].Notifications != 1 {
			t.Fatalf("the query gives %+v, %v", result, err)
		}

		played, addresses := serveReplay(t, replay.Config{Sources: []replay.Source{source}, Settle: brokertest.Patience / 2}) // as fast as possible
		var players []config.Player
		for i, port := range played.Ports() {
			players = append(players, config.Player{Address: addresses[i], Robot: port.Robots[0]})
		}
		c, open := gatedClient(t, players...)
		brokertest.Subscribe(t, c, question)
		open()
		brokertest.Notification(t, c, 1)
	})
}

// gatedClient attaches to a new broker, which connects to its Player servers once open is called.
func gatedClient(t *testing.T, players ...config.Player) (c *callboard.Client, open func()) {
	gate := make(chan struct{})
	return brokertest.Attach(t, brokertest.StartAs(t, bridge.Config{Config: brokertest.PatientConfig(t, "gated", players...), Dial: func(ctx context.Context, address string) (net.Conn, error) {
		select {
		case <-gate:
		case <-ctx.Done():
		}
		return rig.Of(t).Dial(ctx, address)
	}})), func() { close(gate) }
}

func TestProximityWarnsOfRobotsThatComeUpLater(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.NewPuppets(t, "a", "b")
		c, open := gatedClient(t, p.Player)
		if warning := brokertest.Subscribe(t, c, neighboursOfA).Warning; warning != "" {
			t.Fatalf("warning %q without robots", warning)
		}
		open()
		brokertest.AwaitEvent(t, c, func(r *callboard.Robot) bool { return r.Robot.Robot == "b" && r.State == protocol.RobotUp })
		p.Move(0, 0.1, 0, 0)
		p.Move(1, 0.1, 1, 0)
		brokertest.AwaitEvent(t, c, func(s *callboard.Resubscribed) bool { return strings.Contains(s.Warning, "only odometry") })
	})
}

func TestProximityOfPublishedRobotsInWorlds(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.NewPuppets(t, "a")
		p.Player.World = "hall"
		cfg := brokertest.PatientConfig(t, "b0", p.Player)
		cfg.Proximity.Lateness = 0.05
		b := brokertest.StartAs(t, bridge.Config{Config: cfg})
		brokertest.AwaitPuppets(t, b.URL(), 1)
		c := brokertest.Attach(t, b)
		brokertest.Subscribe(t, c, neighboursOfA)
		p.Move(0, 0.1, 0, 0)
		expectNeighbours(t, c, 0.1, 0)
		publish := func(robot, world string) error { // on the broker's clock
			return c.Publish(t.Context(), callboard.Reading{Robot: robot, World: world, Interface: "position", Fields: map[string]any{"x": 1, "y": 0}})
		}
		if err := errors.Join(publish("joins", ""), publish("names", "hall"), publish("elsewhere", "yard")); err != nil {
			t.Fatal(err)
		}
		p.Move(0, 0.5, 0, 0)
		expectNeighbours(t, c, 0.5, 2)
		for _, robot := range []string{"a", "joins"} {
			if e, ok := errors.AsType[*callboard.Error](publish(robot, "yard")); !ok || e.Code != protocol.Conflict {
				t.Errorf("%s in another world: %v", robot, e)
			}
		}
	})
}
