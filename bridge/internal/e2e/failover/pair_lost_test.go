//go:build unix

package failover

import (
	"context"
	"errors"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/gateway"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/sim/simtest"
)

// The standby dies in sync, the active continues alone and is then lost for good. The restarted
// standby is out of date without knowing it, and must still take over after take_over_after.
func TestPairTakesOverAfterLosingItsActive(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		w := brokertest.NewTwinsWith(t, true, simtest.Wander(rig.Of(t), 5, "r0")[0], "take_over_after = 2.0\n", "")
		ctx, cancel := context.WithTimeout(context.Background(), 4*brokertest.Patience)
		defer cancel()
		active := w.AwaitSync()
		standby := 1 - active
		restart := w.Lose("killed", standby)
		alone := func() (bool, error) { return w.Standing(active).Stands == "alone", nil }
		if err := benchtest.Until(ctx, "the active continues alone", alone); err != nil {
			t.Fatal(err)
		}
		w.Lose("killed", active)
		restart()
		tookOver := func() (bool, error) { return w.Standing(standby).Active, nil }
		if err := benchtest.Until(ctx, "the standby takes over", tookOver); err != nil {
			t.Fatalf("%v: %+v", err, w.Standing(standby))
		}
	})
}

// A side closes its gateway when it steps down, and opens it again as the standby.
func TestSideReportsAGatewayPortTakenWhileItStepsDown(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		pair := r.Pair(rig.PairConfig{Text: r.Player(&rig.Robot{}).Table("r0")})
		active := pair.AwaitSync()
		go r.Eventually(func() bool {
			_, err := r.Listen(pair.Gateways[active])
			return err == nil
		})
		pair.Sides[1-active].Cable.Stall()
		time.AfterFunc(100*time.Millisecond, pair.Sides[1-active].Cable.Resume)
		pair.Lose("switched", active)
		time.Sleep(time.Second)
		if err := pair.Sides[active].Terminate(); !errors.As(err, new(*gateway.TakenError)) {
			t.Errorf("the side ended with %v, want an error about the port", err)
		}
		if !pair.Standing(1 - active).Active {
			t.Error("the other side is not active")
		}
	})
}
