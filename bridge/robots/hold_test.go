package robots_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

var (
	holdSlow  = robots.Hold{Rule: "slow", Limit: config.Limit{Speed: new(0.5)}}
	holdClear = robots.Hold{Rule: "clear", Limit: config.Limit{Forward: new(0.0)}}
	holdTurn  = robots.Hold{Rule: "turn", Limit: config.Limit{Turn: new(0.25)}}
)

const slowed = "CMD 1 of position2d:0: {0.5 0 0} 1"

func baseWith(interfaces ...player.Interface) *base {
	b := &base{has: []server.DeviceInfo{{Interf: wheels.Interf, Driver: "base"}}}
	for _, i := range interfaces {
		b.has = append(b.has, server.DeviceInfo{Interf: i, Driver: "base"})
	}
	return b
}

func (d *driven) limited(want []string, args ...any) {
	d.t.Helper()
	result, err := d.Command(context.Background(), protocol.Command{Robot: "r0", Name: "velocity", Args: args})
	if got := protocol.LimitedBy(result); err != nil || !slices.Equal(got, want) {
		d.t.Errorf("velocity %v was limited by %v (%v), expected %v", args, got, err, want)
	}
}

// stream sends a command as a Player program does.
func (d *driven) stream(a player.Addr, subtype uint8, cmd any) {
	d.t.Helper()
	body, err := iface.Append(nil, cmd)
	if err == nil {
		err = d.Forward(tied("a"), "r0", player.Header{Addr: a, Type: player.Command, Subtype: subtype}, body, nil)
	}
	if err != nil {
		d.t.Error(err)
	}
}

func TestLimitKeepsDeadlineAndNeverSpeedsUp(t *testing.T) {
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.goes(5.0)
		d.Restrict("r0", holdSlow)
		d.at(1, goes, slowed)
		if got := d.List()[0].Driver.LimitedBy; got == nil || !slices.Equal(*got, []string{"slow"}) {
			t.Errorf("the driver is limited by %v", got)
		}
		d.Restrict("r0", robots.Hold{Rule: "slow", Limit: config.Limit{Speed: new(0.75)}})
		d.at(2)
		d.Restrict("r0")
		d.at(4.9)
		d.at(5, stops)
		d.forward("a", 1, 0, nil)
		d.at(6, goes)
		d.Restrict("r0", holdSlow)
		d.Restrict("r0") // before the pilot has run
		d.at(7, slowed)
		d.Release(tied("a"), "r0")
		d.at(8, stops)
	})
}

func TestLimitOnLaterCommands(t *testing.T) {
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.Restrict("r0", holdClear, holdSlow)
		d.at(1, stops) // the motion was unknown
		d.limited([]string{"clear", "slow"}, 1.0, 0.0, 1.0)
		d.limited(nil, -0.5, 0.0, 1.0)
		d.send(`rules "clear", "slow" limit the robot`, "goto", 1.0, 2.0, 3.0)
		d.at(2, "CMD 1 of position2d:0: {0 0 0.5} 1", "CMD 1 of position2d:0: {-0.5 0 1} 1")
		d.send("", "stop")
		d.Restrict("r0")
		d.Restrict("r0", holdClear)
		d.at(3, stops)
	})
}

func TestLimitReducesQueuedVelocity(t *testing.T) {
	var release chan struct{}
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.send("", "stop")
		d.forward("a", 1, 0, nil)
		d.at(1, stops)
		d.Restrict("r0", holdSlow)
		release <- struct{}{}
		d.at(1.5, slowed)
		close(release)
	}, func(c *robots.Config) {
		release = make(chan struct{}) // of the bubble
		c.Stops = stopFuncs{isOwed: func() bool { return false }, record: func(bool) { <-release }}
	})
}

// TestReductionBecomesStop: in each case the robot may be slower than the reduced velocity.
func TestReductionBecomesStop(t *testing.T) {
	var doubt atomic.Bool
	fence := func(c *robots.Config) {
		c.Fence = func(context.Context, string) error {
			if doubt.Load() {
				return robots.ErrInDoubt
			}
			return nil
		}
	}
	for name, change := range map[string]func(d *driven){
		"reconnect":  func(d *driven) { _ = (<-d.conns).Close(); d.at(20) },
		"motors off": func(d *driven) { d.send("", "motor_power", "off"); d.at(20, "REQ 2 of position2d:0: 0") },
		"in doubt":   func(d *driven) { doubt.Store(true) },
		"unknown command": func(d *driven) {
			d.stream(wheels, 99, &iface.PlannerCmd{})
			d.at(20)
		},
		"other device": func(d *driven) {
			d.stream(player.Addr{Interf: player.InterfacePosition3D}, iface.CmdPosition3DSetVel, &iface.Position3DCmdVel{})
			d.at(20, "CMD 1 of position3d:0: &{{0 0 0 0 0 0} 0}")
		},
	} {
		t.Run(name, func(t *testing.T) {
			doubt.Store(false)
			inBubbleWith(t, baseWith(player.InterfacePosition3D), func(d *driven) {
				d.send("", "stop")
				d.goes()
				d.at(1, stops, "CMD 1 of position3d:0: &{{0 0 0 0 0 0} 1}", goes)
				change(d)
				d.Restrict("r0", holdSlow)
				if name == "reconnect" {
					d.at(30, stops, "CMD 1 of position3d:0: &{{0 0 0 0 0 0} 1}")
				} else {
					d.at(30, stops)
				}
			}, fence)
		})
	}
}

