//go:build linux

package releases

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/overlay/api"
	"callboard/internal/testing/rig"
)

const storedEventRules = `
[robot.door]
published = true
device.custom.events = true
[robot.gate]
published = true
device.custom.events = true
[[rule]]
name = "door"
robots = ["r0"]
when = '!other("door", custom.open)'
limit = { speed = 0 }
[[rule]]
name = "gate"
robots = ["r0"]
when = '!other("gate", custom.open)'
limit = { speed = 0 }
[[rule]]
name = "button"
robots = ["r0"]
when = 'fleet_count(custom.pressed, "button*") > 0'
latch = true
limit = { speed = 0 }
`

// TestReleasedEvents starts brokers on stores in which a release knew that door and gate were open,
// and had then refused a reading of gate. Their program resumes its session, and publishes nothing.
// TestReleasedValues in extensions/publishing/hosting checks each field of these stores' values.
func TestReleasedEvents(t *testing.T) {
	eachArchive(t, "events", 3, func(t *testing.T, d *deployment) {
		d.loadStream(func(message []byte) []byte { return message })
		d.dropCache()
		d.start(d.parkedPlayers("r0")+storedEventRules, func(file string) { rig.Of(t).Serve(file) })
		d.awaitRule("r0", "door", "blind")

		var hello wireObject
		d.readJSON("hello.json", &hello)
		d.hello(hello).answerPings()
		d.awaitRule("r0", "door", "clear")
		if state := d.ruleState("r0", "gate"); !strings.HasPrefix(state, "blind") {
			t.Errorf("rule gate is %q; expected that the refused reading keeps it blind", state)
		}
	})
}

// TestWriteReleasedEvents generates the data that TestReleasedEvents and TestReleasedValues read.
func TestWriteReleasedEvents(t *testing.T) {
	writeArchives(t, "events", []string{"killed", "pair", "stream"}, func(d *deployment) {
		tables := d.parkedPlayers("r0") + storedEventRules
		kinds := []string{`"published":{`, `"events":{`, `"misses":{`, `\"spells\"`}
		neighbourLinks := rig.Of(d.t).FreeAddress()
		hasNeighbour := d.kind == "killed"
		if hasNeighbour {
			d.links = []string{rig.Of(d.t).FreeAddress()}
			tables += neighbourTables("b2", neighbourLinks)
			kinds = append(kinds, `"handovers":{`)
		}
		stop := d.startRelease(tables)
		d.awaitRule("r0", "door", "blind")
		if d.kind == "pair" {
			d.awaitSync(d.address)
		}
		program := d.hello(wireObject{"client": "doors"})
		program.publish("door", "door", wireObject{"open": true})
		program.publish("gate", "gate", wireObject{"open": true})
		program.pressButton("button")
		program.pressButton("button2")
		program.send("publish", wireObject{"id": "refused", "robot": "gate", "interface": "custom", "reading": wireObject{"open": []int{}}})
		program.answerPings()
		d.awaitRule("r0", "door", "clear")
		if hasNeighbour { // b1 yields button2, and keeps its press until the first heartbeat
			d.startNeighbour(neighbourLinks, "button2")
		}
		for _, side := range d.sides {
			d.awaitValues(side, func(stored api.Spaces) []string { return missingKinds([]string{api.EncodeValue(stored)}, kinds) })
		}
		d.awaitCommit()
		stop(os.Kill)
		hello := wireObject{"client": "doors", "session": program.welcome["session"], "attachment": program.welcome["attachment"].(float64) + 1}
		d.writeJSON(filepath.Join(d.dir, "hello.json"), hello)
	})
}

// startNeighbour runs the release as broker b2, with a Player robot.
func (d *deployment) startNeighbour(links, robot string) {
	tables := fmt.Sprintf("links = %q\n", links) + neighbourTables("b1", d.links[0]) + d.parkedPlayers(robot)
	neighbour := exec.CommandContext(d.ctx, *releaseBinary, "serve", "--config", d.configure("b2", rig.Of(d.t).FreeAddress(), tables))
	neighbour.Stderr = d.t.Output()
	d.must(neighbour.Start())
	d.t.Cleanup(func() { _ = neighbour.Wait() }) // the test's context has killed it
}

// missingKinds returns the strings that no key contains.
func missingKinds(keys, kinds []string) []string {
	all := strings.Join(keys, "\n")
	return slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return strings.Contains(all, kind) })
}

// publish sends a custom reading, which must be accepted.
func (c *wireClient) publish(id, robot string, reading wireObject) {
	c.d.t.Helper()
	c.send("publish", wireObject{"id": id, "robot": robot, "interface": "custom", "reading": reading})
	if m := c.next("reply"); m["ok"] != true {
		c.d.t.Fatalf("publishing %v of %s: %v", reading, robot, m)
	}
}

func (c *wireClient) pressButton(robot string) {
	c.d.t.Helper()
	for i, isPressed := range []bool{false, true, false} {
		c.publish(fmt.Sprint(robot, "-", i), robot, wireObject{"pressed": isPressed})
	}
}

// answerPings discards all further messages, so that the client counts as alive.
func (c *wireClient) answerPings() {
	c.d.must(c.SetReadDeadline(time.Time{}))
	c.d.inBackground(func(ctx context.Context) {
		context.AfterFunc(ctx, func() { c.Close() })
		for {
			if _, _, err := c.ReadMessage(); err != nil {
				return
			}
		}
	})
}
