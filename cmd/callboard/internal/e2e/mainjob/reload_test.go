//go:build unix

package mainjob

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player/playertest"
)

const (
	nearZone  = "[zones]\nz = [[-50, -50], [50, -50], [50, 50], [-50, 50]]\n"
	farZone   = "[zones]\nz = [[450, -50], [550, -50], [550, 50], [450, 50]]\n"
	farOrigin = "origin = [500, 0, 0]\n"
	queueQ    = "[[queue]]\nname = \"q\"\n"
)

func TestReloadPlayers(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		p, first := r.Players(), r.Address()
		gateway := fmt.Sprintf("[gateway]\nlisten = %q\n", first)
		b := r.Serve("b", r.Address(), gateway+p[0]+p[1])
		program, bystander, c := r.ThroughGateway(portAfter(first, 1)), b.Client(""), b.Client("")
		bystander.Subscribe("any", "r1", "position.x < 1000")
		bystander.State(1, "any", true)
		c.Subscribe("far", "r2", "pose.x > 400")

		taken, err := rig.Of(t).Listen(portAfter(first, 2))
		r.Must(err)
		b.HangUp(gateway+p[0]+farOrigin+p[1]+p[2]+nearZone, "reload failed")
		b.Await(1, "is taken")
		b.Shows("/api/words", `"z":`, false)
		r.ThroughGateway(first)
		r.Must(taken.Close())

		b.Reload(gateway + p[0] + p[1] + p[2])
		c.State(1, "far", false)
		b.Reload(gateway + p[0] + p[1] + p[2] + "[robot.r2]\n" + farOrigin)
		c.State(1, "far", true)
		r.ThroughGateway(portAfter(first, 2))

		b.Reload(gateway + p[1] + p[2])
		c.Subscribe("near", "r2", "pose.x < 400")
		c.State(1, "near", true)
		b.Await(1, "a restart will renumber")
		b.Shows("/api/robots", `"r0"`, false)
		released, err := rig.Of(t).Listen(first)
		r.Must(err)
		r.Must(released.Close())
		program.Undisturbed()
		bystander.Undisturbed()
		r.Must(b.Process.Signal(syscall.SIGTERM))
		r.Must(b.Process.Wait())
	})
}

// The connection to r0 carries the simulation that gives r1 its pose.
func TestReloadSimulationOwner(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	r.WriteFile("w.world", `position(name "r0" pose [0 0 0 0] localization "odom") position(name "r1" pose [3 0 0 0] localization "odom")`)
	ports := []any{playertest.ReservedPort(t), playertest.ReservedPort(t)}
	r.WriteFile("w.cfg", fmt.Sprintf(`driver(name "stage" plugin "stageplugin" provides ["%d:simulation:0"] worldfile "w.world")
driver(name "stage" provides ["%[1]d:position2d:0"] model "r0")
driver(name "stage" provides ["%[2]d:position2d:0"] model "r1")`, ports...))
	_, sim := r.Start("sim", "w.cfg")
	sim.Await(2, "player://")
	const players = "[[player]]\ncfg = \"w.cfg\"\n"
	b := r.Serve("b", r.Address(), players)
	b.Await(2, "robot up")
	c := b.Client("")
	c.Subscribe("moved", "r1", "pose.y > 4")
	c.State(1, "moved", false)
	b.Reload(players + "[robot.r0]\n" + farOrigin)
	b.Await(3, "robot up")
	c.Send(`{"op":"command","id":"move","robot":"r1","name":"set_pose","args":[3,5,0],"ttl":20}`)
	c.Await(1, `"id":"move","ok":true`)
	c.State(1, "moved", true)
	c.Undisturbed()
}

func TestReloadZones(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		player := r.Players()[0]
		b := r.Serve("b", r.Address(), player)
		c := b.Client("")
		b.Reload(player + nearZone)
		b.Shows("/api/words", `"z":`, true)
		c.Subscribe("in", "r0", `inside("z")`)
		c.Subscribe("out", "r0", `!inside("z")`)
		c.State(1, "in", true)
		b.Reload(player + farZone)
		c.State(1, "in", false)
		c.State(1, "out", true)
		n := len(c.Find(`"id":"out","state":false`))
		b.Reload(player)
		c.Await(2, "was removed")
		c.State(n+1, "out", false)
		c.Subscribe("late", "r0", `inside("z")`)
		c.Await(1, `"late".*unknown zone`)
		b.Reload(player + nearZone)
		c.State(2, "in", true)
	})
}

