//go:build unix

package ros

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
)

const (
	stopIsPressed = `topic("stop").data`
	ruleIsActive  = `"state":"active"`
	ruleIsBlind   = `"state":"blind"`
	lossRemedy    = "latch or repeat the topic"
	noPublisher   = "no node publishes it"
)

// losePress presses the button in a backlog that overflows.
func losePress(r *eventRobot) {
	r.Helper()
	r.bridge.setWeakLink(true)
	r.flood(900)
	r.bridge.publishToBeDropped("/stop", cdrBytes(1))
	r.flood(2000)
	r.insistFor(time.Second)
	r.stops(ruleIsBlind)
	r.bridge.setWeakLink(false)
}

func pressOnWeakLink(r *eventRobot, condition string) {
	r.publishLatched("/stop", 0)
	r.driveUnless(condition, "")

	r.bridge.SetLatched("/stop", cdrBytes(1))
	losePress(r)
	r.keepsStanding(ruleIsActive)
	r.publishLatched("/stop", 0)
	r.drives()

	r.bridge.SetLatched("/stop", nil)
	losePress(r)
	r.keepsStanding(lossRemedy)
	r.whySays(lossRemedy)
	r.bridge.Publish("/stop", cdrBytes(0))
	r.drives()
}

func exitAndReturn(r *eventRobot, condition string) {
	r.publishLatched("/stop", 0)
	r.driveUnless(condition, "")
	r.bridge.SetPublisher("/stop", false)
	r.stops(noPublisher)
	r.keepsStanding(noPublisher)
	r.whySays(noPublisher)
	r.bridge.SetPublisher("/stop", true)
	r.drives()

	r.bridge.SetLatched("/stop", nil)
	r.bridge.SetPublisher("/stop", false)
	r.stops(noPublisher)
	r.bridge.SetPublisher("/stop", true)
	r.keepsStanding(lossRemedy)
	r.bridge.Publish("/stop", cdrBytes(0))
	r.drives()
}

func TestROSEventsPressOnWeakLink(t *testing.T) {
	onBothBridges(t, func(r *eventRobot) { pressOnWeakLink(r, stopIsPressed) })
}

func TestROSEventsNodeExits(t *testing.T) {
	onBothBridges(t, func(r *eventRobot) { exitAndReturn(r, stopIsPressed) })
}

func TestROSEventsInFleetFunctions(t *testing.T) {
	for name, condition := range map[string]string{
		"other":       `other("r0", topic("stop").data)`,
		"fleet_count": `fleet_count(topic("stop").data) > 0`,
	} {
		t.Run(name+"/weak link", func(t *testing.T) {
			onMockBridge(t, func(r *eventRobot) { pressOnWeakLink(r, condition) })
		})
		t.Run(name+"/exit", func(t *testing.T) {
			onMockBridge(t, func(r *eventRobot) { exitAndReturn(r, condition) })
		})
	}
}

func TestROSEventsOutlastBacklogWithoutLoss(t *testing.T) {
	onMockBridge(t, func(r *eventRobot) {
		r.publishLatched("/stop", 0)
		r.driveUnless(stopIsPressed, "")
		r.bridge.SetLatched("/stop", nil)
		r.flood(3000) // on a healthy link
		r.insistFor(3 * time.Second)
		r.drives()
		r.bridge.setWeakLink(true)
		r.stops("has a backlog")
		r.keepsStanding("has a backlog")
		r.bridge.setWeakLink(false)
		r.drives()
	})
}

func TestROSEventsLatePressLatches(t *testing.T) {
	for _, condition := range []string{stopIsPressed, `other("r0", topic("stop").data)`} {
		t.Run(condition[:5], func(t *testing.T) {
			onMockBridge(t, func(r *eventRobot) {
				r.publishLatched("/stop", 0)
				r.driveUnless(condition, "latch = true\n")
				r.bridge.setWeakLink(true)
				r.insistFor(time.Second)
				r.stops(ruleIsBlind)
				r.publishLatched("/stop", 1)
				r.insistFor(time.Second)
				r.publishLatched("/stop", 0)
				r.insistFor(time.Second)
				r.bridge.setWeakLink(false)
				r.insistFor(2 * time.Second)
				r.keepsStanding(`"hold":{"rule":"guard"`)
			})
		})
	}
}

