//go:build linux

package releases

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/rig"
)

// TestReleasedHolds starts brokers on stores in which a release held r0, had released r1,
// and kept the state of a subscription from before its update.
func TestReleasedHolds(t *testing.T) {
	files, _ := filepath.Glob("../../../testdata/releases/*/held/*.zip")
	if len(files) < 3 {
		t.Fatalf("found only %v", files)
	}
	for _, file := range files {
		release := filepath.Base(filepath.Dir(filepath.Dir(file)))
		kind := strings.TrimSuffix(filepath.Base(file), ".zip")
		t.Run(release+"/"+kind, func(t *testing.T) {
			d := newDeployment(t, release, kind)
			d.unpack(file)
			d.loadStream(func(message []byte) []byte { return message })
			if kind == "stream" { // a follower on another machine has only the stream
				d.must(os.RemoveAll(filepath.Join(d.dir, "A")))
			}
			r0, player0 := d.runaway("r0")
			r1, player1 := d.runaway("r1")
			d.start(player0+player1, func(file string) { rig.Of(t).Serve(file) })
			d.must(benchtest.Up(d.ctx, "http://"+d.address, 2))

			var hello wireObject
			d.readJSON("hello.json", &hello)
			m := d.hello(hello).next("notify", "gap")
			if fmt.Sprint(m["subscriptions"]) != "[map[blind:true id:a state:false]]" || m["seq"] != 2.0 {
				t.Errorf("got %v; expected notification 2, which ends the former state", m)
			}

			c := d.hello(wireObject{})
			c.send("command", wireObject{"id": "v", "robot": "r0", "name": "velocity", "args": []float64{0.5, 0, 0}})
			if m := c.next("reply"); !strings.Contains(fmt.Sprint(m), "held") {
				t.Errorf("got %v; expected that r0 is held", m)
			}
			c.velocity("r1", 0.2, 0, 0)
			r1.WantMotions(0.2)
			c.order("r0", "release")
			c.velocity("r0", 0.3, 0, 0)
			r0.WantMotions(0.3)
		})
	}
}

// TestWriteReleasedHolds generates the data that TestReleasedHolds reads.
func TestWriteReleasedHolds(t *testing.T) {
	if *releaseBinary == "" {
		t.Skip("needs -release-binary")
	}
	release := strings.TrimPrefix(filepath.Base(*releaseBinary), "callboard-")
	for _, kind := range []string{"killed", "pair", "stream"} {
		t.Run(kind, func(t *testing.T) {
			d := newDeployment(t, release, kind)
			_, player0 := d.runaway("r0")
			_, player1 := d.runaway("r1")
			stop := d.startRelease(player0 + player1)
			d.must(benchtest.Up(d.ctx, "http://"+d.address, 2))
			if kind == "pair" {
				d.awaitSync(d.address)
			}
			if kind == "stream" {
				d.requestTasks() // for the snapshot
			}
			hello := d.updateTrueState()
			c := d.hello(wireObject{})
			c.order("*", "hold")
			c.order("r1", "release")
			stop(os.Kill)

			out := t.TempDir()
			d.must(os.CopyFS(out, os.DirFS(d.dir)))
			d.writeJSON(filepath.Join(out, "hello.json"), hello)
			if kind == "stream" {
				d.writeJSON(filepath.Join(out, "stream.json"), d.dumpStream())
			}
			d.pack(out, filepath.Join("../../../testdata/releases", release, "held"))
		})
	}
}

// order sends a command without arguments, which must succeed.
func (c *wireClient) order(robot, name string) {
	c.d.t.Helper()
	c.command(wireObject{"id": name, "robot": robot, "name": name})
}

// command sends a command, which must succeed.
func (c *wireClient) command(fields wireObject) {
	c.d.t.Helper()
	c.send("command", fields)
	if m := c.next("reply"); m["ok"] != true {
		c.d.t.Fatalf("%v: %v", fields, m)
	}
}
