//go:build linux

package releases

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/rig"

	"github.com/google/go-cmp/cmp"
)

const (
	storedScans  = 3
	storedBeams  = 181
	storedTrial  = 2
	storedStates = 4 // so many share one reading in the store
)

// TestReleasedScans starts brokers on stores with the scans of a later trial. Three wait in an
// inbox, with selected lists. Another is the reading of four true states, which the restart ends.
func TestReleasedScans(t *testing.T) {
	eachArchive(t, "scans", 4, func(t *testing.T, d *deployment) {
		var clients []storedClient
		d.readJSON("clients.json", &clients)
		d.loadStream(func(message []byte) []byte { return message })
		d.dropCache()
		d.start("", func(file string) { rig.Of(t).Serve(file) })
		matchCounts := map[any]int{}
		for _, c := range clients {
			name := c.Hello["client"]
			conn := d.hello(c.Hello)
			for _, want := range c.Inbox {
				got := conn.next("notify", "gap")
				if diff := cmp.Diff(want, got); diff != "" {
					t.Fatalf("%s (-release +now):\n%s", name, diff)
				}
				if got["trial"] != float64(storedTrial) {
					t.Errorf("%s got the trial %v; expected %d", name, got["trial"], storedTrial)
				}
				matchCounts[name] += countWholeScans(got)
			}
		}
		if diff := cmp.Diff(map[any]int{"scans": 2 * storedScans, "states": storedStates}, matchCounts); diff != "" {
			t.Errorf("matches with a whole scan (-want +got):\n%s", diff)
		}
	})
}

// countWholeScans returns how many matches of a notification have all beams: in the selected
// list "all", or else in the reading.
func countWholeScans(notification wireObject) (count int) {
	reading, _ := notification["reading"].(wireObject)
	for _, match := range notification["subscriptions"].([]any) {
		ranges, _ := reading["ranges"].([]any)
		if values, selects := match.(wireObject)["values"].(wireObject); selects {
			ranges, _ = values["all"].([]any)
		}
		if len(ranges) == storedBeams {
			count++
		}
	}
	return count
}

// TestWriteReleasedScans generates the data that TestReleasedScans reads.
func TestWriteReleasedScans(t *testing.T) {
	if *releaseBinary == "" {
		t.Skip("needs -release-binary")
	}
	release := strings.TrimPrefix(filepath.Base(*releaseBinary), "callboard-")
	for _, kind := range []string{"stopped", "killed", "pair", "stream"} {
		t.Run(kind, func(t *testing.T) {
			d := newDeployment(t, release, kind)
			d.packWithInboxes(d.populateScans(), "scans")
		})
	}
}

// populateScans runs the release, and stops it with the clients "scans" and "states".
func (d *deployment) populateScans() []*storedClient {
	stop := d.startRelease(playerTable("r0", d.startReleasedSimulator()))
	d.must(benchtest.Up(d.ctx, "http://"+d.address, 1))
	if d.kind == "pair" {
		d.awaitSync(d.address)
	}
	if d.kind == "stream" {
		d.requestTasks() // for the snapshot
	}
	operator := d.hello(wireObject{})
	probe, _ := d.join("probe", []any{wireObject{"id": "a", "condition": "laser.min >= 0"}})
	probe.next("notify") // a reset needs readings
	for trial := 1.0; trial <= storedTrial; trial++ {
		operator.order("r0", "reset")
		for probe.next("notify")["trial"] != trial {
		}
	}
	probe.send("unsubscribe", wireObject{"id": "a"})
	operator.command(wireObject{"id": "pause", "robot": "r0", "name": "pause", "args": []any{true}})

	lists := wireObject{"all": "laser.ranges", "half": "laser.ranges[:90]"}
	scans := []any{
		wireObject{"id": "whole", "condition": "laser.min >= 0"},
		wireObject{"id": "lists", "condition": "laser.min >= 0", "select": lists},
	}
	var states []any
	for i := range storedStates {
		states = append(states, wireObject{"id": fmt.Sprint("state", i), "condition": fmt.Sprint("laser.min > -1 - ", i), "trigger": "change"})
	}
	states[0].(wireObject)["select"] = lists
	present, statesHello := d.join("states", states)
	operator.order("r0", "step")
	m := present.next("notify")
	if matches := m["subscriptions"].([]any); len(matches) != storedStates {
		d.t.Fatalf("got %v; expected that one notification makes all states true", matches)
	}
	present.ack(m)
	present.send("list", wireObject{"id": "l", "what": "robots"})
	present.next("reply") // the broker has the acknowledgement
	statesHello["num"] = wireObject{m["source"].(string): m["seq"]}
	if d.kind == "killed" { // only the database has shared readings
		d.until("a commit", func() bool { return d.tailBytes() == 0 })
	}

	absent, scansHello := d.join("scans", scans)
	absent.Close()
	witness, _ := d.join("witness", scans[:1])
	for range storedScans {
		operator.order("r0", "step")
		witness.ack(witness.next("notify"))
	}
	if d.kind == "stopped" {
		stop(syscall.SIGTERM)
	} else {
		stop(os.Kill)
	}
	return []*storedClient{{Hello: scansHello}, {Hello: statesHello}}
}

// join connects a client with subscriptions, and returns the hello with which it resumes.
func (d *deployment) join(client string, subscriptions []any) (conn *wireClient, hello wireObject) {
	conn = d.hello(wireObject{"client": client, "subscriptions": subscriptions})
	for range subscriptions {
		conn.next("subscribed")
	}
	attachment := conn.welcome["attachment"].(float64) + 1
	return conn, wireObject{"client": client, "session": conn.welcome["session"], "attachment": attachment, "subscriptions": subscriptions}
}

// startReleasedSimulator runs the release's simulator, and returns the address of its first robot.
func (d *deployment) startReleasedSimulator() (address string) {
	ctx, cancel := context.WithCancel(d.ctx)
	cmd := exec.CommandContext(ctx, *releaseBinary, "sim", "cave", "--listen", "127.0.0.1:0")
	cmd.Stderr = d.t.Output()
	out, err := cmd.StdoutPipe()
	d.must(err)
	d.must(cmd.Start())
	d.t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // it reports the kill
	})
	line, err := bufio.NewReader(out).ReadString('\n')
	d.must(err)
	return regexp.MustCompile(`127\.0\.0\.1:\d+`).FindString(line)
}
