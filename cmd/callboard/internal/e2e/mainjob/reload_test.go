//go:build unix

package main

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge/rigtest"
	"callboard/player/playertest"
)

const (
	nearZone  = "[zones]\nz = [[-50, -50], [50, -50], [50, 50], [-50, 50]]\n"
	farZone   = "[zones]\nz = [[450, -50], [550, -50], [550, 50], [450, 50]]\n"
	farOrigin = "origin = [500, 0, 0]\n"
	queueQ    = "[[queue]]\nname = \"q\"\n"
)

func neighbourTable(id, address string) string {
	return fmt.Sprintf("[[neighbour]]\nid = %q\naddress = %q\n", id, address)
}

func TestReloadPlayers(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		p, first := r.players(), r.address()
		gateway := fmt.Sprintf("[gateway]\nlisten = %q\n", first)
		b := r.serve("b", r.address(), gateway+p[0]+p[1])
		program, bystander, c := r.throughGateway(portAfter(first, 1)), b.client(""), b.client("")
		bystander.subscribe("any", "r1", "position.x < 1000")
		bystander.state(1, "any", true)
		c.subscribe("far", "r2", "pose.x > 400")

		taken, err := rigtest.Of(t).Listen(portAfter(first, 2))
		r.must(err)
		b.hangUp(gateway+p[0]+farOrigin+p[1]+p[2]+nearZone, "reload failed")
		b.await(1, "is taken")
		b.shows("/api/words", `"z":`, false)
		r.throughGateway(first)
		r.must(taken.Close())

		b.reload(gateway + p[0] + p[1] + p[2])
		c.state(1, "far", false)
		b.reload(gateway + p[0] + p[1] + p[2] + "[robot.r2]\n" + farOrigin)
		c.state(1, "far", true)
		r.throughGateway(portAfter(first, 2))

		b.reload(gateway + p[1] + p[2])
		c.subscribe("near", "r2", "pose.x < 400")
		c.state(1, "near", true)
		b.await(1, "a restart will renumber")
		b.shows("/api/robots", `"r0"`, false)
		released, err := rigtest.Of(t).Listen(first)
		r.must(err)
		r.must(released.Close())
		program.undisturbed()
		bystander.undisturbed()
		r.must(b.process.Signal(syscall.SIGTERM))
		r.must(b.process.Wait())
	})
}

// The connection to r0 carries the simulation that gives r1 its pose.
func TestReloadSimulationOwner(t *testing.T) {
	r := newReloadRig(t)
	r.write("w.world", `position(name "r0" pose [0 0 0 0] localization "odom") position(name "r1" pose [3 0 0 0] localization "odom")`)
	ports := []any{playertest.ReservedPort(t), playertest.ReservedPort(t)}
	r.write("w.cfg", fmt.Sprintf(`driver(name "stage" plugin "stageplugin" provides ["%d:simulation:0"] worldfile "w.world")
driver(name "stage" provides ["%[1]d:position2d:0"] model "r0")
driver(name "stage" provides ["%[2]d:position2d:0"] model "r1")`, ports...))
	_, sim := r.start("sim", "w.cfg")
	sim.await(2, "player://")
	const players = "[[player]]\ncfg = \"w.cfg\"\n"
	b := r.serve("b", r.address(), players)
	b.await(2, "robot up")
	c := b.client("")
	c.subscribe("moved", "r1", "pose.y > 4")
	c.state(1, "moved", false)
	b.reload(players + "[robot.r0]\n" + farOrigin)
	b.await(3, "robot up")
	c.send(`{"op":"command","id":"move","robot":"r1","name":"set_pose","args":[3,5,0],"ttl":20}`)
	c.await(1, `"id":"move","ok":true`)
	c.state(1, "moved", true)
	c.undisturbed()
}

func TestReloadZones(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		player := r.players()[0]
		b := r.serve("b", r.address(), player)
		c := b.client("")
		b.reload(player + nearZone)
		b.shows("/api/words", `"z":`, true)
		c.subscribe("in", "r0", `inside("z")`)
		c.subscribe("out", "r0", `!inside("z")`)
		c.state(1, "in", true)
		b.reload(player + farZone)
		c.state(1, "in", false)
		c.state(1, "out", true)
		n := len(c.find(`"id":"out","state":false`))
		b.reload(player)
		c.await(2, "was removed")
		c.state(n+1, "out", false)
		c.subscribe("late", "r0", `inside("z")`)
		c.await(1, `"late".*unknown zone`)
		b.reload(player + nearZone)
		c.state(2, "in", true)
	})
}

