//go:build unix

package rules

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// publishRow starts three brokers in a row, and waits until each finds a robot of the first.
func publishRow(t *testing.T, mode string) (all []*bridge.Bridge) {
	links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
	for i := range links {
		all = append(all, brokertest.BareBroker(t, func(c *config.Config) {
			c.Broker.ID, c.Broker.Links, c.Broker.Heartbeat, c.Registry.Mode = fmt.Sprint("b", i), links[i], 0.3, mode
			if mode == "one" {
				c.Registry.Broker = "b0"
			}
			for j := range links {
				if j == i-1 || j == i+1 {
					c.Neighbours = append(c.Neighbours, config.Neighbour{ID: fmt.Sprint("b", j), Address: links[j]})
				}
			}
		}))
	}
	brokertest.PlainHello(t, all[0].WebSocketURL()).Say(brokertest.PublishText("", "probe", "power", `{}`))
	brokertest.Until(t, "the row is linked", func() bool { return brokertest.RobotsNow(t, all[2])["probe"].State == "up" })
	return all
}

func TestPublishAcrossBrokers(t *testing.T) {
	for _, mode := range []string{"one", "every"} {
		t.Run(mode, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := publishRow(t, mode)
				s, p := brokertest.PlainHello(t, b[1].WebSocketURL()), brokertest.PlainHello(t, b[2].WebSocketURL(), `"client":"sensor"`)
				s.Watch("hot", "custom.heat > 40")
				states := brokertest.PlainHello(t, b[0].WebSocketURL())
				states.Watch("hot", "custom.heat > 40", `"trigger":"change"`)
				p.Heat("oven", 41)
				s.Expect("notify", `"source":"b2`, `"heat":41`)
				states.Expect("notify", `"state":true`)
				if got := s.Watch("cold", "custom.heat < 0"); strings.Contains(got, "nobody") {
					t.Errorf("a field of another broker is unknown: %s", got)
				}

				p = brokertest.PlainHello(t, b[0].WebSocketURL(), p.Resume)
				for heat := 41; heat < 241; heat++ {
					p.Say(brokertest.PublishText(fmt.Sprint(heat), "oven", "custom", fmt.Sprintf(`{"heat":%d}`, heat)))
				}
				for heat := 42; heat < 241; heat++ {
					s.Expect("notify", `"source":"b2`, fmt.Sprintf(`"heat":%d}`, heat))
					p.Expect("reply", `"ok":true`)
				}
				p.Goodbye()
				states.Expect("notify", `"state":false`)
				brokertest.Until(t, "oven is forgotten", func() bool { return brokertest.RobotsNow(t, b[2])["oven"].State == "" })

				// Two brokers get a new name at once.
				rivals := []*brokertest.PlainClient{brokertest.PlainHello(t, b[0].WebSocketURL()), brokertest.PlainHello(t, b[2].WebSocketURL())}
				for i := range 20 {
					for _, p := range rivals {
						p.Say(brokertest.PublishText("1", fmt.Sprint("kiln", i), "custom", `{"heat":99}`))
					}
					for _, p := range rivals {
						p.Expect("reply", `"ok":true`)
						s.Expect("notify", fmt.Sprintf(`"kiln%d"`, i))
					}
				}
			})
		})
	}
}

// The second takeover is by a side that started after the devices were published.
func TestPublishTakeover(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*brokertest.Patience)
		defer cancel()
		w := brokertest.NewTwins(t, false)
		url := func(side int) string { return w.Sides[side].WebSocketURL() }
		active := w.AwaitSync()
		w.AwaitAligned(1 - active)
		s, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{url(active), url(1 - active)}, Client: "watcher"})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		brokertest.Subscribe(t, s, protocol.Subscription{ID: "n", Condition: "count_over(custom.heat > 0, 1000) >= custom.heat",
			Select: map[string]string{"before": "prev.custom.heat", "extra": "count_over(custom.heat > 0, 1000) - custom.heat"}})
		p := brokertest.PlainHello(t, url(active), `"client":"sensor"`)
		for i, before := range []string{"null", "1", "2"} {
			for _, robot := range []string{"oven", "r0"} {
				p.Heat(robot, max(i, 1)) // a resend
				p.Heat(robot, i+1)
				if n := brokertest.Next(t, s); n.Robot != robot || string(n.Subscriptions[0].Values) != `{"before":`+before+`,"extra":0}` {
					t.Fatalf("reading %d of %s: got %s of %s", i+1, robot, n.Subscriptions[0].Values, n.Robot)
				}
			}
			if i == 2 {
				break
			}
			if i == 1 {
				w.Sides[1-active] = rig.Of(t).Serve(w.Sides[1-active].File)
				w.AwaitSync()
			}
			w.AwaitAligned(1 - active)
			w.Lose("killed", active)
			active = 1 - active
			brokertest.Until(t, "the standby takes over", func() bool { return w.Standing(active).Active })
			p = brokertest.PlainHello(t, url(active), p.Resume)
		}
	})
}