func TestROSEventsBeforeTheGraphListsTheirNode(t *testing.T) {
	onMockBridge(t, func(r *eventRobot) {
		r.publishLatched("/stop", 0)
		r.driveUnless(stopIsPressed, "")
		r.bridge.SetLatched("/stop", nil)
		r.bridge.SetPublisher("/stop", false)
		r.stops(noPublisher)
		r.bridge.Publish("/stop", cdrBytes(1))
		r.keepsStanding(ruleIsActive)
		r.bridge.Publish("/stop", cdrBytes(0))
		r.drives()
		r.stops(noPublisher)
		r.bridge.SetPublisher("/stop", true)
		r.drives()
	})
}

// A ROS 1 bridge withdraws the topic, and its graph need not change.
func TestROSEventsTopicIsWithdrawn(t *testing.T) {
	onMockBridge(t, func(r *eventRobot) {
		r.publishLatched("/stop", 0)
		r.driveUnless(stopIsPressed, "")
		r.encoder.Unadvertise("/stop")
		r.stops(noPublisher)
		r.encoder.Advertise("/stop", "std_msgs/Bool")
		r.keepsStanding(lossRemedy)
		r.publishLatched("/stop", 0)
		r.drives()
	})
}

func TestROSEventsDroppedByOldBridge(t *testing.T) {
	onMockBridge(t, func(r *eventRobot) {
		const textFrame = 1
		r.publishLatched("/stop", 0)
		r.driveUnless(stopIsPressed, "")
		r.bridge.SetLatched("/stop", cdrBytes(1))
		r.encoder.Send(textFrame, []byte(`{"op":"status","level":1,"message":"Send buffer limit reached"}`))
		r.stops(ruleIsActive)
	})
}

func TestROSEventsInClip(t *testing.T) {
	for cause, fault := range map[string]func(*eventRobot){
		noPublisher: func(r *eventRobot) { r.bridge.SetPublisher("/stop", false) },
		lossRemedy:  losePress,
	} {
		t.Run(cause, func(t *testing.T) {
			onMockBridge(t, func(r *eventRobot) {
				r.publishLatched("/stop", 0)
				r.driveUnless(stopIsPressed, "record = { before = 1, after = 8 }\n")
				r.publishLatched("/stop", 1)
				r.stops(ruleIsActive)
				r.publishLatched("/stop", 0)
				r.drives()
				r.bridge.SetLatched("/stop", nil)
				fault(r)
				r.insistFor(12 * time.Second)
				name := regexp.MustCompile(`"name":"([^"]+)"`).FindStringSubmatch(r.Get("/api/clips"))
				if name == nil {
					r.Fatal("no clip is listed")
				}
				_, clip, _ := strings.Cut(r.Get("/api/clips/"+name[1]), "\n")
				r.WriteFile("clip.mcap", clip)
				if output := r.Finish("query", "--never", stopIsPressed, "--for", "5", "clip.mcap"); !strings.Contains(string(output), cause) {
					r.Errorf("the query does not say %q:\n%s", cause, output)
				}
			})
		})
	}
}

func TestROSEventsLocalizerEnds(t *testing.T) {
	onBothBridges(t, func(r *eventRobot) {
		transform := func(parent, child string) func(int64) {
			return func(stamp int64) {
				r.bridge.Publish("/tf", r.encoder.Transform(stamp, parent, child, roslivetest.Pose{}))
			}
		}
		r.repeat(transform("odom", "base_link"))
		isDead := r.repeat(transform("map", "odom"))
		r.driveUnless("pose.x > 100", "[robot.r0]\npose_source = 'localize'\n")
		isDead.Store(true)
		r.stops("pose is not known")
		r.keepsStanding("pose is not known")
		isDead.Store(false)
		r.drives()
	})
}

func TestROSEventsUnevenStreamDies(t *testing.T) {
	onBothBridges(t, func(r *eventRobot) {
		step := 0
		isDead := r.repeat(func(int64) {
			step++
			if step%4 < 2 { // gaps of 50 and 150 ms
				r.bridge.Publish("/stop", cdrBytes(0))
			}
		})
		r.driveUnless(stopIsPressed, "")
		r.insistFor(6 * time.Second)
		isDead.Store(true)
		r.stops("is silent")
		r.keepsStanding("is silent")
	})
}

func TestROSEventsLiftHasMoved(t *testing.T) {
	onBothBridges(t, func(r *eventRobot) {
		var height byte
		r.publishLatched("/lift", height)
		r.driveUnless(`topic("lift").data > 200`, "[robot.r0]\ntopic.lift.events = true\n")
		hasArrived := r.repeat(func(int64) {
			height = min(height+1, 200)
			r.publishLatched("/lift", height)
		})
		r.insistFor(2 * time.Second)
		hasArrived.Store(true)
		r.insistFor(2 * time.Second)
		r.drives()
	})
}