func TestReloadTokens(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		base := queueQ + r.token("admin")
		b := r.serve("b", r.address(), "")
		open := func(token string) (all []*reloadClient) {
			ros := b.dial("/rosbridge", nil)
			ros.send(`{"op":"auth","mac":%q}`, token)
			all = append(all, b.client(token), ros, b.dial("/rosbridge?token="+token, nil))
			all = append(all, b.dial("/foxglove", http.Header{"Authorization": {"Bearer " + token}}))
			ros.send(`{"op":"call_service","service":"/rosapi/topics"}`)
			ros.await(1, "service_response")
			return all
		}
		closes := func(token, configuration, status string) {
			t.Helper()
			all := open(token)
			b.reload(configuration)
			_ = all[0].ws.WriteJSON(map[string]any{"op": "request", "id": "late", "queue": "q", "body": 1}) // it may be closed
			for _, c := range all {
				c.await(1, "closed "+status)
			}
		}
		closes("none", base+r.token("user"), "4401")
		bystander := b.client("admin")
		closes("user", base+r.token("user")+"robots = [\"r1\"]\n", "1001")
		c := b.client("user")
		c.subscribe("s", "r0", "position.x < 1")
		c.await(1, "forbidden")
		user := r.token("user")
		r.write("user", "rotated")
		closes("user", base+user, "4401")
		closes("rotated", base, "4401")
		b.dial("/ws?token=rotated", nil).await(1, "refused 401")
		bystander.request("first", "q", "accepted")
		if n := b.metric(`tasks_accepted_total{queue="q"}`); n != 1 {
			t.Errorf("%v tasks accepted, want only the bystander's", n)
		}
		bystander.undisturbed()
		b.reload(user)
		b.shows("/api/robots", "^401", true)
	})
}

func TestReloadOrigins(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		b := r.serve("b", r.address(), "")
		from := func(origin string) *reloadClient { return b.dial("/foxglove", http.Header{"Origin": {origin}}) }
		from("https://a.test").await(1, "refused 403")
		b.reload(`origins = ["https://a.test"]`)
		c, bystander := from("https://a.test"), b.client("")
		b.reload(`origins = ["https://b.test"]`)
		c.await(1, "closed 4403")
		from("https://a.test").await(1, "refused 403")
		from("https://b.test").await(1, "serverInfo")
		bystander.undisturbed()
	})
}

func TestReloadQueues(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		b := r.serve("b", r.address(), "")
		c := b.client("")
		b.reload(queueQ + "count = 2\n")
		c.request("a", "q", "accepted")
		c.request("a2", "q", "accepted")
		b.reload(queueQ + "count = 1\n")
		c.request("c", "q", "overloaded")
		b.reload(queueQ + "count = 3\n")
		c.request("d", "q", "accepted")
		b.reload("")
		c.request("e", "q", "unavailable")
		c.send(`{"op":"serve","id":"w","queue":"q"}`)
		for _, id := range []string{"a", "a2", "d"} {
			c.finish(id)
			c.await(1, "finished "+id)
		}
		b.shows("/api/brokers", `"name":"q","declared":false`, true)

		// Declaring a transient queue stores its tasks.
		c.request("held", "q", "accepted")
		c.request("waiting", "q", "accepted")
		b.reload(queueQ)
		c.request("later", "q", "accepted")
		r.must(b.process.Signal(os.Kill))
		_ = b.process.Wait()
		c = r.serve("b", strings.TrimPrefix(b.url, "http://"), "heartbeat = 0.2\n"+queueQ).client("")
		c.send(`{"op":"serve","id":"w","queue":"q","at_once":3}`)
		c.finish("held")
		c.finish("waiting")
	})
}

