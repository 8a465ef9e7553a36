//go:build linux

package releases

import (
	"fmt"
	"strings"
	"testing"

	"callboard/internal/testing/rig"
)

// A forget reaches a broker of the other version, which drops its robot once that is absent.
func TestBesideReleaseForget(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		d := newDeployment(t, "", "link")
		robot, stopRobot := d.startParked(0, 1)
		player := playerTable("r0", robot)
		edge := rig.Of(t).FreeAddress()
		links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", rig.Of(t).FreeAddress(), fmt.Sprintf(network, links[0], "b2", links[1])+player))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		c := d.hello(wireObject{"client": "c"})
		if m := fmt.Sprint(c.forget("r0")); !strings.Contains(m, "r0 is connected") || strings.Contains(m, "too old") {
			t.Fatalf("got %s; expected that r0 is connected", m)
		}
		stopRobot()
		if m := fmt.Sprint(c.awaitForgotten("r0")); m != "map[forgotten:[map[broker:b1 devices:[laser:0 position2d:0] robot:true]]]" {
			t.Fatalf("got %s; expected that b1 has forgotten r0", m)
		}
	})
}
