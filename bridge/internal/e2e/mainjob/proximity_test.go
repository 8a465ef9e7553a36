package mainjob

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/recorder"
	"callboard/bridge/recording/replay"
	"callboard/bridge/recording/search"
	"callboard/bridge/robots"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

const fleetSize, fleetSeconds = 100, 70

var fleetQuestions = []protocol.Subscription{
	{ID: "close", Condition: "nearest.distance < 0.5"},
	{ID: "crowded", Condition: `inside("dock") && occupancy("dock") > 3`, Trigger: protocol.TriggerChange},
	{ID: "stuck", Condition: "moved(10) < 0.1", Trigger: protocol.TriggerChange},
	{ID: "overdue", Condition: `elapsed(inside("dock")) > 60`, Trigger: protocol.TriggerRising},
	{ID: "blind", Condition: "age(laser) > 2", Trigger: protocol.TriggerRising},
	{ID: "end", Condition: fmt.Sprint("neighbours(1) >= 0 && time >= ", fleetSeconds)},
}

// fleetAnswers holds notifications by subscription and robot.
type fleetAnswers map[string]map[string][]string

func (a fleetAnswers) add(t *testing.T, text []byte) {
	var n protocol.Notify
	if err := json.Unmarshal(text, &n); err != nil {
		t.Errorf("%v in %s", err, text)
	}
	for _, s := range n.Subscriptions {
		if a[s.ID] == nil {
			a[s.ID] = map[string][]string{}
		}
		a[s.ID][n.Robot] = append(a[s.ID][n.Robot], fmt.Sprint(n.Time, s.State == nil || *s.State, " ", n.Interface, n.Index, string(n.Reading)))
	}
}

// askFleet subscribes, and returns a function that collects the answers.
func askFleet(t *testing.T, b *bridge.Bridge) func() fleetAnswers {
	c := brokertest.Attach(t, b)
	for _, s := range fleetQuestions {
		brokertest.Subscribe(t, c, s)
	}
	return func() fleetAnswers {
		got := fleetAnswers{}
		for len(got["end"]) < fleetSize {
			got.add(t, brokertest.Notification(t, c, fleetSize-len(got["end"])).Raw)
		}
		return got
	}
}

// driveFleet moves the robots in overlapping circles, each with its own timestamps. One leaves
// the dock, some get stuck and some lose their laser.
func driveFleet(servers []*brokertest.Puppets) (messages uint64) {
	for step := 1; step <= 4*fleetSeconds+1; step++ {
		for _, p := range servers {
			p.Time.Store(new(min(float64(step)/4, fleetSeconds)))
		}
		for i := range fleetSize {
			p, index := servers[i%len(servers)], i/len(servers)
			at := min(float64(step*250-i%7*30)/1000, fleetSeconds)
			if step > 4*fleetSeconds && i%7 == 0 {
				continue // it has reached the end
			}
			if step%4 == 2 && (i%11 != 5 || at < 30) {
				p.Scan(index, at)
				messages++
			}
			driven := at
			if i%13 == 3 {
				driven = min(at, 20)
			}
			sin, cos := math.Sincos(float64(i) + driven*(0.2+float64(i%9)/20))
			x, y := float64(i%10*2)+1.1*cos, float64(i/10*2)+1.1*sin
			if i == 0 {
				x -= at / 2
			}
			p.Move(index, at, x, y)
			messages++
		}
	}
	return messages
}

// One run is read by one broker, by three in each registry mode, and by a recorder. The
// recording is then queried and replayed.
func TestProximityIsTheSameEverywhere(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		var servers []*brokertest.Puppets
		var players []config.Player
		recording := recorder.Config{Output: filepath.Join(t.TempDir(), "run.mcap"), Plain: true}
		for k := range 3 {
			var names []string
			for i := k; i < fleetSize; i += 3 {
				names = append(names, fmt.Sprint("r", i))
			}
			p := brokertest.NewPuppets(t, names...)
			servers, players = append(servers, p), append(players, p.Player)
			recording.Servers = append(recording.Servers, recorder.Server{Address: p.Player.Address, Robots: p.Player.Robots, Dial: rig.Of(t).Dial})
		}
		recorder, err := recorder.New(recording)
		if err != nil {
			t.Fatal(err)
		}
		finish := rig.Of(t).Go(recorder.Run)
		single := brokertest.StartAs(t, bridge.Config{Config: brokertest.PatientConfig(t, "single", players...)})
		brokertest.AwaitPuppets(t, single.URL(), fleetSize)
		runs := map[string]func() fleetAnswers{"one broker": askFleet(t, single)}
		for _, mode := range []string{"one", "every"} {
			brokers, _ := brokertest.Spread(t, mode, servers...)
			runs["three brokers in mode "+mode] = askFleet(t, brokers[2])
			brokertest.AwaitFetchers(t, brokers[0].URL(), 2, "b0", "b1", "b2")
		}
		brokertest.Until(t, "the recorder is connected", func() bool { return recorder.Status().Up == fleetSize })
		messages := driveFleet(servers)
		got := map[string]fleetAnswers{}
		for name, collect := range runs {
			got[name] = collect()
		}
		brokertest.Until(t, "all is recorded", func() bool { return recorder.Status().Messages >= messages })
		finish()
		content, err := os.ReadFile(recording.Output)
		if err != nil {
			t.Fatal(err)
		}
		source := brokertest.Recorded(t, "run.mcap", content)
		got["replay"] = replayFleet(t, source, players)
		want := queryFleet(t, source)
		for _, s := range fleetQuestions {
			if !strings.Contains(fmt.Sprint(want[s.ID]), " true ") {
				t.Errorf("%s never holds in the query", s.ID)
			}
			for name := range got {
				if diff := cmp.Diff(want[s.ID], got[name][s.ID]); diff != "" {
					t.Errorf("%s: %s differs from the query:\n%.1500s", name, s.ID, diff)
				}
			}
		}
	})
}