func TestReloadTokens(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		base := queueQ + r.Token("admin")
		b := r.Serve("b", r.Address(), "")
		open := func(token string) (all []*commandtest.ReloadClient) {
			ros := b.Dial("/rosbridge", nil)
			ros.Send(`{"op":"auth","mac":%q}`, token)
			all = append(all, b.Client(token), ros, b.Dial("/rosbridge?token="+token, nil))
			all = append(all, b.Dial("/foxglove", http.Header{"Authorization": {"Bearer " + token}}))
			ros.Send(`{"op":"call_service","service":"/rosapi/topics"}`)
			ros.Await(1, "service_response")
			return all
		}
		closes := func(token, configuration, status string) {
			t.Helper()
			all := open(token)
			b.Reload(configuration)
			_ = all[0].WS.WriteJSON(map[string]any{"op": "request", "id": "late", "queue": "q", "body": 1}) // it may be closed
			for _, c := range all {
				c.Await(1, "closed "+status)
			}
		}
		closes("none", base+r.Token("user"), "4401")
		bystander := b.Client("admin")
		closes("user", base+r.Token("user")+"robots = [\"r1\"]\n", "1001")
		c := b.Client("user")
		c.Subscribe("s", "r0", "position.x < 1")
		c.Await(1, "forbidden")
		user := r.Token("user")
		r.WriteFile("user", "rotated")
		closes("user", base+user, "4401")
		closes("rotated", base, "4401")
		b.Dial("/ws?token=rotated", nil).Await(1, "refused 401")
		bystander.Request("first", "q", "accepted")
		if n := b.Metric(`tasks_accepted_total{queue="q"}`); n != 1 {
			t.Errorf("%v tasks accepted, want only the bystander's", n)
		}
		bystander.Undisturbed()
		b.Reload(user)
		b.Shows("/api/robots", "^401", true)
	})
}

func TestReloadOrigins(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("b", r.Address(), "")
		from := func(origin string) *commandtest.ReloadClient {
			return b.Dial("/foxglove", http.Header{"Origin": {origin}})
		}
		from("https://a.test").Await(1, "refused 403")
		b.Reload(`origins = ["https://a.test"]`)
		c, bystander := from("https://a.test"), b.Client("")
		b.Reload(`origins = ["https://b.test"]`)
		c.Await(1, "closed 4403")
		from("https://a.test").Await(1, "refused 403")
		from("https://b.test").Await(1, "serverInfo")
		bystander.Undisturbed()
	})
}

func TestReloadQueues(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("b", r.Address(), "")
		c := b.Client("")
		b.Reload(queueQ + "count = 2\n")
		c.Request("a", "q", "accepted")
		c.Request("a2", "q", "accepted")
		b.Reload(queueQ + "count = 1\n")
		c.Request("c", "q", "overloaded")
		b.Reload(queueQ + "count = 3\n")
		c.Request("d", "q", "accepted")
		b.Reload("")
		c.Request("e", "q", "unavailable")
		c.Send(`{"op":"serve","id":"w","queue":"q"}`)
		for _, id := range []string{"a", "a2", "d"} {
			c.Finish(id)
			c.Await(1, "finished "+id)
		}
		b.Shows("/api/brokers", `"name":"q","declared":false`, true)

		// Declaring a transient queue stores its tasks.
		c.Request("held", "q", "accepted")
		c.Request("waiting", "q", "accepted")
		b.Reload(queueQ)
		c.Request("later", "q", "accepted")
		r.Must(b.Process.Signal(os.Kill))
		_ = b.Process.Wait()
		c = r.Serve("b", strings.TrimPrefix(b.URL, "http://"), "heartbeat = 0.2\n"+queueQ).Client("")
		c.Send(`{"op":"serve","id":"w","queue":"q","at_once":3}`)
		c.Finish("held")
		c.Finish("waiting")
	})
}

func TestReloadNeighbours(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		links := r.Address()
		const registry = "[registry]\nmode = \"every\"\n"
		remote := fmt.Sprintf("links = %q\n", links) + registry + r.Players()[0]
		a, b := r.Serve("a", r.Address(), registry), r.Serve("b", r.Address(), remote)
		c := a.Client("")
		c.Subscribe("any", "r0", "position.x < 1000")
		b.Reload(remote + commandtest.NeighbourTable("a", r.Address()) + "compress = true\n")
		a.Reload(registry + commandtest.NeighbourTable("b", links))
		c.State(1, "any", true)
		a.Shows("/api/robots", `"r0"`, true)
		a.Reload(registry + commandtest.NeighbourTable("b", links) + "compress = true\n")
		a.Await(1, "link up.*compressed=true")
		a.Reload(registry)
		b.Await(2, "link down")
	})
}

