package bridge_test

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/internal/rig"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

// awaitBlind waits until a subscription's causes, as "[robots] message", begin with want.
func awaitBlind(t *testing.T, c *callboard.Client, id string, want ...string) {
	t.Helper()
	is := func() bool {
		return slices.EqualFunc(c.Blind(id), want, func(c callboard.BlindCause, want string) bool {
			return strings.HasPrefix(fmt.Sprint(c.Robots, " ", c.Message), want)
		})
	}
	defer func() {
		if t.Failed() {
			t.Logf("%s is blind for %+v; want %q", id, c.Blind(id), want)
		}
	}()
	if !is() {
		awaitEvent(t, c, func(*callboard.Blind) bool { return is() })
	}
}

// keepScanning calls scan every 50 ms, because a laser that stops is silent.
func keepScanning(t *testing.T, scan func(at float64)) {
	rig.Of(t).Go(func(ctx context.Context) error {
		for began, ticks := time.Now(), time.Tick(50*time.Millisecond); ctx.Err() == nil; <-ticks {
			scan(time.Since(began).Seconds())
		}
		return nil
	})
}

func TestBlindWhenALaserDiesAtOnce(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		near, far := newPuppets(t, "r0"), newPuppets(t, "r1")
		brokers, _ := spread(t, "one", near, far)
		c := attach(t, brokers[0])
		subscribe(t, c, protocol.Subscription{ID: "scan", Condition: "laser.min < 1"})
		near.scan(0, 1)
		far.scan(0, 1)
		awaitBlind(t, c, "scan", "[r0 r1] laser:0 is silent")
	})
}

// The registry installs "bumper.any" nowhere, and r1 is at the other broker.
func TestBlindAcrossBrokers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		near, far := newPuppets(t, "r0"), newPuppets(t, "r1")
		brokers, _ := spread(t, "one", near, far)
		keepScanning(t, func(at float64) { near.scan(0, at) })
		c := attach(t, brokers[0])
		subscribe(t, c, protocol.Subscription{ID: "hit", Condition: "bumper.any"})
		subscribe(t, c, protocol.Subscription{ID: "scan", Condition: "laser.min < 1"})
		awaitBlind(t, c, "hit", "[r0 r1] no bumper")
		awaitBlind(t, c, "scan", "[r1] no reading of laser")

		if !slices.ContainsFunc(apiList[node.Subscription](t, brokers[1].URL(), "subscriptions"), func(s node.Subscription) bool {
			return s.ID == "hit" && s.Blind != nil && s.Blind.Robots == 2 && s.Blind.Causes[0].Message == "no bumper"
		}) {
			t.Error("the list of subscriptions lacks the cause")
		}
		r, err := rig.Of(t).HTTP().Get(brokers[0].URL() + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer r.Body.Close()
		text, _ := io.ReadAll(r.Body)
		for _, want := range []string{"callboard_blind_subscriptions 2\n", `callboard_blind_robots{cause="no_device"} 2` + "\n"} {
			if !strings.Contains(string(text), want) {
				t.Errorf("the metrics lack %q", want)
			}
		}

		keepScanning(t, func(at float64) { far.scan(0, at) })
		if err := c.Move(t.Context(), brokers[1].WebSocketURL()); err != nil {
			t.Fatal(err)
		}
		awaitBlind(t, c, "scan")
		near.stop()
		awaitBlind(t, c, "scan", "[r0] the robot is away")
		if _, err := c.Update(t.Context(), protocol.Update{ID: "hit", Robots: &[]string{"r1"}}); err != nil {
			t.Fatal(err)
		}
		awaitBlind(t, c, "hit", "[r1] no bumper")
	})
}

func TestBlindWhileBrokerIsLost(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		near, far := newPuppets(t, "r0"), newPuppets(t, "r1")
		brokers, stops := spread(t, "every", near, far)
		c := attach(t, brokers[0])
		subscribe(t, c, protocol.Subscription{ID: "hit", Condition: "bumper.any"})
		awaitBlind(t, c, "hit", "[r0 r1] no bumper")
		stops[1]()
		awaitBlind(t, c, "hit", "[r0] no bumper", "[r1] the robot is away")
	})
}

func TestBlindByFailureAndField(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := newPuppets(t, "r0")
		config := patientConfig(t, "b0", p.player)
		config.Complete()
		b, err := rig.Of(t).NewBridge(bridge.Config{Config: config})
		if err != nil {
			t.Fatal(err)
		}
		rig.Of(t).Go(b.Run)
		awaitPuppets(t, b.URL(), 1)
		c := attach(t, b)
		subscribe(t, c, protocol.Subscription{ID: "fails", Condition: "laser.ranges[3] < 1", Robots: []string{"r0"}})
		subscribe(t, c, protocol.Subscription{ID: "door", Condition: "custom.door > 1", Robots: []string{"oven"}})
		publish := func(field string) {
			if err := c.Publish(t.Context(), callboard.Reading{Robot: "oven", Fields: map[string]any{field: 1}}); err != nil {
				t.Fatal(err)
			}
		}
		publish("heat")
		var beams atomic.Int32
		beams.Store(3)
		keepScanning(t, func(at float64) {
			ranges := []float32{1, 2, 3, 4}[:beams.Load()]
			p.pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, at, &iface.LaserData{MinAngle: -1, MaxAngle: 2, Resolution: 1, MaxRange: 8, Ranges: ranges})
		})
		awaitBlind(t, c, "fails", "[r0] the evaluation failed: ")
		awaitBlind(t, c, "door", "[oven] no reading of custom.door")
		publish("door")
		beams.Store(4)
		awaitBlind(t, c, "fails")
		awaitBlind(t, c, "door")
	})
}

func TestBlindWhileAnotherRobotIsMissing(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		near, far := newPuppets(t, "r0"), newPuppets(t, "r1")
		brokers, _ := spread(t, "one", near, far)
		near.move(0, 1, 0, 0)
		far.move(0, 1, 1, 0)
		c := attach(t, brokers[0])
		subscribe(t, c, protocol.Subscription{ID: "r1", Condition: `distance_to("r1") < 9`, Robots: []string{"r0"}})
		subscribe(t, c, protocol.Subscription{ID: "r9", Condition: `distance_to("r9") < 9`, Robots: []string{"r0"}})
		awaitBlind(t, c, "r9", "[r0] r9 cannot be placed")
		awaitBlind(t, c, "r1")
		far.stop()
		awaitBlind(t, c, "r1", "[r0] r1 cannot be placed")
	})
}
