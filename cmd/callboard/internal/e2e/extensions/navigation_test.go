//go:build unix

package extensions

import (
	"fmt"
	"os"
	"syscall"
	"testing"

	"callboard/cmd/callboard/internal/testing/commandtest"
)

// The client is at broker a, and broker b reads the robot.
func TestNavigationFailures(t *testing.T) {
	r := commandtest.NewReloadRig(t)
	r.WriteFile("one.world", `position ( name "rover" )`)
	sim, log := r.Start("sim", "one.world", "--listen", "127.0.0.1:0")
	rover := fmt.Sprintf("[[player]]\nrobot = \"rover\"\naddress = %q\n", log.Await(1, `player://(\S+) `))
	linkA, linkB := r.Address(), r.Address()
	const head = "links = %q\n[registry]\nbroker = \"b\"\n"
	b := r.Serve("b", r.Address(), fmt.Sprintf(head, linkB)+commandtest.NeighbourTable("a", linkA)+rover)
	a := r.Serve("a", r.Address(), fmt.Sprintf(head, linkA)+commandtest.NeighbourTable("b", linkB))
	drive := func(at *commandtest.Reloadable) *commandtest.ReloadClient {
		at.AwaitSpeed(0)
		ros := at.Dial("/rosbridge", nil)
		ros.Send(`{"op":"subscribe","topic":"/robot_pose","type":"geometry_msgs/Pose"}`)
		ros.Await(1, `"position"`)
		ros.Send(`{"op":"send_action_goal","action":"/navigate_to_pose","feedback":true,"args":{"pose":{"pose":{"position":{"x":100},"orientation":{"w":1}}}}}`)
		b.AwaitSpeed(0.4)
		return ros
	}

	ros := drive(a)
	ros.Await(10, `action_feedback`) // longer than one lease
	b.Client("").Send(`{"op":"command","id":"c","robot":"rover","name":"stop"}`)
	ros.Await(1, `"status":6.*took over`)

	drive(a)
	r.Must(a.Process.Signal(os.Kill))
	b.Shows("/metrics", `stops_total\{.*reason="deadline".*\} 1\n`, true)

	ros = drive(b)
	r.Must(sim.Signal(syscall.SIGSTOP))
	ros.Await(1, `"status":6.*(lost the robot's pose|interrupted)`)
	r.Must(sim.Signal(syscall.SIGCONT))

	ros = drive(b)
	r.Must(sim.Signal(os.Kill))
	ros.Await(1, `"status":6.*interrupted`)
}