func TestLimitOnPlayerMessages(t *testing.T) {
	body3d, joint := player.Addr{Interf: player.InterfacePosition3D}, player.Addr{Interf: player.InterfacePosition1D}
	for _, tt := range []struct {
		name    string
		hold    robots.Hold
		device  player.Addr
		subtype uint8
		cmd     any
		want    string // stops: it is refused
	}{
		{"car", holdSlow, wheels, iface.CmdPosition2DCar, &iface.Position2DCmdCar{Velocity: 2, Angle: 1}, "CMD 3 of position2d:0: &{0.5 0.25}"},
		{"car straight", holdTurn, wheels, iface.CmdPosition2DCar, &iface.Position2DCmdCar{Velocity: 2}, "CMD 3 of position2d:0: &{2 0}"},
		{"car steers", holdTurn, wheels, iface.CmdPosition2DCar, &iface.Position2DCmdCar{Velocity: 2, Angle: 0.1}, stops},
		{"heading", holdClear, wheels, iface.CmdPosition2DVelHead, &iface.Position2DCmdVelHead{Velocity: 2, Angle: 1}, "CMD 4 of position2d:0: &{0 1}"},
		{"heading turns", holdTurn, wheels, iface.CmdPosition2DVelHead, &iface.Position2DCmdVelHead{Angle: 1}, stops},
		{"goto", holdSlow, wheels, iface.CmdPosition2DPos, &iface.Position2DCmdPos{}, stops},
		{"unknown", holdSlow, wheels, 99, &iface.PlannerCmd{}, stops},
		{"3d", holdSlow, body3d, iface.CmdPosition3DSetVel, &iface.Position3DCmdVel{Vel: iface.Pose3D{Pz: 2, Proll: 1}}, "CMD 1 of position3d:0: &{{0 0 0.5 0.25 0 0} 0}"},
		{"3d goal", holdSlow, body3d, iface.CmdPosition3DSetPos, &iface.Position3DCmdPos{}, stops},
		{"joint", holdSlow, joint, iface.CmdPosition1DVel, &iface.Position1DCmdVel{Vel: 9}, "CMD 1 of position1d:0: &{9 0}"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			inBubbleWith(t, baseWith(body3d.Interf, joint.Interf), func(d *driven) {
				d.Restrict("r0", tt.hold)
				d.at(1, stops, "CMD 1 of position3d:0: &{{0 0 0 0 0 0} 1}")
				d.forward("a", -0.5, 0, nil)
				d.at(2, "CMD 1 of position2d:0: {-0.5 0 0} 1")
				d.stream(tt.device, tt.subtype, tt.cmd)
				d.at(3, tt.want)
			})
		})
	}
}

func TestUndecodableMotionStops(t *testing.T) {
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.forward("a", 1, 0, nil)
		d.at(1, goes)
		h := player.Header{Addr: wheels, Type: player.Command, Subtype: iface.CmdPosition2DVel}
		if err := d.Forward(tied("a"), "r0", h, []byte{1}, nil); err == nil {
			t.Error("a velocity of one byte was accepted")
		}
		d.at(2, stops)
	})
}

func TestLimitEndsGoals(t *testing.T) {
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.send("", "goto", 1.0, 2.0, 3.0)
		d.Restrict("r0", holdTurn)
		d.at(1, stops, "CMD 2 of position2d:0: {1 2 3} 1", stops)
	})
	const disable = "REQ 2 of planner:0: 0"
	inBubbleWith(t, baseWith(player.InterfacePlanner), func(d *driven) {
		d.send("", "goal", 1.0, 2.0, 3.0)
		d.at(5, stops, "CMD 1 of planner:0: {1 2 3}", "REQ 2 of planner:0: 1")
		d.Restrict("r0", robots.Hold{Rule: "slow", Limit: holdSlow.Limit, Blind: "no laser"})
		d.at(6, stops, disable, stops, disable, stops)
		d.send(`rule "slow" (blind: no laser) limits the robot`, "goal", 1.0, 2.0, 3.0)
		d.Restrict("r0")
		d.at(60)
	})
}