func replayFleet(t *testing.T, source replay.Source, live []config.Player) fleetAnswers {
	played, addresses := serveReplay(t, replay.Config{Sources: []replay.Source{source}, Settle: brokertest.Patience / 2})
	var players []config.Player
	for i, port := range played.Ports() {
		k := slices.IndexFunc(live, func(p config.Player) bool { return p.Robots[port.Robots[0]] != nil })
		players = append(players, config.Player{Address: addresses[i], Robots: live[k].Robots})
	}
	subscribed := make(chan struct{})
	collect := askFleet(t, brokertest.StartAs(t, bridge.Config{Config: brokertest.PatientConfig(t, "replay", players...), Dial: func(ctx context.Context, address string) (net.Conn, error) {
		select {
		case <-subscribed:
		case <-ctx.Done():
		}
		return rig.Of(t).Dial(ctx, address)
	}}))
	close(subscribed)
	return collect()
}

func queryFleet(t *testing.T, source replay.Source) fleetAnswers {
	q, err := query.New(query.Config{Subscriptions: fleetQuestions, Zones: brokertest.DockZone})
	if err != nil {
		t.Fatal(err)
	}
	got := fleetAnswers{}
	s, err := search.New(search.Config{Sources: []search.Source{{File: source.File}}, Query: q, Format: protocol.AppendNotifyTail, Write: func(_ uint64, tail []byte) error {
		got.add(t, append([]byte(`{"op":"notify"`), tail...))
		return nil
	}})
	if err == nil {
		_, err = s.Run(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func expectNeighbours(t *testing.T, c *callboard.Client, at float64, count int) {
	t.Helper()
	n := brokertest.AwaitEvent(t, c, func(n *callboard.Notification) bool { return n.Time >= at })
	if n.Time != at || n.Robot != "a" || string(n.Subscriptions[0].Values) != fmt.Sprintf(`{"n":%d}`, count) {
		t.Fatalf("got %s, expected %d neighbours at %g", n.Raw, count, at)
	}
}

var neighboursOfA = protocol.Subscription{ID: "n", Robots: []string{"a"}, Condition: "neighbours(9) >= 0", Select: map[string]string{"n": "neighbours(9)"}}

func TestProximityOfUnselectedRobots(t *testing.T) {
	for _, mode := range []string{"one", "every"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				servers := []*brokertest.Puppets{brokertest.NewPuppets(t, "a"), brokertest.NewPuppets(t, "elsewhere"), brokertest.NewPuppets(t, "b"), brokertest.NewPuppets(t, "c")}
				servers[1].Player.World = "other"
				brokers, stops := brokertest.Spread(t, mode, servers...)
				c := brokertest.Attach(t, brokers[1])
				if warning := brokertest.Subscribe(t, c, neighboursOfA).Warning; !strings.Contains(warning, "robots a, b, c have only odometry") {
					t.Errorf("warning %q", warning)
				}
				brokertest.AwaitFetchers(t, brokers[0].URL(), 3, "b0")
				step := func(at float64, neighbours int) {
					for i, p := range servers {
						p.Move(0, at, float64(i), 0)
					}
					expectNeighbours(t, c, at, neighbours)
				}
				step(0.1, 2)
				servers[2].Stop()
				brokertest.AwaitEvent(t, c, func(r *callboard.Robot) bool {
					return r.Robot.Robot == "b" && r.Device == "" && r.State == protocol.RobotAway
				})
				step(0.2, 1)
				stops[3]()
				brokertest.AwaitEvent(t, c, func(r *callboard.Robot) bool {
					return r.Robot.Robot == "c" && r.Device == "" && r.State == protocol.RobotAway
				})
				step(0.3, 0)
				if err := c.Unsubscribe(t.Context(), "n"); err != nil {
					t.Fatal(err)
				}
				brokertest.AwaitFetchers(t, brokers[0].URL(), 0)
			})
		})
	}
}

func TestProximityWithLateAndReloadedRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p, added := brokertest.NewPuppets(t, "a", "b"), brokertest.NewPuppets(t, "c")
		cfg := brokertest.PatientConfig(t, "b0", p.Player)
		cfg.Proximity.Lateness = 0.05
		b := brokertest.StartAs(t, bridge.Config{Config: cfg})
		brokertest.AwaitPuppets(t, b.URL(), 2)
		c := brokertest.Attach(t, b)
		if warning := brokertest.Subscribe(t, c, neighboursOfA).Warning; !strings.Contains(warning, "robots a, b have only odometry") {
			t.Errorf("warning %q", warning)
		}
		lookBack := func() (h robots.Hindsight) {
			r, err := rig.Of(t).HTTP().Post(b.URL()+"/api/lookback", "application/json", strings.NewReader(`{"op":"subscribe","id":"x","robots":["a"],"condition":"neighbours(9) == 2"}`))
			if err != nil {
				t.Fatal(err)
			}
			defer r.Body.Close()
			if err := json.NewDecoder(r.Body).Decode(&h); err != nil {
				t.Fatal(err)
			}
			return h
		}
		p.Move(1, 0.1, 1, 0)
		p.Move(0, 0.2, 0, 0)
		expectNeighbours(t, c, 0.2, 1) // the timer closes this tick
		p.Move(1, 0.2, 1, 0)
		brokertest.Until(t, "the late pose is counted", func() bool {
			stats := brokertest.APIList[node.Broker](t, b.URL(), "brokers")[0].Proximity
			return stats.Late == 1 && stats.LastLate == "b"
		})
		next := *cfg
		next.Players = append(slices.Clone(cfg.Players), added.Player)
		next.Complete()
		if _, err := b.Reload(func() (*config.Config, error) { return &next, nil }); err != nil {
			t.Fatal(err)
		}
		brokertest.AwaitPuppets(t, b.URL(), 3)
		added.Move(0, 0.3, 2, 0)
		expectNeighbours(t, c, 0.3, 2)
		lookBack() // starts keeping readings
		p.Move(0, 0.4, 0, 0)
		p.Move(1, 0.4, 1, 0)
		added.Move(0, 0.4, 2, 0)
		brokertest.Until(t, "looking back finds the tick", func() bool { return lookBack().Fired == 1 })
	})
}

func TestProximityOfPublishedRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		cfg := brokertest.PatientConfig(t, "b0")
		cfg.Proximity.Lateness = 0.05
		c := brokertest.Attach(t, brokertest.StartAs(t, bridge.Config{Config: cfg}))
		brokertest.Subscribe(t, c, neighboursOfA)
		publish := func(robot string, at float64) {
			if err := c.Publish(t.Context(), callboard.Reading{Robot: robot, Interface: "position", Time: &at, Fields: map[string]any{"x": 1, "y": 2, "yaw": 0}}); err != nil {
				t.Fatal(err)
			}
		}
		publish("a", 0.1)
		expectNeighbours(t, c, 0.1, 0)
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "newcomer", Robots: []string{"b"}, Condition: `nearest.robot == "a"`})
		publish("b", 0.2)
		expectNeighbours(t, c, 0.2, 1)
		brokertest.Flows(t, c, "b", 1)
	})
}

func TestProximityNeedsAllRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		cfg := brokertest.PatientConfig(t, "b0")
		cfg.Tokens = []config.Token{
			{Name: "some", SecretFile: "some", Secret: strings.Repeat("s", 32), Robots: []string{"a"}},
			{Name: "all", SecretFile: "all", Secret: strings.Repeat("a", 32)},
		}
		b := brokertest.StartAs(t, bridge.Config{Config: cfg})
		for _, token := range cfg.Tokens {
			c, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{b.WebSocketURL()}, Token: token.Secret})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			for _, s := range []protocol.Subscription{fleetQuestions[0], {ID: "s", Condition: "true", Select: neighboursOfA.Select}} {
				_, err := c.Subscribe(t.Context(), s)
				if token.Name == "all" && err != nil || token.Name == "some" && !strings.Contains(fmt.Sprint(err), "token for all robots") {
					t.Errorf("token %s, subscription %s: %v", token.Name, s.ID, err)
				}
			}
		}
	})
}
