//go:build unix

package ros

import (
	"fmt"
	"math"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
)

// rosDriver is a broker process that drives a lossyBase named r0, and a client of it.
type rosDriver struct {
	*commandtest.Reloadable
	base           *lossyBase
	listen, tables string
	commander      *commandtest.ReloadClient
	commands       int
}

func driveROS(t *testing.T, base *lossyBase, keys string) *rosDriver {
	rig := commandtest.NewReloadRig(t)
	d := &rosDriver{base: base, listen: rig.Address(), tables: fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n%s", base.URL, keys)}
	d.startBroker(rig)
	return d
}

func driveTwistBase(t *testing.T, keys string) *rosDriver {
	base := newLossyBase(t, roslivetest.Config{}, "Twist", "Twist")
	base.Advertise("/cmd_vel", "geometry_msgs/Twist")
	return driveROS(t, base, keys)
}

func (d *rosDriver) startBroker(rig *commandtest.ReloadRig) {
	d.Reloadable = rig.Serve("a", d.listen, d.tables)
	d.Shows("/api/robots", `"state":"up"`, true)
	d.commander = d.Client("")
}

func (d *rosDriver) killBroker() {
	d.Must(d.Process.Signal(os.Kill))
	_ = d.Process.Wait() // it reports the signal
}

// command sends a command such as "velocity 0.5", and matches its answer with a pattern.
func (d *rosDriver) command(text, want string) {
	d.Helper()
	d.commands++
	words := strings.Fields(text)
	d.commander.Send(`{"op":"command","id":"c%d","robot":"r0","name":%q,"args":[%s]}`, d.commands, words[0], strings.Join(words[1:], ","))
	if got := d.commander.Await(1, fmt.Sprintf(`.*"id":"c%d".*`, d.commands)); !regexp.MustCompile(want).MatchString(got) {
		d.Fatalf("%s: got %s, want %s", text, got, want)
	}
}

func (d *rosDriver) drive(speed float64) {
	d.Helper()
	d.command(fmt.Sprint("velocity ", speed), commandtest.Accepted)
	d.base.awaitSpeed(speed)
}

func (d *rosDriver) stop() {
	d.Helper()
	d.command("stop", commandtest.Accepted)
	d.base.keepsSpeed(0, 1)
}

// warns waits for a warning in the log and in the output of status.
func (d *rosDriver) warns(pattern string) {
	d.Helper()
	d.Await(1, pattern)
	_, status := d.Start("status", "--broker", "ws"+strings.TrimPrefix(d.URL, "http")+"/ws")
	status.Await(1, pattern)
}

func TestROSDrivingTypes(t *testing.T) {
	for _, ros2 := range []bool{false, true} {
		for _, twistType := range []string{"Twist", "TwistStamped"} {
			t.Run(fmt.Sprint(twistType, ros2), func(t *testing.T) {
				t.Parallel()
				rig.Simulate(t, func(t *testing.T) {
					base := newLossyBase(t, roslivetest.Config{ROS2: ros2}, twistType, twistType)
					d := driveROS(t, base, commandtest.WithOutput)
					d.drive(0.25)
					d.command("goto 1 0 0", "conflict.*only velocities")
					d.command("goal 1 0 0", "conflict.*only velocities")
					d.stop()
					behind := time.Duration(time.Now().UnixNano() + baseClock - base.state().stamp)
					if twistType == "TwistStamped" && behind.Abs() > 10*time.Second {
						t.Errorf("the stamp is %v behind the robot's clock", behind)
					}
				})
			})
		}
	}
}

func TestROSDrivingRefusals(t *testing.T) {
	for _, tt := range []struct {
		name         string
		capabilities []string
		listed       []string
		want         string
	}{
		{"unknown", nil, nil, "is unknown.*output_type"},
		{"ambiguous", nil, []string{"Twist", "TwistStamped"}, "is ambiguous.*output_type"},
		{"forbidden", []string{"connectionGraph"}, []string{"Twist"}, "clientPublish"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				base := newLossyBase(t, roslivetest.Config{ROS2: true, Capabilities: tt.capabilities}, "Twist", tt.listed...)
				d := driveROS(t, base, commandtest.WithOutput)
				d.command("velocity 0.5", tt.want)
				d.command("stop", tt.want)
				d.warns("driving is refused.*" + tt.want)
				base.keepsSpeed(0, 10)
			})
		})
	}
}

func TestROSDrivingReadOnly(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, "[[rule]]\nname = \"slow\"\nwhen = \"laser.min > 0\"\nlimit = { speed = 0 }\n")
		for _, command := range []string{"velocity 0.5", "velocity 0", "stop", "hold", "take"} {
			d.command(command, "conflict.*read-only; set output")
		}
		d.base.keepsSpeed(0, 15)
		if d.base.state().greeted {
			t.Error("the broker has published")
		}
	})
}

