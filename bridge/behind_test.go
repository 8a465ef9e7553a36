package bridge_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/clientapi"
	"callboard/bridge/config"
	"callboard/bridge/node"
	"callboard/bridge/robots/blind"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// blockingOutbox holds up the event loop with its first message.
type blockingOutbox struct {
	clientapi.Outbox
	released chan struct{}
}

func (o blockingOutbox) Send(any)                    { <-o.released }
func (o blockingOutbox) Close(protocol.Code, string) {}

func TestBlockedLoopIsReported(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		settings, problems := config.Load(r.Configure("b1", r.Player(&rig.Robot{}).Table("r0")), func(*config.Config) {})
		r.Must(problems.Err())
		log := r.NewLog("b1")
		b, err := r.NewBridge(bridge.Config{Config: settings, Logger: log.Logger()})
		r.Must(err)
		r.Go(b.Run)
		r.Until("the robot is up", func() bool { return r.RobotsUp(b.URL()) == 1 })
		observe := func() (float64, node.Broker) {
			seconds, err := r.Metric(b.URL(), "callboard_node_behind_seconds")
			r.Must(err)
			var brokers []node.Broker
			r.Must(r.GetJSON(b.URL()+"/api/brokers", &brokers))
			return seconds, brokers[0]
		}

		out := blockingOutbox{released: make(chan struct{})}
		time.AfterFunc(20*time.Second, func() { close(out.released) })
		r.Must(b.Node().Hello(t.Context(), b.Node().Connect(out, "test"), protocol.Hello{}, clientapi.Grant{}))
		time.Sleep(5 * time.Second)
		if !strings.Contains(log.String(), "the broker is behind") {
			t.Errorf("the log has no warning: %s", log)
		}
		if seconds, listed := observe(); seconds < 4 || !listed.IsBehind() || !listed.Here || listed.Error == "" {
			t.Errorf("while it is blocked, the metric is %v, and the list has %+v", seconds, listed)
		}

		time.Sleep(20 * time.Second)
		if seconds, listed := observe(); seconds != 0 || listed.IsBehind() || listed.Error != "" {
			t.Errorf("afterwards, the metric is %v, and the list has %+v", seconds, listed)
		}
		if got := strings.Count(log.String(), "the broker has caught up"); got != 1 {
			t.Errorf("it has caught up %d times: %s", got, log)
		}
	})
}

func TestClientsAreBlindWhileTheBrokerIsBehind(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		server := brokertest.NewPuppets(t, "r0")
		brokers, _ := brokertest.Spread(t, "one", server)
		brokertest.KeepScanning(t, func(at float64) { server.Scan(0, at) })
		watcher := brokertest.PlainHello(t, brokers[0].WebSocketURL())
		watcher.Watch("scan", "laser.min < 5")
		watcher.Expect("notify")
		time.Sleep(blind.Allowance) // first reports wait that long

		out := blockingOutbox{released: make(chan struct{})}
		began := time.Now()
		time.AfterFunc(5*time.Second, func() { close(out.released) })
		loop := brokers[0].Node()
		rig.Of(t).Must(loop.Hello(t.Context(), loop.Connect(out, "test"), protocol.Hello{}, clientapi.Grant{}))
		watcher.Expect("blind", `"cause":"stale"`, "broker is behind", `"robots":["r0"]`)
		if delay := time.Since(began); delay > 2*time.Second {
			t.Errorf("the report came after %v", delay)
		}
		watcher.Expect("blind", `"causes":[]`)
		if delay := time.Since(began); delay < 5*time.Second {
			t.Errorf("the all-clear came after %v, while the broker was blocked", delay)
		}
	})
}

// More notifications than one for each robot could overflow the inbox before the set is in force.
func TestLargeSetBeginsWithOneNotificationForEachRobot(t *testing.T) {
	const robots, subscriptions = 100, 250
	rig.Simulate(t, func(t *testing.T) {
		var names, specs []string
		for i := range robots {
			names = append(names, fmt.Sprint("r", i))
		}
		for i := range subscriptions {
			specs = append(specs, fmt.Sprintf(`{"id":"s%d","condition":"laser.min < 5","trigger":"change"}`, i))
		}
		server := brokertest.NewPuppets(t, names...)
		brokers, _ := brokertest.Spread(t, "one", server)
		for i := range robots {
			server.Scan(i, 1)
		}
		time.Sleep(200 * time.Millisecond)

		c := brokertest.PlainHello(t, brokers[0].WebSocketURL(), `"subscriptions":[`+strings.Join(specs, ",")+`]`)
		for range subscriptions {
			c.Expect("subscribed", `"robots":100`)
		}
		seen := map[string]bool{}
		for len(seen) < robots*subscriptions {
			var m protocol.Notify
			rig.Of(t).Must(json.Unmarshal([]byte(c.Expect("notify")), &m))
			if len(m.Subscriptions) != subscriptions {
				t.Fatalf("%d subscriptions were tested on %s at once", len(m.Subscriptions), m.Robot)
			}
			for _, match := range m.Subscriptions {
				state := match.ID + " " + m.Robot
				if seen[state] || !*match.State {
					t.Fatalf("%s is repeated or false", state)
				}
				seen[state] = true
			}
		}
	})
}
