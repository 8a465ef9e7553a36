package matrixtest

import (
	"encoding/binary"
	"math"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/internal/testing/rig"
)

const (
	liftTimeout     = "timeout = { lift = 20 }\n"
	liftEvents      = "[robot.r0]\ntopic.lift.events = true\n"
	liftPeriod      = "[robot.r0]\ntopic.lift.period = 7\n"
	untilLiftExpiry = 23 // s
)

// liftNode publishes the topic /lift of a ROS robot, only when a test says so.
type liftNode struct{ bridge *roslivetest.Bridge }

func encodeHeight(height float64) []byte {
	return binary.LittleEndian.AppendUint64(nil, math.Float64bits(height))
}

func (n liftNode) latch(height float64) {
	n.bridge.SetLatched("/lift", encodeHeight(height))
	n.bridge.Publish("/lift", encodeHeight(height))
}

// playLift runs a robot that drives while its lift is known to be low. The lift has reported twice.
func playLift(t *testing.T, top topology, settings string, play func(*world, liftNode)) {
	text := stopRule("raised", `topic("lift").height > 1`) + settings
	s := setup{isROS: true, publishes: &publication{recipeText: text}}.alone("", cruise)
	rig.Simulate(t, func(t *testing.T) {
		w := &world{Rig: rig.Of(t), situation: s}
		w.TB = inMemory{t}
		r := newRobot(w, "r0", s.routes[0])
		w.robots = []*robot{r}
		node := serveLift(r)
		w.deploy(top)
		w.awaitRobots()
		w.began.Store(new(time.Now()))
		for range 2 {
			sleep(1)
			node.latch(0)
		}
		w.expectSpeed(2, 0, cruise)
		play(w, node)
	})
}

func serveLift(r *robot) liftNode {
	n := &rosNodes{robot: r}
	n.watchdog = time.AfterFunc(rosWatchdog, func() { r.setSpeed(0) })
	host := struct {
		testing.TB
		*rig.Host
	}{r.world.TB, r.world.NewHost()}
	n.bridge = roslivetest.New(host, roslivetest.Config{Published: n.obey})
	r.cable = host.Cable
	r.address = n.bridge.URL
	n.advertise("/odom", "nav_msgs/Odometry")
	n.advertise("/cmd_vel", "geometry_msgs/Twist")
	n.advertise("/lift", "plant_msgs/Lift", "float64 height")
	n.bridge.SetNodes("/cmd_vel_safe", nil, []string{"/base"})
	r.world.repeat(0.013, period, n.report)
	return liftNode{n.bridge}
}

// resubscriptions make a bridge send its latched messages again.
var resubscriptions = map[string]func(*world, liftNode){
	"reconnect": func(_ *world, n liftNode) { n.bridge.Disconnect() },
	"restart":   func(w *world, _ liftNode) { w.restart(w.owner(), (*rig.Broker).Stop) },
	"crash":     func(w *world, _ liftNode) { w.restart(w.owner(), (*rig.Broker).Kill) },
	"new-rule":  func(w *world, _ liftNode) { addRule(w) },
	"reload":    func(w *world, _ liftNode) { w.reload("max_speed = 1.0", "max_speed = 0.9") },
	"overflow": func(_ *world, n liftNode) {
		const textFrame = 1
		n.bridge.Send(textFrame, []byte(`{"op":"status","level":1,"message":"Send buffer limit reached"}`))
	},
}

func TestLatchedMessageStaysTimedOut(t *testing.T) {
	for kind, settings := range map[string]string{
		"undeclared": liftTimeout,
		"events":     liftTimeout + liftEvents,
		"period":     liftPeriod,
	} {
		for name, resubscribe := range resubscriptions {
			t.Run(kind+"/"+name, func(t *testing.T) {
				playLift(t, one, settings, func(w *world, node liftNode) {
					w.expectSpeed(untilLiftExpiry, 0, stands)
					resubscribe(w, node)
					w.expectStandstill(4)
					resubscriptions["overflow"](w, node)
					w.expectStandstill(4)
					node.latch(0)
					w.expectSpeed(1, 0, cruise)
				})
			})
		}
	}
}

