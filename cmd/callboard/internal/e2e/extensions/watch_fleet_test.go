//go:build unix

package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"callboard/bridge/rigtest"
)

// serveFleet spreads the robots of one simulator over three brokers in a row, and waits until each has sent a reading.
func (r *reloadRig) serveFleet(robots int) (simulator runningCommand, brokers []*reloadable) {
	simulator, log := r.start("sim", "--robots", fmt.Sprint(robots), "--listen", "127.0.0.1:0")
	links := []string{r.address(), r.address(), r.address()}
	for i := range links {
		text := fmt.Sprintf("links = %q\n[registry]\nbroker = \"b0\"\n", links[i])
		for _, neighbour := range []int{i - 1, i + 1} {
			if neighbour >= 0 && neighbour < len(links) {
				text += neighbourTable(fmt.Sprint("b", neighbour), links[neighbour])
			}
		}
		for robot := i; robot < robots; robot += len(links) {
			address := log.await(robot+1, `player://(\S+) `)
			text += fmt.Sprintf("[[player]]\nrobot = \"r%d\"\naddress = %q\ndevices = [\"position2d\"]\n", robot, address)
		}
		brokers = append(brokers, r.serve(fmt.Sprint("b", i), r.address(), text))
	}
	until(r.T, "all robots are up", func() bool { return strings.Count(brokers[0].get("/api/robots"), `"state":"up"`) == robots })
	brokers[0].shows("/api/robots", `"readings":0\b`, false)
	return simulator, brokers
}

func TestWatchReportsTotalAndGroupsStates(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		simulator, brokers := r.serveFleet(150)
		// The initial states are matches, which make the broker confirm before the others have counted.
		_, out := r.start("watch", "position.x < 1000", "--trigger", "change", "--initial", "--broker", brokers[0].url)
		out.await(1, `watching 150 robots in total`)
		out.await(1, `(?s)position2d:0.*in total`)
		r.must(simulator.Signal(os.Interrupt))
		out.await(1, `watch: 150 robots are away: r0, r1, r2, r3, r4 and 145 more\n`)
		out.lacks(`robot r\d+ is (away|up)`)
	})
}

func TestWatchCountsRobotsThatAppearLater(t *testing.T) {
	rigtest.Simulate(t, func(t *testing.T) {
		r := newReloadRig(t)
		b := r.serve("b", r.address(), "")
		publisher := b.client("")
		publish := func(robot string) {
			publisher.send(`{"op":"publish","robot":%q,"interface":"custom","reading":{"n":1}}`, robot)
		}
		_, out := r.start("watch", anyNumber, "--robot", "oven*", "--broker", b.url)
		out.await(1, "none matches so far")
		publish("door")
		publish("oven1")
		out.await(1, "watching 1 robot in total")
		publish("oven2")
		out.await(1, "watching 2 robots in total")
	})
}