// logLines counts the lines that contain each text.
type logLines map[string]*atomic.Int32

func (l logLines) Write(line []byte) (int, error) {
	for text, n := range l {
		n.Add(int32(strings.Count(string(line), text)))
	}
	return len(line), nil
}

func TestHeldProgramIsLoggedAsHeld(t *testing.T) {
	var hints, reduced, warned atomic.Int32
	log := logLines{"does not move": &hints, `of a Player program" rule=clear`: &reduced, `WARN msg="a rule reduced`: &warned}
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.forward("a", 1, 0, nil)
		d.at(0, goes)
		d.Restrict("r0", holdClear)
		d.at(0, stops)
		for i := 1.0; i < 150; i++ {
			d.base.pub.Publish(wheels, iface.DataPosition2DState, i/10, &iface.Position2DData{})
			d.stream(wheels, iface.CmdPosition2DCar, &iface.Position2DCmdCar{Velocity: 1, Angle: 1})
			d.at(i/10, "CMD 3 of position2d:0: &{0 1}")
		}
		if hints.Load() != 0 || reduced.Load() != 2 {
			t.Errorf("in 15 s, %d hints and %d reductions were logged, expected 0 and 2", hints.Load(), reduced.Load())
		}
		if warned.Load() != 1 {
			t.Errorf("%d reductions were warnings, expected only the first", warned.Load())
		}
	}, func(c *robots.Config) {
		c.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
}

func TestLocalLimits(t *testing.T) {
	var l robots.Local
	var told []string
	refuse := 0
	l.Add("r0", config.Robot{}, []*player.Device{{Addr: wheels}}, func(_ player.Header, body any) (any, bool) {
		if refuse--; refuse >= 0 {
			return nil, false
		}
		told = append(told, fmt.Sprint(body.(*iface.Position2DCmdVel).Vel.Px))
		return nil, true
	})
	command := func(name string, args ...any) string {
		return fmt.Sprint(l.Command("c", protocol.Command{Robot: "r0", Name: name, Args: args}))
	}
	expect := func(want ...string) {
		t.Helper()
		if !slices.Equal(told, want) {
			t.Errorf("the robot was told %v, expected %v", told, want)
		}
		told = nil
	}
	l.Restrict("r0", []robots.Hold{holdSlow})
	expect() // it is known to rest
	if got := command("velocity", 1.0, 0.0, 0.0, 2.0); got != "{[slow] []} <nil>" {
		t.Errorf("velocity returned %s", got)
	}
	if got := command("goto", 1.0, 0.0, 0.0); !strings.Contains(got, `rule "slow"`) {
		t.Errorf("goto returned %s", got)
	}
	l.Restrict("r0", nil)
	l.Advance(2 * time.Second)
	expect("0.5", "0")
	command("velocity", 1.0)
	l.Restrict("r0", []robots.Hold{holdSlow})
	expect("1", "0.5")
	refuse = 2 // the reduction and the first stop
	l.Restrict("r0", []robots.Hold{{Rule: "slower", Limit: config.Limit{Speed: new(0.25)}}})
	l.Restrict("r0", nil)
	expect()
	l.Advance(3 * time.Second)
	expect("0")
}

// BenchmarkUnlimited is the cost of a velocity in the motion owner of a robot without limits.
func BenchmarkUnlimited(b *testing.B) {
	var l robots.Local
	l.Add("r0", config.Robot{}, []*player.Device{{Addr: wheels}}, func(player.Header, any) (any, bool) { return nil, true })
	c := protocol.Command{Robot: "r0", Name: "velocity", Args: []any{1.0, 0.0, 0.5, 1.0}}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := l.Command("c", c); err != nil {
			b.Fatal(err)
		}
	}
}

// A watchdog has stopped the robot, so sending the reduced velocity would start it again.
func TestLimitDoesNotRestartRobot(t *testing.T) {
	b := baseWith()
	inBubbleWith(t, b, func(d *driven) {
		d.goes(5.0)
		d.at(0.1, goes)
		for _, speed := range []float64{1, 0} {
			b.pub.Publish(wheels, iface.DataPosition2DState, 1-speed, &iface.Position2DData{Vel: iface.Pose2D{Px: speed}})
		}
		d.at(0.2)
		d.Restrict("r0", holdSlow)
		d.at(0.3, stops)
	})
}
