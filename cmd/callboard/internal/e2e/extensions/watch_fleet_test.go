//go:build unix

package extensions

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

func TestWatchReportsTotalAndGroupsStates(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		simulator, brokers := r.ServeFleet(150)
		// The initial states are matches, which make the broker confirm before the others have counted.
		_, out := r.Start("watch", "position.x < 1000", "--trigger", "change", "--initial", "--broker", brokers[0].URL)
		out.Await(1, `watching 150 robots in total`)
		out.Await(1, `(?s)position2d:0.*in total`)
		r.Must(simulator.Signal(os.Interrupt))
		out.Await(1, `watch: 150 robots are away: r0, r1, r2, r3, r4 and 145 more\n`)
		out.Lacks(`robot r\d+ is (away|up)`)
	})
}

func TestWatchCountsRobotsThatAppearLater(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := commandtest.NewReloadRig(t)
		b := r.Serve("b", r.Address(), "")
		publisher := b.Client("")
		publish := func(robot string) {
			publisher.Send(`{"op":"publish","robot":%q,"interface":"custom","reading":{"n":1}}`, robot)
		}
		_, out := r.Start("watch", commandtest.AnyNumber, "--robot", "oven*", "--broker", b.URL)
		out.Await(1, "none matches so far")
		publish("door")
		publish("oven1")
		out.Await(1, "watching 1 robot in total")
		publish("oven2")
		out.Await(1, "watching 2 robots in total")
	})
}

func TestWatchCountsOnlySharedRobots(t *testing.T) {
	for name, test := range map[string]struct{ registry, want, unwanted string }{
		"no table":       {"", "watching 2 robots", "different registries"},
		"two registries": {"[registry]\nbroker = \"ID\"\n", "different registries", "watching 2 robots"},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				r, site := commandtest.NewReloadRig(t), rig.Of(t)
				ids, links := []string{"b1", "b2"}, []string{site.FreeAddress(), site.FreeAddress()}
				var b *rig.Broker
				for i, id := range ids {
					text := fmt.Sprintf("links = %q\n[[neighbour]]\nid = %q\naddress = %q\n", links[i], ids[1-i], links[1-i])
					b = site.Broker(id, text+strings.ReplaceAll(test.registry, "ID", id)+site.Player(&rig.Robot{}).Table("of-"+id))
				}
				b.AwaitRobots(2)
				_, out := r.Start("watch", "position.x == 0", "--broker", b.WebSocketURL())
				out.Await(1, test.want)
				out.Lacks(test.unwanted)
			})
		})
	}
}
