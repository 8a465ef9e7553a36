//go:build linux

package releases

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"callboard/bridge/extensions/nats/natstest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/internal/testing/systemtest"
)

var previousBinary = flag.String("upgrade-from", "", "upgrade brokers from this `binary` of the last release; see .ci/released-clients")

// installation is a user's brokers, as processes of the real command. They read two robots:
// the base r0, and the scanner r1.
type installation struct {
	*deployment
	rig      *rig.Rig
	previous string // the last release's binary
	current  string // this tree's binary

	brokers []*member // those for clients; the first one reads the robots, unless they are in a pool
	witness *member   // of a pair, or nil

	base     *brokertest.Succession
	scanner  *brokertest.Lasers
	scanTime float64 // s, of the last scan
}

// member is a configuration file, and the process that runs on it.
type member struct {
	file    string
	address string
	process *exec.Cmd
	log     *rig.Log // of the process
}

// newInstallation configures the kind "single", "network", "pair", "stream" or "pool".
func newInstallation(t *testing.T, kind string) *installation {
	if *previousBinary == "" {
		t.Skip("needs -upgrade-from")
	}
	n := &installation{rig: rig.Of(t), previous: *previousBinary, current: systemtest.Callboard(t), scanner: &brokertest.Lasers{}}
	n.deployment = newDeployment(t, "", kind)
	n.base = &brokertest.Succession{TB: t, Ctx: n.ctx}
	baseAddress := n.rig.Player(&n.base.Robot).Address
	scannerAddress := n.rig.Player(n.scanner).Address
	players := playerTable("r0", baseAddress) + playerTable("r1", scannerAddress)
	links := []string{n.rig.FreeAddress(), n.rig.FreeAddress()}
	const linked = "links = %q\n[[neighbour]]\nid = %q\naddress = %q\n"
	first := fmt.Sprintf(linked, links[0], "b2", links[1])
	second := fmt.Sprintf(linked, links[1], "b1", links[0])
	switch kind {
	case "single":
		n.brokers = []*member{n.newMember("b1", players)}
	case "network":
		n.brokers = []*member{n.newMember("b1", first+players), n.newMember("b2", second)}
	case "pair":
		n.configurePair(players, links)
	case "stream":
		n.brokers = []*member{n.newMember("b1", players+n.store), n.newMember("b1", players+n.store)}
	case "pool":
		pool := "[pool]\nname = \"lab\"\n" + natstest.For(t, 1).TOML()
		n.brokers = []*member{n.newMember("b1", first+pool), n.newMember("b2", second+pool)}
		n.run(n.previous, "pool", "add", "--config", n.brokers[0].file, "--player", "r0="+baseAddress, "--player", "r1="+scannerAddress)
	}
	return n
}

func (n *installation) newMember(id, tables string) *member {
	address := n.rig.FreeAddress()
	return &member{address: address, file: n.configure(id, address, tables)}
}

// configurePair configures two sides, which listen for links at two addresses, and their witness.
func (n *installation) configurePair(players string, links []string) {
	const neighbour = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
	const standby = "[standby]\nside = %q\ninner = [%q, %q]\nouter = %q\nheartbeat = 0.5\nwitness = \"b2\"\n"
	witnessLinks := n.rig.FreeAddress()
	n.witness = n.newMember("b2", fmt.Sprintf(neighbour+"others = [%q]\n", witnessLinks, "b1", links[0], links[1]))
	inner := []string{n.rig.FreeAddress(), n.rig.FreeAddress()}
	outer := []string{n.rig.FreeAddress(), n.rig.FreeAddress()}
	for i, side := range n.sides {
		tables := fmt.Sprintf(neighbour, links[i], "b2", witnessLinks) + fmt.Sprintf(standby, side, inner[i], inner[1-i], outer[1-i])
		n.brokers = append(n.brokers, &member{address: outer[i], file: n.configure("b1", outer[i], tables+players)})
	}
}

// run runs a command that must succeed.
func (n *installation) run(binary string, args ...string) {
	n.t.Helper()
	if output, err := exec.CommandContext(n.ctx, binary, args...).CombinedOutput(); err != nil {
		n.t.Fatalf("callboard %s: %v\n%s", strings.Join(args, " "), err, output)
	}
}

// spawn starts a process that is killed when the test ends.
func (n *installation) spawn(process *exec.Cmd) {
	n.must(process.Start())
	n.t.Cleanup(func() {
		_ = process.Process.Kill() // it may have ended already
		_ = process.Wait()
	})
}

