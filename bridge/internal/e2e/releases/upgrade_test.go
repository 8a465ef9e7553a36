//go:build linux

package releases

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The range of a scan, in m, tells its purpose.
const (
	idleRange  = 0.1 // keeps r1 up, and does not match
	probeRange = 0.5 // is repeated until one arrives
)

// These scans must each arrive once.
var (
	scansBefore = []float32{1, 2, 3, 4}
	scansAfter  = []float32{5, 6, 7}
)

// TestUpgrade follows the procedure of docs/6-brokers/upgrading.md. The last release has waiting
// matches for one client, another is connected, and a robot is held.
func TestUpgrade(t *testing.T) {
	for _, kind := range []string{"single", "network", "pair", "stream", "pool"} {
		t.Run(kind, func(t *testing.T) {
			n := newInstallation(t, kind)
			n.upgrade(func() { n.startAll(n.current) })
		})
	}
}

// One broker of a pool starts late, so the other first takes over its robot. Nothing matches meanwhile,
// because a newer match can then turn the waiting ones into a gap, as the manual says.
func TestUpgradeStaggeredPool(t *testing.T) {
	for first, name := range []string{"b1 first", "b2 first"} {
		t.Run(name, func(t *testing.T) {
			n := newInstallation(t, "pool")
			n.upgrade(func() {
				edge := n.address
				n.address = n.brokers[first].address
				n.serve(n.current, n.brokers[first])
				n.awaitRobots()
				n.wantBaseHeld()
				late := n.brokers[1-first]
				n.serve(n.current, late)
				n.until("the late broker is ready", func() bool { return n.isReady(late) })
				n.address = edge
			})
		})
	}
}

// upgrade runs the last release, stops it, calls startCurrent, and checks that nothing is lost.
func (n *installation) upgrade(startCurrent func()) {
	n.startAll(n.previous)
	hello, watch := n.leaveMatches()
	n.holdMovingBase()

	for _, m := range n.members() {
		n.run(n.current, "check", m.file)
	}
	n.stopAll()
	startCurrent()

	n.wantBaseHeld()
	n.awaitShares()
	returned := n.resume(hello)
	messages := receiveThrough(returned, scansBefore)
	n.sendScans(watch, scansAfter)
	messages = append(messages, receiveThrough(returned, scansAfter)...)
	all := slices.Concat(scansBefore, scansAfter)
	wantScans(n.t, "the absent client", messages, all)
	wantScans(n.t, "the connected client", n.printedBy(watch), all)
	n.releaseBase()
}

// The last release refuses an upgraded directory, and runs on its backup.
func TestUpgradeUndone(t *testing.T) {
	n := newInstallation(t, "single")
	broker := n.brokers[0]
	n.startAll(n.previous)
	hello, _ := n.leaveMatches()
	n.holdMovingBase()
	n.stopAll()
	restore := n.backUp(broker)
	n.startAll(n.current)
	n.stopAll()

	output, err := exec.CommandContext(n.ctx, n.previous, "serve", "--config", broker.file).CombinedOutput()
	if err == nil || !strings.Contains(string(output), "its format is version") {
		t.Fatalf("the release printed %s (%v); expected it to refuse the directory", output, err)
	}
	restore()
	n.startAll(n.previous)
	n.wantBaseHeld()
	wantScans(t, "the absent client", receiveThrough(n.resume(hello), scansBefore), scansBefore)
	n.releaseBase()
}

// leaveMatches sends scansBefore to two clients. One is absent, and resumes with hello. The other
// is the last release's watch, which keeps running.
func (n *installation) leaveMatches() (hello wireObject, watch *rig.Log) {
	const condition = "laser.min > 0.2"
	n.awaitRobots()
	n.awaitShares()
	subscription := wireObject{"id": "a", "condition": condition, "robots": []string{"r1"}, "select": wireObject{"range": "laser.min"}}
	absent, hello := n.join("absent", []any{subscription})
	absent.Close()

	args := []string{"watch", condition, "--robot", "r1", "--select", "range=laser.min", "--json", "--broker", "ws://" + n.address + "/ws"}
	for _, m := range n.brokers {
		if n.hasOneActive() && m.address != n.address {
			args = append(args, "--broker", "ws://"+m.address+"/ws")
		}
	}
	watch = n.rig.NewLog("stdout of watch")
	process := exec.Command(n.previous, args...)
	process.Stdout = watch
	process.Stderr = n.rig.NewLog("stderr of watch")
	n.spawn(process)
	n.sendScans(watch, scansBefore)
	return hello, watch
}