func TestReloadCertificates(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		links, expiry := r.Address(), time.Now().Add(time.Hour).Truncate(time.Second)
		const table = "[tls]\ncert = \"%s.crt\"\nkey = \"%[1]s.key\"\nclient_ca = \"ca\"\n[registry]\nmode = \"every\"\n"
		certA, certB := r.Certificate("a", expiry), r.Certificate("b", expiry)
		r.WriteFile("ca", certA+certB)
		configA := fmt.Sprintf(table, "a") + commandtest.NeighbourTable("b", links)
		configB := fmt.Sprintf("links = %q\n", links) + fmt.Sprintf(table, "b") + commandtest.NeighbourTable("a", r.Address())
		b, a := r.Serve("b", r.Address(), configB), r.Serve("a", r.Address(), configA)
		a.Await(1, "link up")
		c := b.Client("")

		r.WriteFile("b.key", "broken")
		b.HangUp(configB, "reload failed")
		expiry = expiry.Add(time.Hour)
		r.WriteFile("ca", certA+r.Certificate("b", expiry))
		b.Reload(configB)
		served := b.Client("").WS.NetConn().(*tls.Conn).ConnectionState().PeerCertificates[0].NotAfter
		if shown := b.Metric("tls_certificate_expiry_timestamp_seconds"); !served.Equal(expiry) || int64(shown) != expiry.Unix() {
			t.Errorf("expiry %v, metric %v; want %v", served, shown, expiry)
		}
		b.Lacks("link down")
		a.Reload(configA)
		a.Await(1, "no longer trusted")
		a.Await(2, "link up")
		c.Undisturbed()
	})
}

func TestReloadErrors(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("b", r.Address(), "")
		const successful, timestamp = "config_last_reload_successful", "config_last_reload_success_timestamp_seconds"
		c, started := b.Client(""), b.Metric(timestamp)
		b.HangUp("heartbeat = -1\norigin = 1\n"+r.Token("user"), "reload failed")
		b.Await(2, `configuration error.*\.toml:\d+:\d+`)
		if b.Metric(successful) != 0 || b.Metric(timestamp) != started {
			t.Error("the metrics do not show the failure")
		}
		r.Certificate("b", time.Now().Add(time.Hour))
		b.Reload("heartbeat = 2\n[limits]\ncondition_length = 99\ninbox = {count = 50}\n[tls]\ncert = \"b.crt\"\nkey = \"b.key\"\n" + nearZone)
		b.Await(1, `need a restart.*keys="broker.heartbeat, tls.cert, tls.key, limits.condition_length, limits.inbox.count"`)
		b.Shows("/api/words", `"z":`, true)
		if b.Metric(successful) != 1 || b.Metric(timestamp) <= started || b.Metric("config_restart_required") != 1 {
			t.Error("the metrics do not show the reload")
		}
		// A neighbour with a lower id needs the listener, which needs a restart.
		b.HangUp(fmt.Sprintf("links = %q\n", r.Address())+commandtest.NeighbourTable("a", r.Address()), "reload failed")
		b.Await(1, "until a restart applies broker.links")
		c.Undisturbed()
	})
}

func TestReloadPair(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		listen, inner := [2]string{r.Address(), r.Address()}, [2]string{r.Address(), r.Address()}
		testReloadTakeover(r, listen, func(i int) string {
			return fmt.Sprintf("[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\n", 'A'+i, inner[i], inner[1-i], listen[1-i])
		}, func(standby *commandtest.Reloadable) {
			standby.Shows("/api/standby", `"in_step":true.*"robots_unaligned":0`, true)
		})
	})
}

func TestReloadSpare(t *testing.T) {
	r, store := commandtest.NewReloadRig(t), "[store]\n"+commandtest.NATSFor(t, 1).TOML()
	testReloadTakeover(r, [2]string{r.Address(), r.Address()}, func(int) string { return store },
		func(spare *commandtest.Reloadable) { spare.Shows("/readyz", "follower", true) })
}

