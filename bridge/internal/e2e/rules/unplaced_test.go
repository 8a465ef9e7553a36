package bridge_test

import (
	"context"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	"callboard/bridge/internal/rig"
	callboard "callboard/clients/go"
	"callboard/subscribe/protocol"
)

// watchNeighbour starts a broker whose robot r0 reports all the time, and must keep away from others.
func watchNeighbour(t *testing.T, other config.Player) *bridge.Bridge {
	own := newPuppets(t, "r0")
	c := patientConfig(t, "b", own.player, other)
	c.Proximity.Lateness = 0
	c.Rules = []config.Rule{halting("apart", "nearest.distance < 1")}
	c.Rules[0].Robots = []string{"r0"}
	c.Complete()
	b, err := rig.Of(t).NewBridge(bridge.Config{Config: c})
	if err != nil {
		t.Fatal(err)
	}
	rig.Of(t).Go(b.Run)
	rig.Of(t).Go(func(ctx context.Context) error {
		for ticks := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-ticks {
			own.move(0, own.clock(), 0, 0)
		}
		return nil
	})
	return b
}

func TestNeighbourThatWasNeverUp(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		down := newPuppets(t, "r1")
		down.stop()
		b := watchNeighbour(t, down.player)
		const cause = "r1 cannot be placed (if it is gone for good, use `send r1 forget`)"
		awaitRule(t, b.URL(), "apart", "blind limiting: "+cause)
		c := attach(t, b)
		subscribe(t, c, protocol.Subscription{ID: "near", Condition: "nearest.distance < 1", Robots: []string{"r0"}})
		awaitBlind(t, c, "near", "[r0] "+cause)
	})
}

func TestNeighbourWithoutPosition(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		down := newPuppets(t, "scanner")
		down.stop()
		down.player.Robots["scanner"] = []string{"laser:0"}
		awaitRule(t, watchNeighbour(t, down.player).URL(), "apart", "clear")
	})
}

func TestParkedNeighbourIsCommanded(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		other := newPuppets(t, "r1")
		b := watchNeighbour(t, other.player)
		awaitPuppets(t, b.URL(), 2)
		other.move(0, other.clock(), 0.5, 0)
		awaitRule(t, b.URL(), "apart", "active limiting")
		other.move(0, other.clock(), 5, 0)
		awaitRule(t, b.URL(), "apart", "clear")
		if _, err := attach(t, b).Command(t.Context(), callboard.Command{Robot: "r1", Name: "velocity", Args: []any{0.5, 0, 0}}); err != nil {
			t.Fatal(err)
		}
		awaitRule(t, b.URL(), "apart", "blind limiting: r1 cannot be placed")
	})
}

func TestOdometryWarningsAreLogged(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := newRuled(t, halting("apart", "nearest.distance < 1"))
		r.awaitLog("robots r0, r1 have only odometry")
		r.await("apart", "clear")
		r.x[1].Store(90)
		r.awaitLog(`odometry jumped, so the robot's pose may be wrong" robot=r1 metres=80`)
	})
}
