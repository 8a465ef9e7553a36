//go:build linux

package bridge_test

import (
	"fmt"
	"strings"
	"testing"
)

// A forget says which broker is too old for it.
func TestBesideReleaseForget(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		d := newDeployment(t, "", "link")
		_, player := d.runaway("r0")
		edge := freeAddress(t)
		links := []string{freeAddress(t), freeAddress(t)}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", freeAddress(t), fmt.Sprintf(network, links[0], "b2", links[1])+player))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		c := d.hello(wireObject{"client": "c"})
		c.send("command", wireObject{"id": "f", "robot": "r0", "name": "forget"})
		if m := fmt.Sprint(c.next("reply")); !strings.Contains(m, "too old for forget") {
			t.Fatalf("got %s", m)
		}
	})
}
