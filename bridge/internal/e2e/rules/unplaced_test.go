package rules

import (
	"context"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

// watchNeighbour starts a broker whose robot r0 reports all the time, and must keep away from others.
func watchNeighbour(t *testing.T, other config.Player) *bridge.Bridge {
	own := brokertest.NewPuppets(t, "r0")
	c := brokertest.PatientConfig(t, "b", own.Player, other)
	c.Proximity.Lateness = 0
	c.Rules = []config.Rule{brokertest.Halting("apart", "nearest.distance < 1")}
	c.Rules[0].Robots = []string{"r0"}
	c.Complete()
	b, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
	if err != nil {
		t.Fatal(err)
	}
	rig.Of(t).Go(b.Run)
	rig.Of(t).Go(func(ctx context.Context) error {
		for ticks := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-ticks {
			own.Move(0, own.Clock(), 0, 0)
		}
		return nil
	})
	return b
}

func TestNeighbourThatWasNeverUp(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		down := brokertest.NewPuppets(t, "r1")
		down.Stop()
		b := watchNeighbour(t, down.Player)
		const cause = "r1 cannot be placed (if it is gone for good, use `send r1 forget`)"
		brokertest.AwaitRule(t, b.URL(), "apart", "blind limiting: "+cause)
		c := brokertest.Attach(t, b)
		brokertest.Subscribe(t, c, protocol.Subscription{ID: "near", Condition: "nearest.distance < 1", Robots: []string{"r0"}})
		brokertest.AwaitBlind(t, c, "near", "[r0] "+cause)
	})
}

func TestNeighbourWithoutPosition(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		down := brokertest.NewPuppets(t, "scanner")
		down.Stop()
		down.Player.Robots["scanner"] = []string{"laser:0"}
		brokertest.AwaitRule(t, watchNeighbour(t, down.Player).URL(), "apart", "clear")
	})
}

func TestParkedNeighbourIsCommanded(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		other := brokertest.NewPuppets(t, "r1")
		b := watchNeighbour(t, other.Player)
		brokertest.AwaitPuppets(t, b.URL(), 2)
		other.Move(0, other.Clock(), 0.5, 0)
		brokertest.AwaitRule(t, b.URL(), "apart", "active limiting")
		other.Move(0, other.Clock(), 5, 0)
		brokertest.AwaitRule(t, b.URL(), "apart", "clear")
		if _, err := brokertest.Attach(t, b).Command(t.Context(), callboard.Command{Robot: "r1", Name: "velocity", Args: []any{0.5, 0, 0}}); err != nil {
			t.Fatal(err)
		}
		brokertest.AwaitRule(t, b.URL(), "apart", "blind limiting: r1 cannot be placed")
	})
}

func TestOdometryWarningsAreLogged(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newRuled(t, brokertest.Halting("apart", "nearest.distance < 1"))
		r.awaitLog("robots r0, r1 have only odometry")
		r.await("apart", "clear")
		r.x[1].Store(90)
		r.awaitLog(`odometry jumped, so the robot's pose may be wrong" robot=r1 metres=80`)
	})
}
