package rules

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/recording/query"
	"callboard/bridge/recording/recorder"
	"callboard/bridge/recording/search"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/google/go-cmp/cmp"
)

var fleetValues = protocol.Subscription{ID: "values", Condition: "neighbours(1) >= 0 && time < 4.05", Select: map[string]string{
	"v": `[fleet_count(pose.x > 4), fleet_sum(pose.x), fleet_avg(pose.x, "r[01]"), fleet_min(pose.x), fleet_max(count_over(pose.x > 4, 1)), other("r3", pose.x)]`,
}}

// valuesByTick holds the values of fleetValues by robot and time.
type valuesByTick map[string][]float64

func (v valuesByTick) add(t *testing.T, text []byte) {
	var n struct {
		Robot         string
		Time          float64
		Subscriptions []struct{ Values struct{ V []float64 } }
	}
	if err := json.Unmarshal(text, &n); err != nil {
		t.Errorf("%v in %s", err, text)
	}
	v[fmt.Sprint(n.Robot, " ", n.Time)] = n.Subscriptions[0].Values.V
}

// driveAtRandom moves six robots on two servers, and returns what a naive evaluator makes of that.
func driveAtRandom(servers []*brokertest.Puppets, random *rand.Rand) (want valuesByTick, messages uint64) {
	want = valuesByTick{}
	xs := make([]float64, 6)
	const window = 10 // steps
	highs := make([]float64, len(xs))
	wasHigh := map[[2]int]bool{} // by robot and step
	for step := 1; step <= 42; step++ {
		at := float64(step) / 10
		var count, sum float64
		for i := range xs {
			xs[i] = float64(random.IntN(10))
			servers[i%2].Time.Store(&at)
			servers[i%2].Move(i/2, at, xs[i], 0)
			messages++
			sum += xs[i]
			if xs[i] > 4 {
				count++
				highs[i]++
				wasHigh[[2]int{i, step}] = true
			}
			if wasHigh[[2]int{i, step - window - 1}] {
				highs[i]--
			}
		}
		for i := 0; i < len(xs) && step <= 40; i++ {
			want[fmt.Sprint("r", i, " ", at)] = []float64{count, sum, (xs[0] + xs[1]) / 2, slices.Min(xs), slices.Max(highs), xs[3]}
			if step <= window { // count_over is filling
				want[fmt.Sprint("r", i, " ", at)] = nil
			}
		}
	}
	return want, messages
}

func TestFleetFunctionsOnTwoBrokersAndInQuery(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		servers := []*brokertest.Puppets{brokertest.NewPuppets(t, "r0", "r2", "r4"), brokertest.NewPuppets(t, "r1", "r3", "r5")}
		recording := recorder.Config{Output: filepath.Join(t.TempDir(), "run.mcap"), Plain: true}
		for _, p := range servers {
			recording.Servers = append(recording.Servers, recorder.Server{Address: p.Player.Address, Robots: p.Player.Robots, Dial: rig.Of(t).Dial})
		}
		recorder, err := recorder.New(recording)
		if err != nil {
			t.Fatal(err)
		}
		finish := rig.Of(t).Go(recorder.Run)
		brokers, _ := brokertest.Spread(t, "one", servers...)
		c := brokertest.Attach(t, brokers[1])
		brokertest.Subscribe(t, c, fleetValues)
		brokertest.AwaitFetchers(t, brokers[0].URL(), 1, "b0", "b1")
		brokertest.Until(t, "the recorder is connected", func() bool { return recorder.Status().Up == 6 })

		want, messages := driveAtRandom(servers, rand.New(rand.NewPCG(1, 2)))
		live := valuesByTick{}
		for len(live) < len(want) {
			live.add(t, brokertest.Notification(t, c, len(want)-len(live)).Raw)
		}
		if diff := cmp.Diff(want, live); diff != "" {
			t.Errorf("live (-naive +got):\n%.2000s", diff)
		}

		brokertest.Until(t, "all is recorded", func() bool { return recorder.Status().Messages >= messages })
		finish()
		content, err := os.ReadFile(recording.Output)
		if err != nil {
			t.Fatal(err)
		}
		q, err := query.New(query.Config{Subscriptions: []protocol.Subscription{fleetValues}})
		if err != nil {
			t.Fatal(err)
		}
		queried := valuesByTick{}
		s, err := search.New(search.Config{
			Sources: []search.Source{{File: brokertest.Recorded(t, "run.mcap", content).File}}, Query: q, Format: protocol.AppendNotifyTail,
			Write: func(_ uint64, tail []byte) error {
				queried.add(t, append([]byte(`{"op":"notify"`), tail...))
				return nil
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, queried); diff != "" {
			t.Errorf("query (-naive +got):\n%.2000s", diff)
		}
	})
}