// sendScans waits until r1's scans reach watch, then sends a scan of each range, and waits for the last.
func (n *installation) sendScans(watch *rig.Log, ranges []float32) {
	n.t.Helper()
	earlier := n.scanTime
	n.until("watch prints a new scan", func() bool {
		n.scan(probeRange)
		return slices.ContainsFunc(n.printedBy(watch), func(m scanMessage) bool { return m.Time > earlier })
	})
	for _, distance := range ranges {
		n.scan(distance)
	}
	n.until("watch prints the last scan", func() bool {
		return slices.ContainsFunc(n.printedBy(watch), func(m scanMessage) bool { return m.Time == n.scanTime })
	})
}

func (n *installation) resume(hello wireObject) *wireClient {
	n.t.Helper()
	c := n.hello(hello)
	if c.welcome["session"] != hello["session"] {
		n.t.Fatalf("got %v; expected the session %v", c.welcome, hello["session"])
	}
	return c
}

// holdMovingBase drives r0, and stops it with a hold.
func (n *installation) holdMovingBase() {
	n.t.Helper()
	operator := n.hello(wireObject{})
	n.driveBase(operator, 0.5)
	operator.order("r0", "hold")
	n.base.AwaitSpeed(0)
	operator.Close()
}

// driveBase commands a speed in m/s, and waits until r0 has it.
func (n *installation) driveBase(operator *wireClient, speed float64) {
	n.t.Helper()
	operator.command(wireObject{"id": "v", "robot": "r0", "name": "velocity", "args": []float64{speed, 0, 0, 600}, "ttl": 10})
	n.base.AwaitSpeed(speed)
}

// wantBaseHeld commands r0 from the moment at which a broker is ready, until it is refused as held.
func (n *installation) wantBaseHeld() {
	n.t.Helper()
	operator := n.hello(wireObject{})
	defer operator.Close()
	n.until("r0 is reported as held", func() bool {
		operator.send("command", wireObject{"id": "v", "robot": "r0", "name": "velocity", "args": []float64{brokertest.Forbidden, 0, 0}})
		reply := operator.next("reply")
		if reply["ok"] == true {
			n.t.Fatal("the held robot has accepted a velocity")
		}
		return strings.Contains(fmt.Sprint(reply), "held")
	})
}

// releaseBase checks that r0 has not moved since holdMovingBase, and that it moves after a release.
func (n *installation) releaseBase() {
	n.t.Helper()
	operator := n.hello(wireObject{})
	operator.order("r0", "release")
	n.driveBase(operator, 0.2)
	n.base.WantMotions(0.5, 0.2)
}

// scanMessage is a notification of a scan, or another message to its subscriber.
type scanMessage struct {
	Op            string
	Time          float64
	Subscriptions []struct{ Values struct{ Range float32 } }
}

// printedBy returns the notifications and gaps that watch has printed so far.
func (n *installation) printedBy(watch *rig.Log) (messages []scanMessage) {
	for line := range strings.Lines(watch.String()) {
		if !strings.HasSuffix(line, "\n") {
			break
		}
		var m scanMessage
		n.must(json.Unmarshal([]byte(line), &m))
		if m.Op == "gap" || len(m.Subscriptions) > 0 {
			messages = append(messages, m)
		}
	}
	return messages
}

// receiveThrough returns a client's messages up to a gap, or to the scan with the last of the ranges.
func receiveThrough(c *wireClient, ranges []float32) (messages []scanMessage) {
	c.d.t.Helper()
	for {
		fields := c.next("notify", "gap")
		c.ack(fields)
		text, err := json.Marshal(fields)
		c.d.must(err)
		var m scanMessage
		c.d.must(json.Unmarshal(text, &m))
		messages = append(messages, m)
		if m.Op == "gap" || m.Subscriptions[0].Values.Range == ranges[len(ranges)-1] {
			return messages
		}
	}
}

// wantScans checks that messages have no gap, no scan twice or out of order, and all numbered scans.
func wantScans(t *testing.T, client string, messages []scanMessage, want []float32) {
	t.Helper()
	var got []float32
	for i, m := range messages {
		if m.Op == "gap" || i > 0 && m.Time <= messages[i-1].Time {
			t.Fatalf("%s got %+v after %+v", client, m, messages[:i])
		}
		if distance := m.Subscriptions[0].Values.Range; distance != probeRange {
			got = append(got, distance)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("%s got the scans %v; expected %v", client, got, want)
	}
}