func testReloadTakeover(r *commandtest.ReloadRig, listen [2]string, role func(int) string, inSync func(*commandtest.Reloadable)) {
	p, links, gateways := r.Players(), r.Address(), [2]string{r.Address(), r.Address()}
	r.Serve("c", r.Address(), fmt.Sprintf("links = %q\n[registry]\nbroker = \"b\"\n", links)+commandtest.NeighbourTable("b", r.Address()))
	fixed := func(i int) string {
		return role(i) + fmt.Sprintf("[gateway]\nlisten = %q\n", gateways[i]) + r.Token("admin")
	}
	var both [2]*commandtest.Reloadable
	for i := range both {
		both[i] = r.Serve("b", listen[i], fixed(i)+p[0]+p[1]+nearZone+r.Token("old")+"[[queue]]\nname = \"old\"\n")
	}
	active := 0
	commandtest.Until(r.T, "a process is active", func() bool {
		active = 1 - active
		return strings.HasPrefix(both[active].Get("/readyz"), "200")
	})
	spare := both[1-active]
	inSync(spare)
	c := both[active].Client("admin")
	c.Request("before", "old", "accepted")
	c.Subscribe("added", "r2", `!inside("z")`)
	for _, i := range []int{1 - active, active} {
		both[i].Reload(fixed(i) + p[1] + farOrigin + p[2] + farZone + r.Token("new") + queueQ + commandtest.NeighbourTable("c", links))
		both[i].Dial("/ws?token=old", nil).Await(1, "refused 401")
	}
	c.State(1, "added", true)
	c.Request("after", "q", "accepted")
	inSync(spare)

	r.Must(both[active].Process.Signal(os.Kill))
	spare.Shows("/readyz", "^200", true)
	c = spare.Client("new")
	c.Subscribe("changed", "r1", `inside("z") && pose.x > 400`)
	c.State(1, "changed", true)
	c.Request("last", "q", "accepted")
	c.Send(`{"op":"serve","id":"w1","queue":"old"}`)
	c.Send(`{"op":"serve","id":"w2","queue":"q"}`)
	c.Finish("before")
	c.Finish("after")
	spare.Shows("/api/robots", `"r0"`, false)
	spare.Await(1, "link up")
	r.ThroughGateway(portAfter(gateways[1-active], 2))
	spare.Reload(fixed(1-active) + p[0] + r.Token("new"))
	c.Subscribe("back", "r0", "position.x < 1000")
	c.State(1, "back", true)
}

func TestReloadFleet(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	fleet, player := "[pool]\nname = \"lab\"\n"+commandtest.NATSFor(t, 1).TOML(), r.Players()[0]
	b := r.Serve("b", r.Address(), fleet)
	add, _ := r.Start("pool", "add", "r0="+strings.Split(player, `"`)[3], "--config", filepath.Join(r.Dir, b.File))
	r.Must(add.Wait())
	c := b.Client("")
	c.Subscribe("near", "r0", "pose.x < 400")
	c.Subscribe("far", "r0", "pose.x > 400")
	c.State(1, "near", true)
	b.Reload(fleet + "[robot.r0]\n" + farOrigin)
	c.State(1, "far", true)
	b.Reload(fleet + player)
	c.State(2, "near", true)
	b.Shows("/metrics", "callboard_fleet_servers 0", true)
	b.Reload(fleet + "[robot.r0]\n" + farOrigin)
	c.State(2, "far", true)
}

func TestReloadWitness(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		links := r.Address()
		r.Serve("w", r.Address(), fmt.Sprintf("links = %q\n", links)+commandtest.NeighbourTable("b", r.Address()))
		listen, inner := [2]string{r.Address(), r.Address()}, [2]string{r.Address(), r.Address()}
		var both [2]*commandtest.Reloadable
		for i := range both {
			standby := fmt.Sprintf("[standby]\nside = \"%c\"\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.1\nwitness = \"w\"\n", 'A'+i, inner[i], inner[1-i], listen[1-i])
			both[i] = r.Serve("b", listen[i], standby+commandtest.NeighbourTable("w", r.Address()))
			both[i].Reload(standby + commandtest.NeighbourTable("w", links))
		}
		for _, b := range both {
			b.Shows("/api/standby", `"witness_answers":true`, true)
		}
	})
}

func portAfter(address string, n int) string {
	host, port, _ := net.SplitHostPort(address)
	first, _ := strconv.Atoi(port)
	return net.JoinHostPort(host, strconv.Itoa(first+n))
}
