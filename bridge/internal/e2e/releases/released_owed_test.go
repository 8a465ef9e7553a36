//go:build linux

package releases

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/benchtest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// TestReleasedOwedStops starts brokers on stores in which a release owed r0 a stop, and
// had cleared the stop that it owed r1.
func TestReleasedOwedStops(t *testing.T) {
	files, _ := filepath.Glob("../../../testdata/releases/*/owed/*.zip")
	if len(files) < 3 {
		t.Fatalf("found only %v", files)
	}
	for _, file := range files {
		release, kind := filepath.Base(filepath.Dir(filepath.Dir(file))), strings.TrimSuffix(filepath.Base(file), ".zip")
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
			r0.AwaitSpeed(0)
			d.must(benchtest.Up(d.ctx, "http://"+d.address, 2))
			d.hello(wireObject{}).velocity("r1", 0.2, 0, 0)
			r1.AwaitSpeed(0.2)
			r1.WantSpeeds(0.2)
		})
	}
}

// TestWriteReleasedOwedStops generates the data that TestReleasedOwedStops reads.
func TestWriteReleasedOwedStops(t *testing.T) {
	if *releaseBinary == "" {
		t.Skip("needs -release-binary")
	}
	release := strings.TrimPrefix(filepath.Base(*releaseBinary), "callboard-")
	for _, kind := range []string{"killed", "pair", "stream"} {
		t.Run(kind, func(t *testing.T) {
			d, out := newDeployment(t, release, kind), t.TempDir()
			r0, player0 := d.runaway("r0")
			_, player1 := d.runaway("r1")
			stop := d.startRelease(player0 + player1)
			d.must(benchtest.Up(d.ctx, "http://"+d.address, 2))
			if kind == "pair" {
				d.awaitSync(d.address)
			}
			if kind == "stream" {
				d.requestTasks() // for the snapshot
			}
			records := func() float64 {
				n, err := benchtest.Metric("http://"+d.address, "callboard_spool_records_total")
				d.must(err)
				return n
			}
			c := d.hello(wireObject{})
			c.velocity("r1", 0.4, 0, 0, 600)
			before := records()
			c.velocity("r1", 0.3, 0, 0)
			d.until("the stop of r1 is cleared", func() bool { return records() > before })
			c.velocity("r0", 0.5, 0, 0, 600)
			r0.AwaitSpeed(0.5)
			stop(os.Kill)
			r0.WantSpeeds(0.5)
			d.must(os.CopyFS(out, os.DirFS(d.dir)))
			if kind == "stream" {
				d.writeJSON(filepath.Join(out, "stream.json"), d.dumpStream())
			}
			d.pack(out, filepath.Join("../../../testdata/releases", release, "owed"))
		})
	}
}

// runaway starts a base without a watchdog, and returns it with its [[player]] table.
func (d *deployment) runaway(name string) (s *brokertest.Succession, table string) {
	s = &brokertest.Succession{TB: d.t, Ctx: d.t.Context()}
	return s, fmt.Sprintf("[[player]]\naddress = %q\nrobot = %q\n", rig.Of(s).Player(&s.Robot).Address, name)
}

// velocity sends the command and waits for its reply.
func (c *wireClient) velocity(robot string, args ...float64) {
	c.d.t.Helper()
	c.send("command", wireObject{"id": "v", "robot": robot, "name": "velocity", "args": args})
	if m := c.next("reply"); m["ok"] != true {
		c.d.t.Fatalf("velocity %v for %s: %v", args, robot, m)
	}
}
