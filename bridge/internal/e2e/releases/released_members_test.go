//go:build linux

package releases

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/bridge/overlay/api"
	"callboard/internal/testing/rig"
)

const storedMemberRules = `
[[rule]]
name = "apart"
robots = ["r0"]
when = "nearest.distance < 1"
limit = { speed = 0 }
[[rule]]
name = "guard"
robots = ["r0", "cart"]
when = "laser.min < 0.5"
limit = { speed = 0 }
`

// memberAddresses are those of the servers that broker b1 connects to.
type memberAddresses struct {
	R0, R2, Cart, Neighbour string
}

func (a memberAddresses) tables() string {
	text := playerTable("r0", a.R0) + playerTable("r2", a.R2)
	text += fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"cart\"\nworld = \"yard\"\n", a.Cart)
	return text + neighbourTables("b2", a.Neighbour) + storedMemberRules
}

func neighbourTables(id, address string) string {
	return fmt.Sprintf("[registry]\nmode = \"every\"\n[[neighbour]]\nid = %q\naddress = %q\n", id, address)
}

// TestReleasedMembers starts brokers on stores in which a release remembered two lasers of r0,
// two of the ROS robot cart, and r1 of broker b2, and had forgotten r2. Now r1, r2 and
// one laser of each other robot are missing.
func TestReleasedMembers(t *testing.T) {
	eachArchive(t, "members", 3, func(t *testing.T, d *deployment) {
		var stored memberAddresses
		d.readJSON("addresses.json", &stored)
		r0, _ := d.startParked(0, 1)
		current := memberAddresses{R0: r0, R2: rig.Of(t).FreeAddress(), Cart: d.startParkedROS("/scan_rear"), Neighbour: rig.Of(t).FreeAddress()}
		d.loadMembers(strings.NewReplacer(stored.R0, current.R0, stored.R2, current.R2, stored.Cart, current.Cart))
		d.dropCache()
		d.links = []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		d.start(current.tables(), func(file string) { rig.Of(t).Serve(file) })

		d.awaitRule("r0", "apart", "blind: r1 cannot be placed")
		d.awaitRule("r0", "guard", "blind: no laser:1")
		d.awaitRule("cart", "guard", "blind: no laser:0")
		c := d.hello(wireObject{})
		for _, robot := range []string{"r0", "r1", "cart"} {
			c.awaitForgotten(robot)
		}
		d.awaitRule("r0", "apart", "clear") // so r2 is still forgotten
		d.awaitRule("r0", "guard", "clear")
		d.awaitRule("cart", "guard", "clear")
	})
}

// loadMembers loads the store with other addresses, because a broker drops the records of a
// robot whose address has changed.
func (d *deployment) loadMembers(addresses *strings.Replacer) {
	d.loadReplaced(addresses)
	stored := api.EncodeValue(d.storedValues("A"))
	kinds := []string{`"members":{`, `"routes":{`, `\"sensors\"`, `\"ros\"`, `\"forgotten\"`}
	if missing := missingKinds([]string{stored}, kinds); len(missing) > 0 {
		d.t.Fatalf("no %v among %s", missing, stored)
	}
}

// TestWriteReleasedMembers generates the data that TestReleasedMembers reads.
func TestWriteReleasedMembers(t *testing.T) {
	writeArchives(t, "members", []string{"killed", "pair", "stream"}, func(d *deployment) {
		r0, _ := d.startParked(0, 2)
		r1, _ := d.startParked(0.5, 0)
		r2, stopR2 := d.startParked(9, 0)
		addresses := memberAddresses{R0: r0, R2: r2, Cart: d.startParkedROS("/scan", "/scan_rear"), Neighbour: rig.Of(d.t).FreeAddress()}
		d.links = []string{rig.Of(d.t).FreeAddress(), rig.Of(d.t).FreeAddress()}
		tables := fmt.Sprintf("links = %q\n", addresses.Neighbour) + neighbourTables("b1", d.links[0]) + playerTable("r1", r1)
		neighbour := exec.CommandContext(d.ctx, *releaseBinary, "serve", "--config", d.configure("b2", rig.Of(d.t).FreeAddress(), tables))
		neighbour.Stderr = d.t.Output()
		d.must(neighbour.Start())
		d.t.Cleanup(func() { _ = neighbour.Wait() }) // the test's context has killed it

		stop := d.startRelease(addresses.tables())
		d.must(benchtest.Up(d.ctx, "http://"+d.address, 4))
		if d.kind == "pair" {
			d.awaitSync(d.address)
		}
		d.awaitRule("r0", "apart", "active")
		d.awaitRule("r0", "guard", "clear")
		d.awaitRule("cart", "guard", "clear")
		stopR2()
		c := d.hello(wireObject{})
		c.awaitForgotten("r2")
		c.send("request", wireObject{"id": "last", "key": "last", "queue": "waiting", "body": "", "ttl": 20})
		c.next("accepted") // so all earlier records are stored too
		stop(os.Kill)
		d.writeJSON(filepath.Join(d.dir, "addresses.json"), addresses)
	})
}

// awaitRule waits until the "STATE: CAUSE" of a robot's rule starts with want.
func (d *deployment) awaitRule(robot, rule, want string) {
	d.t.Helper()
	var got string
	err := benchtest.Until(d.ctx, want, func() (bool, error) {
		got = d.ruleState(robot, rule)
		return strings.HasPrefix(got, want), nil
	})
	if err != nil {
		d.t.Fatalf("rule %s of %s is %q: %v", rule, robot, got, err)
	}
}

func (d *deployment) ruleState(robot, rule string) string {
	var robots []struct {
		Robot string
		Rules []struct{ Name, State, Cause string }
	}
	d.getJSON("/api/robots", &robots)
	for _, listed := range robots {
		for _, status := range listed.Rules {
			if listed.Robot == robot && status.Name == rule {
				return status.State + ": " + status.Cause
			}
		}
	}
	return ""
}

func (c *wireClient) forget(robot string) (reply wireObject) {
	c.send("command", wireObject{"id": "f", "robot": robot, "name": "forget"})
	return c.next("reply")
}

// awaitForgotten sends forget until a broker misses the robot or one of its sensors.
func (c *wireClient) awaitForgotten(robot string) (result any) {
	c.d.t.Helper()
	c.d.until("something of "+robot+" is forgotten", func() bool {
		reply := c.forget(robot)
		result = reply["result"]
		return reply["ok"] == true
	})
	return result
}