func TestReloadNeighbours(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		links := r.address()
		const registry = "[registry]\nmode = \"every\"\n"
		remote := fmt.Sprintf("links = %q\n", links) + registry + r.players()[0]
		a, b := r.serve("a", r.address(), registry), r.serve("b", r.address(), remote)
		c := a.client("")
		c.subscribe("any", "r0", "position.x < 1000")
		b.reload(remote + neighbourTable("a", r.address()) + "compress = true\n")
		a.reload(registry + neighbourTable("b", links))
		c.state(1, "any", true)
		a.shows("/api/robots", `"r0"`, true)
		a.reload(registry + neighbourTable("b", links) + "compress = true\n")
		a.await(1, "link up.*compressed=true")
		a.reload(registry)
		b.await(2, "link down")
	})
}

func TestReloadCertificates(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		links, expiry := r.address(), time.Now().Add(time.Hour).Truncate(time.Second)
		const table = "[tls]\ncert = \"%s.crt\"\nkey = \"%[1]s.key\"\nclient_ca = \"ca\"\n[registry]\nmode = \"every\"\n"
		certA, certB := r.certificate("a", expiry), r.certificate("b", expiry)
		r.write("ca", certA+certB)
		configA := fmt.Sprintf(table, "a") + neighbourTable("b", links)
		configB := fmt.Sprintf("links = %q\n", links) + fmt.Sprintf(table, "b") + neighbourTable("a", r.address())
		b, a := r.serve("b", r.address(), configB), r.serve("a", r.address(), configA)
		a.await(1, "link up")
		c := b.client("")

		r.write("b.key", "broken")
		b.hangUp(configB, "reload failed")
		expiry = expiry.Add(time.Hour)
		r.write("ca", certA+r.certificate("b", expiry))
		b.reload(configB)
		served := b.client("").ws.NetConn().(*tls.Conn).ConnectionState().PeerCertificates[0].NotAfter
		if shown := b.metric("tls_certificate_expiry_timestamp_seconds"); !served.Equal(expiry) || int64(shown) != expiry.Unix() {
			t.Errorf("expiry %v, metric %v; want %v", served, shown, expiry)
		}
		b.lacks("link down")
		a.reload(configA)
		a.await(1, "no longer trusted")
		a.await(2, "link up")
		c.undisturbed()
	})
}

func TestReloadErrors(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		b := r.serve("b", r.address(), "")
		const successful, timestamp = "config_last_reload_successful", "config_last_reload_success_timestamp_seconds"
		c, started := b.client(""), b.metric(timestamp)
		b.hangUp("heartbeat = -1\norigin = 1\n"+r.token("user"), "reload failed")
		b.await(2, `configuration error.*\.toml:\d+:\d+`)
		if b.metric(successful) != 0 || b.metric(timestamp) != started {
			t.Error("the metrics do not show the failure")
		}
		r.certificate("b", time.Now().Add(time.Hour))
		b.reload("heartbeat = 2\n[limits]\ncondition_length = 99\ninbox = {count = 50}\n[tls]\ncert = \"b.crt\"\nkey = \"b.key\"\n" + nearZone)
		b.await(1, `need a restart.*keys="broker.heartbeat, tls.cert, tls.key, limits.condition_length, limits.inbox.count"`)
		b.shows("/api/words", `"z":`, true)
		if b.metric(successful) != 1 || b.metric(timestamp) <= started || b.metric("config_restart_required") != 1 {
			t.Error("the metrics do not show the reload")
		}
		// A neighbour with a lower id needs the listener, which needs a restart.
		b.hangUp(fmt.Sprintf("links = %q\n", r.address())+neighbourTable("a", r.address()), "reload failed")
		b.await(1, "until a restart applies broker.links")
		c.undisturbed()
	})
}

func TestReloadPair(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		listen, inner := [2]string{r.address(), r.address()}, [2]string{r.address(), r.address()}
		testReloadTakeover(r, listen, func(i int) string {
			return fmt.Sprintf("[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n", 'A'+i, inner[i], inner[1-i], listen[1-i])
		}, func(standby *reloadable) { standby.shows("/api/standby", `"in_step":true.*"robots_unaligned":0`, true) })
	})
}

