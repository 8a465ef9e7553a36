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

	"github.com/google/go-cmp/cmp"
)

// listedHolds are the holds that a broker reports.
type listedHolds struct {
	Standing []wireObject
	ByRobot  map[string][]wireObject
}

// TestReleasedStandingHolds starts brokers on stores in which a release held r* except r1,
// had locked out r0, and had ended a hold on s*. The robots r2 and s1 are new.
func TestReleasedStandingHolds(t *testing.T) {
	eachArchive(t, "standing", 3, func(t *testing.T, d *deployment) {
		d.loadStream(func(message []byte) []byte { return message })
		d.dropCache()
		d.start(d.parkedPlayers("r0", "r1", "r2", "s0", "s1"), func(file string) { rig.Of(t).Serve(file) })
		d.must(benchtest.Up(d.ctx, "http://"+d.address, 5))

		var want listedHolds
		d.readJSON("holds.json", &want)
		if len(want.Standing) != 1 || len(want.ByRobot["r0"]) != 2 {
			t.Fatalf("the release listed %v; expected one standing hold, and two holds of r0", want)
		}
		want.ByRobot["r2"] = want.Standing
		if diff := cmp.Diff(want, d.listHolds()); diff != "" {
			t.Errorf("holds (-release +now):\n%s", diff)
		}

		c := d.hello(wireObject{})
		c.velocity("r1", 0.2, 0, 0)
		c.velocity("s1", 0.2, 0, 0)
		c.wantRefusal("r2", `on "r*"`)
		c.command(wireObject{"id": "r", "robot": "r*", "name": "release", "label": "night"})
		c.velocity("r2", 0.2, 0, 0)
		c.wantRefusal("r0", `locked out: "wheel off"`)
		c.order("r0", "release")
		c.velocity("r0", 0.2, 0, 0)
	})
}

// TestWriteReleasedStandingHolds generates the data that TestReleasedStandingHolds reads.
func TestWriteReleasedStandingHolds(t *testing.T) {
	writeArchives(t, "standing", []string{"killed", "pair", "stream"}, func(d *deployment) {
		stop := d.startRelease(d.parkedPlayers("r0", "r1", "s0"))
		d.must(benchtest.Up(d.ctx, "http://"+d.address, 3))
		if d.kind == "pair" {
			d.awaitSync(d.address)
		}
		c := d.hello(wireObject{"client": "ada"})
		c.order("s*", "hold")
		c.order("s*", "release")
		c.command(wireObject{"id": "h", "robot": "r*", "name": "hold", "label": "night"})
		c.order("r1", "release")
		c.command(wireObject{"id": "l", "robot": "r0", "name": "hold", "reason": "wheel off"})
		holds := d.listHolds()
		stop(os.Kill)
		d.writeJSON(filepath.Join(d.dir, "holds.json"), holds)
	})
}

func (d *deployment) listHolds() listedHolds {
	var brokers []struct{ Standing []wireObject }
	d.getJSON("/api/brokers", &brokers)
	var robots []struct {
		Robot string
		Hold  *struct{ All []wireObject }
	}
	d.getJSON("/api/robots", &robots)
	holds := listedHolds{Standing: brokers[0].Standing, ByRobot: map[string][]wireObject{}}
	for _, r := range robots {
		if r.Hold != nil {
			holds.ByRobot[r.Robot] = r.Hold.All
		}
	}
	return holds
}

// wantRefusal checks that a robot refuses a velocity, with a message that contains part.
func (c *wireClient) wantRefusal(robot, part string) {
	c.d.t.Helper()
	c.send("command", wireObject{"id": "v", "robot": robot, "name": "velocity", "args": []float64{0.5, 0, 0}})
	if m := c.next("reply"); m["ok"] == true || !strings.Contains(fmt.Sprint(m), part) {
		c.d.t.Errorf("got %v; expected that %s refuses with %s", m, robot, part)
	}
}