func TestROSDrivingWrongType(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		base := newLossyBase(t, roslivetest.Config{ROS2: true}, "TwistStamped", "TwistStamped")
		base.change(func(s *baseState) { s.speed = 0.25 })
		d := driveROS(t, base, commandtest.WithOutput+"output_type = \"Twist\"\n")
		d.warns("output_type is Twist, but the bridge lists /cmd_vel_safe as TwistStamped")
		d.command("stop", "not known to be at rest: its odometry shows 0.25 m/s")
	})
}

func TestROSDrivingGraph(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithOutput)
		d.base.SetNodes(baseOutput, []string{"/foxglove_bridge", "/teleop"}, []string{"/foxglove_bridge"})
		d.warns("another node publishes on /cmd_vel_safe and bypasses the rules: /teleop")
		d.warns("no node subscribes to /cmd_vel_safe")

		base := newLossyBase(t, roslivetest.Config{Capabilities: []string{"clientPublish"}}, "Twist", "Twist")
		driveROS(t, base, commandtest.WithOutput).warns("the bridge offers no connection graph")
	})
}

func TestROSDrivingStopNeedsEvidence(t *testing.T) {
	for fault, want := range map[string]string{
		"missing": "no odometry arrives on /odom",
		"frozen":  "the stamp of its odometry does not advance",
		"late":    "its odometry arrives late",
		"noisy":   `its odometry shows 0\.[12]\d m/s`,
	} {
		t.Run(fault, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				d := driveTwistBase(t, commandtest.WithOutput)
				d.drive(0.2)
				d.base.change(func(s *baseState) {
					s.odometry = fault
					s.deaf = true
				})
				d.command("stop", "unavailable.*not known to be at rest: "+want)
				d.base.change(func(s *baseState) { s.deaf = false })
				d.base.awaitSpeed(0) // the broker has kept trying
				d.base.change(func(s *baseState) { s.odometry = "noisy" })
				d.stop()
			})
		})
	}
}

func TestROSDrivingInput(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithInput)
		steer := func(speed float64) { d.base.change(func(s *baseState) { s.input = speed }) }
		steer(0.25)
		d.base.awaitSpeed(0.25)

		d.drive(-0.5)
		d.base.keepsSpeed(-0.5, 10)
		d.command("stop", commandtest.Accepted)
		d.base.awaitSpeed(0.25)

		d.command("hold", commandtest.Accepted)
		d.base.keepsSpeed(0, 10)
		d.command("release", commandtest.Accepted)
		d.base.awaitSpeed(0.25)

		steer(math.NaN())
		d.base.awaitSpeed(0)
		d.Await(1, "refused a velocity of the input topic")
		steer(0.25)
		d.base.awaitSpeed(0.25)
		steer(0)
		d.base.awaitSpeed(0)
		if slices.ContainsFunc(d.base.state().obeyed, math.IsNaN) {
			t.Error("NaN has reached the base")
		}
	})
}

func TestROSDrivingStopsBeforeWall(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithInput+"[[rule]]\nname = \"wall\"\nwhen = \"laser.min < 2.5\"\nlimit = { forward = 0 }\n")
		d.base.change(func(s *baseState) { s.input = 1 })
		commandtest.Until(t, "the base is near the wall", func() bool { return d.base.state().x > 0.5 })
		d.base.awaitSpeed(0)
		d.base.keepsSpeed(0, 15)
		if x := d.base.state().x; x >= baseWall {
			t.Errorf("the base has hit the wall, at %v m", x)
		}
		d.drive(-0.25)
	})
}

func TestROSDrivingStalledLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithInput)
		d.drive(0.25)
		resume := d.base.Stall()
		defer resume()
		commandtest.Until(t, "the broker has ended the velocity", func() bool { return !strings.Contains(d.Get("/api/robots"), `"driver":{`) })
		d.base.Publish("/cmd_vel", d.base.Twist(0.75, 0))
		d.Await(1, "velocities that arrive late are dropped")
		d.command("velocity 0.75", "stalled")
		d.command("stop", "not known to be at rest: the link to its bridge is stalled")
		resume()
		d.base.awaitSpeed(0)
		d.stop()
		d.base.PublishAt("/cmd_vel", time.Now().Add(-3*time.Second).UnixNano(), d.base.Twist(0.75, 0))
		d.base.keepsSpeed(0, 10)
		if slices.Contains(d.base.state().obeyed, 0.75) {
			t.Error("a late velocity has reached the base")
		}
	})
}

func TestROSDrivingReconnect(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithOutput)
		d.drive(0.25)
		d.base.Disconnect()
		d.base.awaitSpeed(0)
		d.base.keepsSpeed(0, 15)
		d.drive(0.5)
	})
}

