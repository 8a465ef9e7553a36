package mainjob

import (
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"callboard/bridge"
	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

func TestBlindWhenALaserDiesAtOnce(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		near, far := brokertest.NewPuppets(t, "r0"), brokertest.NewPuppets(t, "r1")
		brokers, _ := brokertest.Spread(t, "one", near, far)
		c := brokertest.Attach(t, brokers[0])
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "scan", Condition: "laser.min < 1"})
		near.Scan(0, 1)
		far.Scan(0, 1)
		brokertest.AwaitBlind(t, c, "scan", "[r0 r1] laser:0 is silent")
	})
}

// The registry installs "bumper.any" nowhere, and r1 is at the other broker.
func TestBlindAcrossBrokers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		near, far := brokertest.NewPuppets(t, "r0"), brokertest.NewPuppets(t, "r1")
		brokers, _ := brokertest.Spread(t, "one", near, far)
		brokertest.KeepScanning(t, func(at float64) { near.Scan(0, at) })
		c := brokertest.Attach(t, brokers[0])
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "hit", Condition: "bumper.any"})
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "scan", Condition: "laser.min < 1"})
		brokertest.AwaitBlind(t, c, "hit", "[r0 r1] no bumper")
		brokertest.AwaitBlind(t, c, "scan", "[r1] no reading of laser")

		if !slices.ContainsFunc(brokertest.APIList[node.Subscription](t, brokers[1].URL(), "subscriptions"), func(s node.Subscription) bool {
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

		brokertest.KeepScanning(t, func(at float64) { far.Scan(0, at) })
		if err := c.Move(t.Context(), brokers[1].WebSocketURL()); err != nil {
			t.Fatal(err)
		}
		brokertest.AwaitBlind(t, c, "scan")
		near.Stop()
		brokertest.AwaitBlind(t, c, "scan", "[r0] the robot is away")
		if _, err := c.Update(t.Context(), protocol.Update{ID: "hit", Robots: &[]string{"r1"}}); err != nil {
			t.Fatal(err)
		}
		brokertest.AwaitBlind(t, c, "hit", "[r1] no bumper")
	})
}

func TestBlindWhileBrokerIsLost(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		near, far := brokertest.NewPuppets(t, "r0"), brokertest.NewPuppets(t, "r1")
		brokers, stops := brokertest.Spread(t, "every", near, far)
		c := brokertest.Attach(t, brokers[0])
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "hit", Condition: "bumper.any"})
		brokertest.AwaitBlind(t, c, "hit", "[r0 r1] no bumper")
		stops[1]()
		brokertest.AwaitBlind(t, c, "hit", "[r0] no bumper", "[r1] the robot is away")
	})
}

func TestBlindByFailureAndField(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		p := brokertest.NewPuppets(t, "r0")
		config := brokertest.PatientConfig(t, "b0", p.Player)
		config.Complete()
		b, err := rig.Of(t).NewBridge(bridge.Config{Config: config})
		if err != nil {
			t.Fatal(err)
		}
		rig.Of(t).Go(b.Run)
		brokertest.AwaitPuppets(t, b.URL(), 1)
		c := brokertest.Attach(t, b)
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "fails", Condition: "laser.ranges[3] < 1", Robots: []string{"r0"}})
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "door", Condition: "custom.door > 1", Robots: []string{"oven"}})
		publish := func(field string) {
			if err := c.Publish(t.Context(), callboard.Reading{Robot: "oven", Fields: map[string]any{field: 1}}); err != nil {
				t.Fatal(err)
			}
		}
		publish("heat")
		var beams atomic.Int32
		beams.Store(3)
		brokertest.KeepScanning(t, func(at float64) {
			ranges := []float32{1, 2, 3, 4}[:beams.Load()]
			p.Pub.Publish(player.Addr{Interf: player.InterfaceLaser}, 1, at, &iface.LaserData{MinAngle: -1, MaxAngle: 2, Resolution: 1, MaxRange: 8, Ranges: ranges})
		})
		brokertest.AwaitBlind(t, c, "fails", "[r0] the evaluation failed: ")
		brokertest.AwaitBlind(t, c, "door", "[oven] no reading of custom.door")
		publish("door")
		beams.Store(4)
		brokertest.AwaitBlind(t, c, "fails")
		brokertest.AwaitBlind(t, c, "door")
	})
}

func TestBlindWhileAnotherRobotIsMissing(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		near, far := brokertest.NewPuppets(t, "r0"), brokertest.NewPuppets(t, "r1")
		brokers, _ := brokertest.Spread(t, "one", near, far)
		near.Move(0, 1, 0, 0)
		far.Move(0, 1, 1, 0)
		c := brokertest.Attach(t, brokers[0])
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "r1", Condition: `distance_to("r1") < 9`, Robots: []string{"r0"}})
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "r9", Condition: `distance_to("r9") < 9`, Robots: []string{"r0"}})
		brokertest.AwaitBlind(t, c, "r9", "[r0] r9 cannot be placed")
		brokertest.AwaitBlind(t, c, "r1")
		far.Stop()
		brokertest.AwaitBlind(t, c, "r1", "[r0] r1 cannot be placed")
	})
}
