//go:build unix

package bridge_test

import (
	"context"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/sim/simtest"
)

// The standby dies in sync, the active continues alone and is then lost for good. The restarted
// standby is out of date without knowing it, and must still take over after take_over_after.
func TestPairTakesOverAfterLosingItsActive(t *testing.T) {
	w := newTwinsWith(t, true, simtest.Wander(t, 5, "r0")[0], "take_over_after = 2.0\n", "")
	ctx, cancel := context.WithTimeout(context.Background(), 4*patience)
	defer cancel()
	active := w.inStep(ctx)
	standby := 1 - active
	restart := w.lose("killed", standby)
	alone := func() (bool, error) { return w.standing(active).Stands == "alone", nil }
	if err := benchtest.Until(ctx, "the active continues alone", alone); err != nil {
		t.Fatal(err)
	}
	w.lose("killed", active)
	restart()
	tookOver := func() (bool, error) { return w.standing(standby).Active, nil }
	if err := benchtest.Until(ctx, "the standby takes over", tookOver); err != nil {
		t.Fatalf("%v: %+v", err, w.standing(standby))
	}
}
