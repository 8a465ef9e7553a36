//go:build linux

package releases

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// The range of a scan, in m, shows its purpose.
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
// because the manual allows a gap for the matches of that time.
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
	absent, connected := n.leaveMatches()
	n.holdMovingBase()

	for _, m := range n.members() {
		n.run(n.current, "check", m.file)
	}
	n.stopAll()
	startCurrent()

	n.wantBaseHeld()
	n.awaitShares()
	n.startWatch(absent)
	n.sendScans(scansAfter, absent, connected)
	all := slices.Concat(scansBefore, scansAfter)
	n.wantScans(absent, all)
	n.wantScans(connected, all)
	n.releaseBase()
}

// The last release refuses an upgraded directory, and runs on its backup.
func TestUpgradeUndone(t *testing.T) {
	n := newInstallation(t, "single")
	broker := n.brokers[0]
	n.startAll(n.previous)
	absent, _ := n.leaveMatches()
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
	n.startWatch(absent)
	n.sendScans(nil, absent)
	n.wantScans(absent, scansBefore)
	n.releaseBase()
}

// watcher is a client: the last release's watch of r1's scans.
type watcher struct {
	name    string
	session string   // the file of --resume
	output  *rig.Log // stdout of all its processes
	notes   *rig.Log // stderr, which has the gaps
	process *exec.Cmd
}

func (n *installation) newWatcher(name string) *watcher {
	w := &watcher{name: name, session: filepath.Join(n.dir, name)}
	w.output = n.rig.NewLog("stdout of " + name)
	w.notes = n.rig.NewLog("stderr of " + name)
	n.startWatch(w)
	return w
}

// startWatch starts or resumes a watcher.
func (n *installation) startWatch(w *watcher) {
	args := []string{"watch", "laser.min > 0.2", "--robot", "r1", "--select", "range=laser.min", "--json", "--resume", w.session}
	args = append(args, "--broker", "ws://"+n.address+"/ws")
	for _, m := range n.brokers {
		if n.hasOneActive() && m.address != n.address {
			args = append(args, "--broker", "ws://"+m.address+"/ws")
		}
	}
	w.process = exec.Command(n.previous, args...)
	w.process.Stdout = w.output
	w.process.Stderr = w.notes
	n.spawn(w.process)
}

// leaveMatches sends scansBefore to two clients, after one of them has exited.
func (n *installation) leaveMatches() (absent, connected *watcher) {
	n.awaitRobots()
	n.awaitShares()
	absent = n.newWatcher("absent")
	connected = n.newWatcher("connected")
	n.sendScans(nil, absent, connected)
	n.must(absent.process.Process.Signal(syscall.SIGTERM))
	n.must(absent.process.Wait())
	n.sendScans(scansBefore, connected)
	return absent, connected
}

// sendScans waits until r1's scans reach the watchers, then sends a scan of each range, and waits for the last.
func (n *installation) sendScans(ranges []float32, watchers ...*watcher) {
	n.t.Helper()
	havePrintedSince := func(time float64) bool {
		for _, w := range watchers {
			if !slices.ContainsFunc(n.printedBy(w), func(m scanMessage) bool { return m.Time >= time }) {
				return false
			}
		}
		return true
	}
	n.scan(probeRange)
	firstProbe := n.scanTime
	n.until("a new scan is printed", func() bool {
		n.scan(probeRange)
		return havePrintedSince(firstProbe)
	})
	for _, distance := range ranges {
		n.scan(distance)
	}
	n.until("the last scan is printed", func() bool { return havePrintedSince(n.scanTime) })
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

// scanMessage is a notification of a scan.
type scanMessage struct {
	Time          float64
	Subscriptions []struct{ Values struct{ Range float32 } }
}

// printedBy returns the notifications that a watcher has printed so far.
func (n *installation) printedBy(w *watcher) (messages []scanMessage) {
	for line := range strings.Lines(w.output.String()) {
		if !strings.HasSuffix(line, "\n") {
			break
		}
		var m scanMessage
		n.must(json.Unmarshal([]byte(line), &m))
		if len(m.Subscriptions) > 0 {
			messages = append(messages, m)
		}
	}
	return messages
}

var gapNote = regexp.MustCompile(`.*(was lost|were lost|may be missing|sequence of source).*`)

// wantScans checks that a watcher has reported no gap, and has printed no scan twice or out of order.
// Apart from the probes, it must have printed the scans in want.
func (n *installation) wantScans(w *watcher, want []float32) {
	n.t.Helper()
	if gap := gapNote.FindString(w.notes.String()); gap != "" {
		n.t.Errorf("the %s client reports: %s", w.name, gap)
	}
	messages := n.printedBy(w)
	var got []float32
	for i, m := range messages {
		if i > 0 && m.Time <= messages[i-1].Time {
			n.t.Fatalf("the %s client got %+v after %+v", w.name, m, messages[:i])
		}
		if distance := m.Subscriptions[0].Values.Range; distance != probeRange {
			got = append(got, distance)
		}
	}
	if !slices.Equal(got, want) {
		n.t.Errorf("the %s client got the scans %v; expected %v", w.name, got, want)
	}
}