func TestROSDrivingShutdown(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithOutput)
		d.drive(0.25)
		d.base.change(func(s *baseState) { s.greeted = false }) // it loses one more message
		d.Must(d.Process.Signal(syscall.SIGTERM))
		d.Must(d.Process.Wait())
		d.base.keepsSpeed(0, 1)

		d.base.change(func(s *baseState) { s.speed = 0.125 })
		d.startBroker(d.ReloadRig)
		d.base.keepsSpeed(0.125, 15) // no stop is owed
	})
}

func TestROSDrivingOwedStop(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithOutput)
		d.drive(0.25)
		d.killBroker()
		d.base.keepsSpeed(0.25, 5)

		// A stop that odometry cannot confirm stays owed, even through a clean shutdown.
		d.base.change(func(s *baseState) {
			s.odometry = "frozen"
			s.deaf = true
		})
		d.startBroker(d.ReloadRig)
		d.base.keepsSpeed(0.25, 30)
		d.Must(d.Process.Signal(syscall.SIGTERM))
		d.Must(d.Process.Wait())

		d.base.change(func(s *baseState) {
			s.odometry = "missing"
			s.deaf = false
		})
		d.base.Unadvertise("/odom")
		d.startBroker(d.ReloadRig)
		d.base.awaitSpeed(0)
	})
}

func TestROSDrivingHoldOutlastsCrash(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithInput)
		d.base.change(func(s *baseState) { s.input = 0.25 })
		d.base.awaitSpeed(0.25)
		d.command("hold", commandtest.Accepted)
		d.killBroker()
		d.base.change(func(s *baseState) { s.speed = 0.5 })
		d.startBroker(d.ReloadRig)
		d.base.awaitSpeed(0)
		d.command("velocity 0.5", "conflict.*held")
		d.base.keepsSpeed(0, 15)
		d.command("take", commandtest.Accepted)
		d.drive(-0.25)
		d.base.keepsSpeed(-0.25, 10)
	})
}

func TestROSHoldOutlastsAChangeOfTheRobotKey(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithOutput)
		d.command("hold", commandtest.Accepted)
		d.Reload(strings.Replace(d.tables, "robot = \"r0\"\n", "", 1))
		d.Shows("/api/robots", `"robot":"robot".*"state":"up".*"hold":`, true)
		d.Await(1, "cannot be identified for certain")
		d.commander.Send(`{"op":"command","id":"renamed","robot":"robot","name":"velocity","args":[0.5]}`)
		d.commander.Await(1, `is held by.*"id":"renamed"`)
		d.Reload(d.tables)
		d.Shows("/api/robots", `"robot":"r0".*"state":"up"`, true)
		d.command("velocity 0.5", "conflict.*held")
		d.base.keepsSpeed(0, 5)
		d.command("release", commandtest.Accepted)
		d.drive(0.25)
	})
}

func TestROSDrivingThroughGateway(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		gateway := commandtest.NewReloadRig(t).Address()
		rule := "[[rule]]\nname = \"slow\"\nwhen = \"laser.min > 0\"\nlimit = { speed = 0.25 }\n"
		d := driveTwistBase(t, fmt.Sprintf("%s%s[gateway]\nlisten = %q\n", commandtest.WithOutput, rule, gateway))
		program, err := rig.Of(t).Dial(t.Context(), gateway)
		d.Must(err)
		defer program.Close()
		send := func(subtype uint8, command any) {
			message, err := iface.AppendMessage(nil, player.Header{Addr: player.Addr{Interf: player.InterfacePosition2D}, Type: player.Command, Subtype: subtype}, command)
			d.Must(err)
			_, err = program.Write(message)
			d.Must(err)
		}
		drive := func() {
			commandtest.Until(t, "the base has the reduced speed", func() bool {
				send(iface.CmdPosition2DVel, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: 1}, State: 1})
				return d.base.state().speed == 0.25
			})
			d.base.keepsSpeed(0.25, 10)
		}
		drive()
		send(iface.CmdPosition2DPos, &iface.Position2DCmdPos{State: 1})
		d.Await(1, "only velocities")
		d.base.awaitSpeed(0)
		drive()
		d.Must(program.Close())
		d.base.awaitSpeed(0)
	})
}

func TestROSDrivingSimulatedTime(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		base := newLossyBase(t, roslivetest.Config{ROS2: true}, "TwistStamped")
		d := driveROS(t, base, commandtest.WithOutput+"output_type = \"TwistStamped\"\n")
		base.SetTime(int64(42 * time.Second))
		d.drive(0.25)
		commandtest.Until(t, "the stamp is the simulated time", func() bool { return base.state().stamp == int64(42*time.Second) })
	})
}

func TestROSDrivingReloadStopsOldOutput(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := driveTwistBase(t, commandtest.WithOutput)
		d.drive(0.25)
		d.Reload(strings.Replace(d.tables, "cmd_vel_safe", "other", 1))
		d.base.keepsSpeed(0, 5)
	})
}
