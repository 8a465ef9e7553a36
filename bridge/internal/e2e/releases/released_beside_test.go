//go:build linux

package releases

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

var besideBinary = flag.String("beside", "", "run brokers beside this `binary` of the last release; see .ci/released-clients")

// eachOrder runs a test with the release as the first of two brokers, and then as the
// second. start runs broker i on a configuration file, and returns a function that kills it.
func eachOrder(t *testing.T, test func(t *testing.T, start func(i int, file string) (kill func()))) {
	if *besideBinary == "" {
		t.Skip("needs -beside")
	}
	for released, name := range []string{"release first", "release second"} {
		t.Run(name, func(t *testing.T) {
			test(t, func(i int, file string) func() {
				if i != released {
					return rig.Of(t).Serve(file).Kill
				}
				cmd := exec.Command(*besideBinary, "serve", "--config", file)
				cmd.Stderr = t.Output()
				if err := cmd.Start(); err != nil {
					t.Fatal(err)
				}
				kill := func() { _, _ = cmd.Process.Kill(), cmd.Wait() } // it may have been killed already
				t.Cleanup(kill)
				return kill
			})
		})
	}
}

// configure writes the configuration file of a broker. more continues the [broker] table.
func (d *deployment) configure(id, address, more string) (file string) {
	file = filepath.Join(d.t.TempDir(), "callboard.toml")
	text := fmt.Sprintf("[beacon]\nannounce = false\n[broker]\nid = %q\nlisten = %q\ndata = \"data\"\n%s", id, address, more)
	d.must(os.WriteFile(file, []byte(text), 0o600))
	return file
}

// awaitRobot waits until the broker at address has a robot, and makes it the one that hello dials.
func (d *deployment) awaitRobot(address string) {
	d.address = address
	d.until("the robot is up", func() bool { return benchtest.Up(d.ctx, "http://"+address, 1) == nil })
}

// Notifications and commands cross a link between the two versions.
func TestBesideReleaseLink(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		d := newDeployment(t, "", "link")
		r0, player := d.runaway("r0")
		edge, links := rig.Of(t).FreeAddress(), []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", rig.Of(t).FreeAddress(), fmt.Sprintf(network, links[0], "b2", links[1])+player))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		c := d.hello(wireObject{"client": "c"})
		c.send("subscribe", wireObject{"id": "a", "condition": "position.x == 0"})
		for seq := 1.0; seq <= 5; seq++ {
			if m := c.next("notify", "gap"); m["op"] != "notify" || m["seq"] != seq || m["robot"] != "r0" {
				t.Fatalf("got %v; expected notification %v", m, seq)
			}
		}
		c.velocity("r0", 0.5, 0, 0, 600)
		r0.AwaitSpeed(0.5)
		c.send("command", wireObject{"id": "s", "robot": "r0", "name": "stop"})
		r0.AwaitSpeed(0)
		c.send("subscribe", wireObject{"id": "b", "condition": "bumper.any || position.stall"})
		if m := fmt.Sprint(c.next("blind")); !strings.Contains(m, "message:no bumper of:bumper robots:[r0]") || !strings.Contains(m, "ids:[b]") {
			t.Fatalf("got %s; expected that r0 has no bumper", m)
		}
	})
}

// A broker without [registry] shares its robots with one of the release, whether that has no table or names it.
func TestBesideReleaseDefaultRegistry(t *testing.T) {
	const named = "[registry]\nbroker = \"b2\"\n"
	for name, tables := range map[string][2]string{"no table": {}, "b1 names b2": {named, ""}, "b2 names itself": {"", named}} {
		t.Run(name, func(t *testing.T) {
			eachOrder(t, func(t *testing.T, start func(int, string) func()) {
				d := newDeployment(t, "", "link")
				ids, robots := []string{"b1", "b2"}, []string{"r0", "r1"}
				outer := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
				links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
				for i, id := range ids {
					_, player := d.runaway(robots[i])
					network := fmt.Sprintf("links = %q\n[[neighbour]]\nid = %q\naddress = %q\n", links[i], ids[1-i], links[1-i])
					start(i, d.configure(id, outer[i], network+tables[i]+player))
				}
				if strings.HasSuffix(t.Name(), "itself/release_first") { // the release names itself too, and neither can follow
					d.until("the conflict is reported", func() bool {
						var brokers json.RawMessage
						err := rig.Of(t).GetJSON("http://"+outer[1]+"/api/brokers", &brokers)
						return err == nil && strings.Contains(string(brokers), "neither sees the other's robots")
					})
					return
				}
				for i, address := range outer {
					d.until("both robots are up", func() bool { return benchtest.Up(d.ctx, "http://"+address, 2) == nil })
					d.address = address
					c := d.hello(wireObject{})
					c.send("subscribe", wireObject{"id": "a", "condition": "position.x == 0", "robots": []string{robots[1-i]}})
					if m := c.next("notify"); m["robot"] != robots[1-i] {
						t.Fatalf("got %v; expected a match of %s", m, robots[1-i])
					}
				}
			})
		})
	}
}

