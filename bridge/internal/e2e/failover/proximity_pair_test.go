//go:build unix

package failover

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// A pair reads r0, and its witness reads r0's neighbour. Every tick and every change of state
// arrives once, including those during an outage.
func TestProximityAcrossTakeovers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		own, other := brokertest.NewPuppets(t, "r0"), brokertest.NewPuppets(t, "far")
		near := func(tick int) bool { return tick/7%2 == 0 }
		rig.Of(t).Go(func(ctx context.Context) error {
			pace := time.NewTicker(20 * time.Millisecond)
			defer pace.Stop()
			for tick := 1; ctx.Err() == nil; tick++ {
				<-pace.C
				at, x := float64(tick)/10, 5.0
				if near(tick) {
					x = 0.25
				}
				own.Scan(0, at)
				own.Move(0, at, 0, 0)
				other.Move(0, at, x, 0)
			}
			return nil
		})
		w := brokertest.NewTwinsWith(t, true, own.Player.Address, "[proximity]\nlateness = 30\n", fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"far\"\n", other.Player.Address))
		ctx, cancel := context.WithTimeout(t.Context(), 4*brokertest.Patience)
		defer cancel()
		brokertest.AwaitPuppets(t, w.Sides[w.AwaitSync()].URL, 2)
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
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "close", Robots: []string{"r0"}, Condition: "nearest.distance < 0.5 && laser.min > 0", Trigger: protocol.TriggerChange})
		brokertest.AwaitEvent(t, c, func(n *callboard.Notification) bool { return *n.Subscriptions[0].State })
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "all", Robots: []string{"r0"}, Condition: "neighbours(9) == 1"})
		first := brokertest.AwaitEvent(t, c, func(n *callboard.Notification) bool { return n.Subscriptions[0].ID == "all" })
		tick := int(math.Round(first.Time * 10))
		h := &brokertest.Program{T: t, C: c, Source: first.Source, Last: first.Seq, Each: func(n *callboard.Notification) {
			tick++
			changed := len(n.Subscriptions) == 2
			if n.Time != float64(tick)/10 || changed != (near(tick) != near(tick-1)) || changed && *n.Subscriptions[1].State != near(tick) {
				t.Fatalf("at tick %d: %s", tick, n.Raw)
			}
		}}
		for _, way := range []string{"killed", "switched", "ended"} {
			active := w.AwaitSync()
			w.AwaitAligned(1 - active)
			h.More(ctx, 20)
			mend := w.Lose(way, active)
			if !h.At(ctx, urls[1-active], brokertest.Patience) {
				t.Fatalf("%s: no takeover", way)
			}
			h.More(ctx, 100)
			mend()
		}
	})
}

// The world pauses between two ticks, so the last scan's match goes out without its tick. The side
// that takes over must not send it again.
func TestSelectedDistanceAcrossATakeover(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		world := brokertest.NewPuppets(t, "r0", "r1")
		var isPaused atomic.Bool
		rig.Of(t).Go(func(ctx context.Context) error {
			pace := time.Tick(50 * time.Millisecond)
			for step := 2; ctx.Err() == nil; <-pace {
				if isPaused.Load() && step%2 == 0 {
					continue
				}
				at := float64(step) / 20
				world.Scan(0, at)
				world.Move(0, at, 0, 0)
				world.Move(1, at, 1+at/8, 0)
				step++
			}
			return nil
		})
		table := fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\nr0 = [\"position2d:0\", \"laser:0\"]\nr1 = [\"position2d:1\"]\n", world.Player.Address)
		pair := rig.Of(t).Pair(rig.PairConfig{Text: table, HasWitness: true})
		active := pair.AwaitSync()
		pair.Sides[active].AwaitRobots(2)
		c := rig.Of(t).Client(pair.Sides[active], pair.Sides[1-active])
		selected := map[string]string{"d": "nearest.distance"}
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "scans", Robots: []string{"r0"}, Condition: "laser.min > 0", Select: selected})
		pair.AwaitAligned(1 - active)
		time.Sleep(3 * time.Second)
		isPaused.Store(true)
		time.Sleep(2 * time.Second)
		pair.Lose("killed", active)
		time.Sleep(2 * time.Second)
		isPaused.Store(false)

		lastStep := 0
		for count := range 200 {
			n := brokertest.AwaitEvent(t, c, func(*callboard.Notification) bool { return true })
			step := int(math.Round(n.Time * 20))
			if count > 0 && step != lastStep+1 {
				t.Fatalf("after step %d: %s", lastStep, n.Raw)
			}
			lastStep = step
			var got struct{ D float64 }
			rig.Of(t).Must(json.Unmarshal(n.Subscriptions[0].Values, &got))
			if isTick := step%2 == 0; isTick && count > 30 && math.Abs(got.D-(1+n.Time/8)) > 1e-6 {
				t.Fatalf("the distance is of another step: %s", n.Raw)
			}
		}
	})
}