func TestReloadSpare(t *testing.T) {
	r, store := newReloadRig(t), "[store]\n"+natsFor(t, 1).TOML()
	testReloadTakeover(r, [2]string{r.address(), r.address()}, func(int) string { return store },
		func(spare *reloadable) { spare.shows("/readyz", "follower", true) })
}

func testReloadTakeover(r *reloadRig, listen [2]string, role func(int) string, inSync func(*reloadable)) {
	p, links, gateways := r.players(), r.address(), [2]string{r.address(), r.address()}
	r.serve("c", r.address(), fmt.Sprintf("links = %q\n[registry]\nbroker = \"b\"\n", links)+neighbourTable("b", r.address()))
	fixed := func(i int) string {
		return role(i) + fmt.Sprintf("[gateway]\nlisten = %q\n", gateways[i]) + r.token("admin")
	}
	var both [2]*reloadable
	for i := range both {
		both[i] = r.serve("b", listen[i], fixed(i)+p[0]+p[1]+nearZone+r.token("old")+"[[queue]]\nname = \"old\"\n")
	}
	active := 0
	until(r.T, "a process is active", func() bool {
		active = 1 - active
		return strings.HasPrefix(both[active].get("/readyz"), "200")
	})
	spare := both[1-active]
	inSync(spare)
	c := both[active].client("admin")
	c.request("before", "old", "accepted")
	c.subscribe("added", "r2", `!inside("z")`)
	for _, i := range []int{1 - active, active} {
		both[i].reload(fixed(i) + p[1] + farOrigin + p[2] + farZone + r.token("new") + queueQ + neighbourTable("c", links))
		both[i].dial("/ws?token=old", nil).await(1, "refused 401")
	}
	c.state(1, "added", true)
	c.request("after", "q", "accepted")
	inSync(spare)

	r.must(both[active].process.Signal(os.Kill))
	spare.shows("/readyz", "^200", true)
	c = spare.client("new")
	c.subscribe("changed", "r1", `inside("z") && pose.x > 400`)
	c.state(1, "changed", true)
	c.request("last", "q", "accepted")
	c.send(`{"op":"serve","id":"w1","queue":"old"}`)
	c.send(`{"op":"serve","id":"w2","queue":"q"}`)
	c.finish("before")
	c.finish("after")
	spare.shows("/api/robots", `"r0"`, false)
	spare.await(1, "link up")
	r.throughGateway(portAfter(gateways[1-active], 2))
	spare.reload(fixed(1-active) + p[0] + r.token("new"))
	c.subscribe("back", "r0", "position.x < 1000")
	c.state(1, "back", true)
}

func TestReloadFleet(t *testing.T) {
	r := newReloadRig(t)
	fleet, player := "[fleet]\nname = \"lab\"\n"+natsFor(t, 1).TOML(), r.players()[0]
	b := r.serve("b", r.address(), fleet)
	add, _ := r.start("fleet", "add", "r0="+strings.Split(player, `"`)[3], "--config", filepath.Join(r.dir, b.file))
	r.must(add.Wait())
	c := b.client("")
	c.subscribe("near", "r0", "pose.x < 400")
	c.subscribe("far", "r0", "pose.x > 400")
	c.state(1, "near", true)
	b.reload(fleet + "[robot.r0]\n" + farOrigin)
	c.state(1, "far", true)
	b.reload(fleet + player)
	c.state(2, "near", true)
	b.shows("/metrics", "callboard_fleet_servers 0", true)
	b.reload(fleet + "[robot.r0]\n" + farOrigin)
	c.state(2, "far", true)
}

func TestReloadWitness(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		links := r.address()
		r.serve("w", r.address(), fmt.Sprintf("links = %q\n", links)+neighbourTable("b", r.address()))
		listen, inner := [2]string{r.address(), r.address()}, [2]string{r.address(), r.address()}
		var both [2]*reloadable
		for i := range both {
			standby := fmt.Sprintf("[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.1\nwitness = \"w\"\n", 'A'+i, inner[i], inner[1-i], listen[1-i])
			both[i] = r.serve("b", listen[i], standby+neighbourTable("w", r.address()))
			both[i].reload(standby + neighbourTable("w", links))
		}
		for _, b := range both {
			b.shows("/api/standby", `"witness_answers":true`, true)
		}
	})
}