// Fleet functions get values from robots of both versions.
func TestBesideReleaseFleetFunctions(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		d := newDeployment(t, "", "link")
		_, sourcePlayer := d.runaway("r0")
		_, edgePlayer := d.runaway("r1")
		source, edge, links := rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress(), []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", source, fmt.Sprintf(network, links[0], "b2", links[1])+sourcePlayer))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])+edgePlayer))
		d.awaitRobot(source)
		door := d.hello(wireObject{"client": "door"})
		door.send("publish", wireObject{"id": "p", "robot": "door", "interface": "custom", "reading": wireObject{"open": true}})
		d.until("all robots are up", func() bool { return benchtest.Up(d.ctx, "http://"+edge, 3) == nil })
		d.address = edge
		for _, robot := range []string{"r0", "r1"} {
			const condition = `fleet_count(position.x < 1e9, "r*") == 2 && fleet_count(custom.open, "door*") == 1`
			c := d.hello(wireObject{"client": robot})
			c.send("subscribe", wireObject{"id": "a", "condition": condition, "robots": []string{robot}})
			c.next("subscribed")
			door.send("publish", wireObject{"id": robot, "robot": "door", "interface": "custom", "reading": wireObject{"open": true}})
			if m := c.next("notify"); m["robot"] != robot {
				t.Fatalf("got %v; expected a match of %s", m, robot)
			}
		}
	})
}

// One version takes over from the other, and sends the stop that it owed. The release must accept
// the record of a former state.
func TestBesideReleaseTakeover(t *testing.T) {
	for _, kind := range []string{"pair", "stream", "fleet"} {
		t.Run(kind, func(t *testing.T) {
			eachOrder(t, func(t *testing.T, start func(int, string) func()) {
				d := newDeployment(t, "", kind)
				r0 := &brokertest.Succession{TB: t, Ctx: t.Context()}
				outer, _, kills := d.startBoth(kind, r0, start)
				hello := d.updateTrueState()
				d.hello(wireObject{}).velocity("r0", 0.5, 0, 0, 600)
				r0.AwaitSpeed(0.5)
				kills[0]()
				r0.AwaitSpeed(0)
				d.awaitRobot(outer[1])
				d.hello(hello).next("subscribed")
				d.hello(wireObject{}).velocity("r0", 0.2, 0, 0)
				r0.AwaitSpeed(0.2)
			})
		})
	}
}

// startBoth starts a broker that reads r0, and its successor.
func (d *deployment) startBoth(kind string, r0 *brokertest.Succession, start func(int, string) func()) (outer, files [2]string, kills [2]func()) {
	robot := rig.Of(r0).Player(&r0.Robot).Address
	player := fmt.Sprintf("[[player]]\naddress = %q\nrobot = \"r0\"\n", robot)
	ids := []string{"b1", "b1"}
	outer = [2]string{rig.Of(d.t).FreeAddress(), rig.Of(d.t).FreeAddress()}
	var tables [2]string
	switch kind {
	case "pair":
		inner := []string{rig.Of(d.t).FreeAddress(), rig.Of(d.t).FreeAddress()}
		for i, side := range d.sides {
			tables[i] = player + fmt.Sprintf("[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n", side, inner[i], inner[1-i], outer[1-i])
		}
	case "stream":
		tables[0] = player + d.store + "lease = 2\n"
		tables[1] = tables[0]
	case "fleet":
		ids[1], tables[0] = "b2", r0.CreateFleet(robot)
		tables[1] = tables[0]
	}
	for i := range files {
		files[i] = d.configure(ids[i], outer[i], tables[i])
	}
	kills[0] = start(0, files[0])
	if kind != "pair" { // side A of a pair waits for side B
		d.awaitRobot(outer[0])
	}
	kills[1] = start(1, files[1])
	d.awaitRobot(outer[0])
	if kind == "pair" {
		d.awaitSync(outer[0])
		d.awaitSync(outer[1])
	}
	return outer, files, kills
}

// A hold passes from one version to the other, and back.
func TestBesideReleaseHold(t *testing.T) {
	for _, kind := range []string{"pair", "fleet"} {
		t.Run(kind, func(t *testing.T) {
			eachOrder(t, func(t *testing.T, start func(int, string) func()) {
				d := newDeployment(t, "", kind)
				r0 := &brokertest.Succession{TB: t, Ctx: t.Context()}
				outer, files, kills := d.startBoth(kind, r0, start)
				current := &rig.Broker{URL: "http://" + outer[0]}
				c := r0.Connect(current)
				r0.Order(c, "r0", "hold")
				c.Close()
				kills[0]()
				d.awaitRobot(outer[1])
				r0.WantHeld(r0.Connect(&rig.Broker{URL: "http://" + outer[1]}), "r0")
				start(0, files[0])
				if kind == "pair" {
					d.awaitSync(outer[0])
					d.awaitSync(outer[1])
				}
				kills[1]()
				r0.WantHeld(r0.Connect(current), "r0")
				r0.AwaitSpeed(0)
			})
		})
	}
}

// A lock-out on a pattern reaches the robots of both versions, and a later release ends it there.
func TestBesideReleaseOrders(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		d := newDeployment(t, "", "link")
		r0, player := d.runaway("r0")
		edge := rig.Of(t).FreeAddress()
		links := []string{rig.Of(t).FreeAddress(), rig.Of(t).FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", rig.Of(t).FreeAddress(), fmt.Sprintf(network, links[0], "b2", links[1])+player))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		c := r0.Connect(&rig.Broker{URL: "http://" + edge})
		r0.Drive(c, 0.5)
		for _, robots := range []string{"*", "r0"} {
			result, err := c.LockOut(t.Context(), robots, "repair")
			if err != nil || len(result.Warnings) > 0 {
				t.Errorf("the hold on %s warns of %q: %v", robots, result.Warnings, err)
			}
			r0.AwaitSpeed(0)
			if refusal := r0.WantHeld(c, "r0"); !strings.Contains(refusal, `locked out: "repair"`) {
				t.Errorf("got %s; expected the reason of the hold on %s", refusal, robots)
			}
			r0.Order(c, robots, "release")
			r0.Drive(c, 0.2)
		}
	})
}
