//go:build linux

package releases

import (
	"fmt"
	"testing"

	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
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

// An edge of one version passes on the gap of the other, and reports the conditions as blind.
func TestBesideReleaseSkip(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		d := newDeployment(t, "", "link")
		p := brokertest.NewPuppets(t, "r0")
		beams := brokertest.KeepScanningWith(t, p)
		edge := rig.Of(t).FreeAddress()
		links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		player := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", p.Player.Address)
		start(0, d.configure("b1", rig.Of(t).FreeAddress(), fmt.Sprintf(network, links[0], "b2", links[1])+player))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		greedy := brokertest.DialAs(t, "greedy", "ws://"+edge+"/ws")
		brokertest.SubscribeCostly(t, greedy)
		beams.Store(int32(brokertest.OverloadBeams(t)))
		brokertest.AwaitEvent(t, greedy, func(g *callboard.Gap) bool { return g.Why == "overflow" })
		brokertest.AwaitBlind(t, greedy, "costly7", "[r0] the evaluation failed: matching fell behind, so this client is skipped; use fewer or cheaper conditions and selected values")
		beams.Store(3)
		brokertest.AwaitBlind(t, greedy, "costly7")
	})
}