// A door is published at a broker that reads no position in its world.
func TestDoorAtAnotherBroker(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		robots := brokertest.NewPuppets(t, "r0")
		elsewhere := brokertest.NewPuppets(t, "far")
		robots.Player.World = "hall"
		elsewhere.Player.World = "yard"
		brokers, _ := brokertest.Spread(t, "one", robots, elsewhere)
		c := brokertest.Attach(t, brokers[0])
		publisher := brokertest.Attach(t, brokers[1])
		setOpen := func(open bool) {
			if err := publisher.Publish(t.Context(), callboard.Reading{Robot: "door", World: "hall", Fields: map[string]any{"open": open}}); err != nil {
				t.Fatal(err)
			}
		}
		step := 0.0
		pace := time.NewTicker(20 * time.Millisecond)
		defer pace.Stop()
		await := func(what string, accept func(callboard.Event) bool) {
			t.Helper()
			for deadline := time.After(brokertest.Patience); ; {
				select {
				case <-pace.C:
					step++
					robots.Time.Store(new(step / 10))
					robots.Move(0, step/10, 0, 0)
				case e := <-c.Events():
					if accept(e) {
						return
					}
				case <-deadline:
					t.Fatalf("waited in vain: %s", what)
				}
			}
		}
		state := func(id string, want bool) func(callboard.Event) bool {
			return func(e callboard.Event) bool {
				n, ok := e.(*callboard.Notification)
				return ok && strings.Contains(string(n.Raw), fmt.Sprintf(`{"id":%q,"state":%t`, id, want))
			}
		}
		watch := func(id, condition string) {
			brokertest.Subscribe(t, c, protocol.Subscription{ID: id, Robots: []string{"r0"}, Condition: condition, Trigger: protocol.TriggerChange})
		}

		setOpen(false)
		watch("near", "nearest.distance > 1") // the stage runs before it needs values
		await("ticks run", state("near", true))
		watch("closed", `!other("door", custom.open)`)
		await("the door is closed", state("closed", true))
		watch("two", `fleet_count(true) == 2`)
		await("a second argument has values", state("two", true))
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "wrong", Robots: []string{"r0"}, Condition: `fleet_count(robot != "") != 2`})
		setOpen(true)
		await("the door is open", func(e callboard.Event) bool {
			if n, ok := e.(*callboard.Notification); ok && strings.Contains(string(n.Raw), `"wrong"`) {
				t.Errorf("a count has left a robot out: %s", n.Raw)
			}
			return state("closed", false)(e)
		})
		publisher.Close()
		await("the door is missed", func(e callboard.Event) bool {
			return strings.Contains(fmt.Sprintf("%+v", e), "Cause:other_robot Of:door Message:door: ")
		})
	})
}

func TestFleetFunctionsNeedAllRobots(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		cfg := brokertest.PatientConfig(t, "b0")
		cfg.Tokens = []config.Token{{Name: "some", SecretFile: "some", Secret: strings.Repeat("s", 32), Robots: []string{"a"}}}
		b := brokertest.StartAs(t, bridge.Config{Config: cfg})
		c, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{b.WebSocketURL()}, Token: cfg.Tokens[0].Secret})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		_, err = c.Subscribe(t.Context(), protocol.Subscription{ID: "s", Condition: `other("b", pose.x) > 0`})
		if !strings.Contains(fmt.Sprint(err), "token for all robots") {
			t.Errorf("got %v", err)
		}
	})
}
