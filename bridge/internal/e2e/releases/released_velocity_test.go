//go:build linux

package releases

import (
	"fmt"
	"strings"
	"testing"

	"callboard/internal/testing/rig"
)

// Whichever broker is of the release, a lost client ends no other client's motion.
func TestBesideReleaseLostClient(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		r := rig.Of(t)
		d := newDeployment(t, "", "link")
		robot := &rig.Robot{}
		edge := r.FreeAddress()
		links := []string{r.FreeAddress(), r.FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", r.FreeAddress(), fmt.Sprintf(network, links[0], "b2", links[1])+r.Player(robot).Table("r0")))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		lost := d.hello(wireObject{"client": "lost"})
		lost.velocity("r0", 0.5, 0, 0)
		other := d.hello(wireObject{"client": "other"})
		other.velocity("r0", 0.3, 0, 0)
		lost.Close()
		r.Until("the broker has noticed", func() bool {
			open, err := r.Metric("http://"+edge, "callboard_push_sessions")
			return err == nil && open == 1
		})
		other.velocity("r0", 0.2, 0, 0)
		r.Until("the last velocity has arrived", func() bool { return robot.Speed() == 0.2 })
		if got := fmt.Sprint(robot.Speeds()); got != "[0.5 0.3 0.2]" {
			t.Errorf("the robot has had the speeds %s; expected [0.5 0.3 0.2]", got)
		}
	})
}

// A broker of the release takes no pattern for a velocity, so its robots fail and do not move.
func TestBesideReleasePatternVelocity(t *testing.T) {
	eachOrder(t, func(t *testing.T, start func(int, string) func()) {
		r := rig.Of(t)
		d := newDeployment(t, "", "link")
		robot := &rig.Robot{}
		edge := r.FreeAddress()
		links := []string{r.FreeAddress(), r.FreeAddress()}
		const network = "links = %q\n[registry]\nbroker = \"b1\"\n[[neighbour]]\nid = %q\naddress = %q\n"
		start(0, d.configure("b1", r.FreeAddress(), fmt.Sprintf(network, links[0], "b2", links[1])+r.Player(robot).Table("r0")))
		start(1, d.configure("b2", edge, fmt.Sprintf(network, links[1], "b1", links[0])))
		d.awaitRobot(edge)
		c := d.hello(wireObject{"client": "c"})
		c.send("command", wireObject{"id": "v", "robot": "*", "name": "velocity", "args": []float64{0.5}})
		want := "map[robots:[map[error:map[code:unavailable message:r0: broker b1 is of an older release, which takes no pattern for velocity; upgrade it] ok:false robot:r0]]]"
		if strings.HasSuffix(t.Name(), "second") { // the client's own broker is of the release
			want = "code:not_found"
		}
		if got := fmt.Sprint(c.next("reply")); !strings.Contains(got, want) {
			t.Errorf("got %s; expected %s", got, want)
		}
		c.velocity("r0", 0.2, 0, 0)
		r.Until("the last velocity has arrived", func() bool { return robot.Speed() == 0.2 })
		if got := fmt.Sprint(robot.Speeds()); got != "[0.2]" {
			t.Errorf("the robot has had the speeds %s; expected [0.2]", got)
		}
	})
}
