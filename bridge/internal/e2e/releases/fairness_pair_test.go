//go:build linux

package releases

import (
	"testing"

	"callboard/internal/testing/brokertest"
)

// The standby must know that the skip has made the state false, or it would never report it as true again.
func TestATakeoverDuringASkip(t *testing.T) {
	p := brokertest.NewPuppets(t, "r0")
	beams := brokertest.KeepScanningWith(t, p)
	w := brokertest.NewTwinsWith(t, true, p.Player.Address, "", "")
	active := w.AwaitSync()
	urls := []string{w.Sides[0].WebSocketURL(), w.Sides[1].WebSocketURL()}
	brokertest.Subscribe(t, brokertest.DialAs(t, "modest", urls...), brokertest.SeesWall)
	greedy := brokertest.DialAs(t, "greedy", urls...)
	brokertest.SubscribeCostly(t, greedy)
	brokertest.Subscribe(t, greedy, brokertest.SeesWall)
	brokertest.AwaitState(t, greedy, true)
	w.AwaitAligned(1 - active)

	beams.Store(int32(brokertest.OverloadBeams(t)))
	brokertest.AwaitState(t, greedy, false)
	beams.Store(3)
	w.Lose("switched", active)
	brokertest.AwaitState(t, greedy, true)
}