func TestLatchedMessageKeepsItsAge(t *testing.T) {
	for name, resubscribe := range resubscriptions {
		t.Run(name, func(t *testing.T) {
			playLift(t, one, liftTimeout+liftEvents, func(w *world, node liftNode) {
				end := w.now() + 19
				sleep(3)
				resubscribe(w, node)
				w.expectSpeed(6, 0, cruise)
				w.expectSpeed(end-w.now(), 0, stands)
			})
		})
	}
}

func TestLatchedMessageWithoutATimeoutStaysCurrent(t *testing.T) {
	for name, resubscribe := range resubscriptions {
		t.Run(name, func(t *testing.T) {
			playLift(t, one, liftEvents, func(w *world, node liftNode) {
				sleep(untilLiftExpiry)
				resubscribe(w, node)
				w.expectSpeed(6, 0, cruise)
			})
		})
	}
}

func TestLatchedMessageStaysTimedOutAtANewStandby(t *testing.T) {
	playLift(t, pair, liftTimeout+liftEvents, func(w *world, node liftNode) {
		w.expectSpeed(untilLiftExpiry, 0, stands)
		before := w.robots[0].truth().travel
		takeOverByNewStandby(w)
		sleep(5)
		if travel := w.robots[0].truth().travel - before; travel != 0 {
			w.Fatalf("the robot has moved %.3f m", travel)
		}
		node.latch(0)
		w.expectSpeed(1, 0, cruise)
	})
}

func TestLatchedHistoryStaysTimedOut(t *testing.T) {
	playLift(t, one, liftTimeout+liftEvents, func(w *world, node liftNode) {
		for _, height := range []float64{0.5, 0} {
			node.bridge.Latch("/lift", encodeHeight(height))
		}
		w.expectSpeed(untilLiftExpiry, 0, stands)
		node.bridge.Disconnect()
		w.expectStandstill(8)
	})
}

func TestNewMessageAfterAReconnectCounts(t *testing.T) {
	for name, reconnect := range map[string]func(liftNode){
		"latched meanwhile": func(n liftNode) {
			n.bridge.Disconnect()
			n.latch(0.5)
		},
		"equal but not latched": func(n liftNode) {
			n.bridge.SetLatched("/lift", nil)
			n.bridge.Disconnect()
			sleep(15)
			n.bridge.Publish("/lift", encodeHeight(0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			playLift(t, one, liftTimeout+liftEvents, func(w *world, node liftNode) {
				w.expectSpeed(untilLiftExpiry, 0, stands)
				reconnect(node)
				w.expectSpeed(6, 0, cruise)
			})
		})
	}
}

func TestEqualMessageOfANewPublisherCounts(t *testing.T) {
	playLift(t, one, liftTimeout+liftEvents, func(w *world, node liftNode) {
		w.expectSpeed(untilLiftExpiry, 0, stands)
		node.bridge.SetLatched("/lift", nil)
		node.bridge.SetNodes("/lift", nil, []string{"/foxglove_bridge"})
		sleep(3)
		node.bridge.SetNodes("/lift", []string{"/lift_node"}, nil)
		node.latch(0)
		w.expectSpeed(3, 0, cruise)
	})
}

func TestForgetAcceptsAnEqualMessageAfterABoot(t *testing.T) {
	for _, name := range []string{"reconnect", "restart"} {
		t.Run(name, func(t *testing.T) {
			playLift(t, one, liftTimeout+liftEvents, func(w *world, node liftNode) {
				w.expectSpeed(untilLiftExpiry, 0, stands)
				if w.applyRemedy(w.robots[0]) {
					w.Fatal("why names a command for a message that has only timed out")
				}
				resubscriptions[name](w, node)
				w.expectStandstill(4)
				if !w.applyRemedy(w.robots[0]) {
					w.Errorf("why names no command: %+v", w.why(w.robots[0]))
					w.send(w.robots[0], "forget")
				}
				w.expectSpeed(2, 0, cruise)
				resubscriptions["crash"](w, node)
				w.expectSpeed(4, 0, cruise)
				w.expectSpeed(untilLiftExpiry, 0, stands)
			})
		})
	}
}