func (n *installation) serve(binary string, m *member) {
	m.log = n.rig.NewLog(filepath.Base(binary) + " at " + m.address)
	m.process = exec.Command(binary, "serve", "--config", m.file)
	m.process.Stderr = m.log
	n.spawn(m.process)
}

// terminate sends SIGTERM, and expects a clean exit.
func (n *installation) terminate(m *member) {
	n.t.Helper()
	n.must(m.process.Process.Signal(syscall.SIGTERM))
	n.must(m.process.Wait())
}

// members returns all members in the order in which the manual starts them.
func (n *installation) members() []*member {
	if n.witness == nil {
		return n.brokers
	}
	return append([]*member{n.witness}, n.brokers...)
}

// startAll starts every member, and makes a ready broker the one that hello dials. In a network,
// that is the broker without robots.
func (n *installation) startAll(binary string) {
	for _, m := range n.members() {
		n.serve(binary, m)
	}
	candidates := n.brokers
	if !n.hasOneActive() {
		candidates = n.brokers[len(n.brokers)-1:]
	}
	n.until("a broker is ready", func() bool {
		index := slices.IndexFunc(candidates, n.isReady)
		if index >= 0 {
			n.address = candidates[index].address
		}
		return index >= 0
	})
	for _, m := range n.members() { // only then does it handle SIGTERM
		n.until("every member listens", func() bool { return n.status(m, "/healthz") != 0 })
	}
	if n.kind == "pair" {
		n.awaitSync(n.brokers[0].address)
		n.awaitSync(n.brokers[1].address)
	}
}

// stopAll stops every member in the manual's order: a standby or spare, the active brokers, a witness.
func (n *installation) stopAll() {
	var active []*member
	for _, m := range n.brokers {
		if n.hasOneActive() && !n.isReady(m) {
			n.terminate(m)
		} else {
			active = append(active, m)
		}
	}
	for _, m := range active {
		n.terminate(m)
	}
	if n.witness != nil {
		n.terminate(n.witness)
	}
}

// hasOneActive reports whether the members are processes of one broker.
func (n *installation) hasOneActive() bool { return n.kind == "pair" || n.kind == "stream" }

func (n *installation) isReady(m *member) bool { return n.status(m, "/readyz") == http.StatusOK }

// status returns the HTTP status of a path, or 0 if the member does not answer.
func (n *installation) status(m *member, path string) int {
	response, err := n.rig.HTTP().Get("http://" + m.address + path)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	return response.StatusCode
}

// backUp copies a stopped member's data directory, and returns a function that restores it.
func (n *installation) backUp(m *member) (restore func()) {
	data := filepath.Join(filepath.Dir(m.file), "data")
	backup := n.t.TempDir()
	n.must(os.CopyFS(backup, os.DirFS(data)))
	return func() {
		n.must(os.RemoveAll(data))
		n.must(os.CopyFS(data, os.DirFS(backup)))
	}
}

// scan lets r1 send a scan whose beams all have one range, in m.
func (n *installation) scan(distance float32) {
	n.scanTime += 0.1
	n.scanner.Scan(n.scanTime, distance, distance, distance, distance, distance)
}

// awaitRobots waits until the broker that hello dials has both robots.
func (n *installation) awaitRobots() {
	n.t.Helper()
	n.until("both robots are up", func() bool {
		n.scan(idleRange)
		return n.rig.RobotsUp("http://"+n.address) == 2
	})
}

// awaitShares waits until each broker of a pool reads one robot, so that neither robot moves again.
func (n *installation) awaitShares() {
	n.t.Helper()
	if n.kind != "pool" {
		return
	}
	n.until("the pool has divided the robots", func() bool {
		n.scan(idleRange)
		var robots []struct{ Broker, State string }
		n.getJSON("/api/robots", &robots)
		areUp := len(robots) == 2 && robots[0].State == "up" && robots[1].State == "up"
		return areUp && robots[0].Broker != robots[1].Broker
	})
}

// awaitLog waits until a line in a member's log has all parts.
func (n *installation) awaitLog(m *member, parts ...string) {
	n.t.Helper()
	n.until(fmt.Sprintf("%s logs %q", m.address, parts), func() bool {
		for line := range strings.Lines(m.log.String()) {
			if len(missingKinds([]string{line}, parts)) == 0 {
				return true
			}
		}
		return false
	})
}
