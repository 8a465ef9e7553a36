//go:build unix

package main

import (
	"fmt"
	"os"
	"syscall"
	"testing"
)

// The client is at broker a, and broker b reads the robot.
func TestNavigationFailures(t *testing.T) {
	r := newReloadRig(t)
	r.write("one.world", `position ( name "rover" )`)
	sim, log := r.start("sim", "one.world", "--listen", "127.0.0.1:0")
	rover := fmt.Sprintf("[[player]]\nrobot = \"rover\"\naddress = %q\n", log.await(1, `player://(\S+) `))
	linkA, linkB := r.address(), r.address()
	const head = "links = %q\n[registry]\nbroker = \"b\"\n"
	b := r.serve("b", r.address(), fmt.Sprintf(head, linkB)+neighbourTable("a", linkA)+rover)
	a := r.serve("a", r.address(), fmt.Sprintf(head, linkA)+neighbourTable("b", linkB))
	drive := func(at *reloadable) *reloadClient {
		at.awaitSpeed(0)
		ros := at.dial("/rosbridge", nil)
		ros.send(`{"op":"subscribe","topic":"/robot_pose","type":"geometry_msgs/Pose"}`)
		ros.await(1, `"position"`)
		ros.send(`{"op":"send_action_goal","action":"/navigate_to_pose","feedback":true,"args":{"pose":{"pose":{"position":{"x":100},"orientation":{"w":1}}}}}`)
		b.awaitSpeed(0.4)
		return ros
	}

	ros := drive(a)
	ros.await(10, `action_feedback`) // longer than one lease
	b.client("").send(`{"op":"command","id":"c","robot":"rover","name":"stop"}`)
	ros.await(1, `"status":6.*took over`)

	drive(a)
	r.must(a.process.Signal(os.Kill))
	b.shows("/metrics", `stops_total\{.*reason="deadline".*\} 1\n`, true)

	ros = drive(b)
	r.must(sim.Signal(syscall.SIGSTOP))
	ros.await(1, `"status":6.*(lost the robot's pose|interrupted)`)
	r.must(sim.Signal(syscall.SIGCONT))

	ros = drive(b)
	r.must(sim.Signal(os.Kill))
	ros.await(1, `"status":6.*interrupted`)
}
