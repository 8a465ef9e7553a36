//go:build unix

package bridge_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

// publishRow starts three brokers in a row, and waits until each finds a robot of the first.
func publishRow(t *testing.T, mode string) (all []*bridge.Bridge) {
	links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
	for i := range links {
		all = append(all, bare(t, func(c *config.Config) {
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
	plainHello(t, all[0].WebSocketURL()).say(publishText("", "probe", "power", `{}`))
	until(t, "the row is linked", func() bool { return robotsNow(t, all[2])["probe"].State == "up" })
	return all
}

func TestPublishAcrossBrokers(t *testing.T) {
	for _, mode := range []string{"one", "every"} {
		t.Run(mode, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				b := publishRow(t, mode)
				s, p := plainHello(t, b[1].WebSocketURL()), plainHello(t, b[2].WebSocketURL(), `"client":"sensor"`)
				s.watch("hot", "custom.heat > 40")
				states := plainHello(t, b[0].WebSocketURL())
				states.watch("hot", "custom.heat > 40", `"trigger":"change"`)
				p.heat("oven", 41)
				s.expect("notify", `"source":"b2`, `"heat":41`)
				states.expect("notify", `"state":true`)
				if got := s.watch("cold", "custom.heat < 0"); strings.Contains(got, "nobody") {
					t.Errorf("a field of another broker is unknown: %s", got)
				}

				p = plainHello(t, b[0].WebSocketURL(), p.resume)
				for heat := 41; heat < 241; heat++ {
					p.say(publishText(fmt.Sprint(heat), "oven", "custom", fmt.Sprintf(`{"heat":%d}`, heat)))
				}
				for heat := 42; heat < 241; heat++ {
					s.expect("notify", `"source":"b2`, fmt.Sprintf(`"heat":%d}`, heat))
					p.expect("reply", `"ok":true`)
				}
				p.goodbye()
				states.expect("notify", `"state":false`)
				until(t, "oven is forgotten", func() bool { return robotsNow(t, b[2])["oven"].State == "" })

				// Two brokers get a new name at once.
				rivals := []*plainClient{plainHello(t, b[0].WebSocketURL()), plainHello(t, b[2].WebSocketURL())}
				for i := range 20 {
					for _, p := range rivals {
						p.say(publishText("1", fmt.Sprint("kiln", i), "custom", `{"heat":99}`))
					}
					for _, p := range rivals {
						p.expect("reply", `"ok":true`)
						s.expect("notify", fmt.Sprintf(`"kiln%d"`, i))
					}
				}
			})
		})
	}
}

// The second takeover is by a side that started after the devices were published.
func TestPublishTakeover(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 3*patience)
		defer cancel()
		w := newTwins(t, false)
		url := func(side int) string { return w.Sides[side].WebSocketURL() }
		active := w.AwaitSync()
		w.AwaitAligned(1 - active)
		s, err := rig.Of(t).Connect(ctx, callboard.Config{Brokers: []string{url(active), url(1 - active)}, Client: "watcher"})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		subscribe(t, s, protocol.Subscription{ID: "n", Condition: "count_over(custom.heat > 0, 1000) == custom.heat", Select: map[string]string{"before": "prev.custom.heat"}})
		p := plainHello(t, url(active), `"client":"sensor"`)
		for i, before := range []string{"null", "1", "2"} {
			for _, robot := range []string{"oven", "r0"} {
				p.heat(robot, max(i, 1)) // a resend
				p.heat(robot, i+1)
				if n := next(t, s); n.Robot != robot || string(n.Subscriptions[0].Values) != `{"before":`+before+`}` {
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
			until(t, "the standby takes over", func() bool { return w.Standing(active).Active })
			p = plainHello(t, url(active), p.resume)
		}
	})
}
