package robots_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/drive/sender"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/client"
	"callboard/player/iface"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

var wheels = player.Addr{Interf: player.InterfacePosition2D}

func tied(id string) context.Context {
	return sender.With(context.Background(), sender.Sender{ID: id, Name: id, Tied: true})
}

func settings(r config.Robot) func(*robots.Config) {
	return func(c *robots.Config) { c.Servers[0].Settings = map[string]config.Robot{"r0": r} }
}

// send runs a command, which must fail with the given text, or succeed if that is empty.
func (d *driven) send(fails, name string, args ...any) {
	d.t.Helper()
	_, err := d.Command(context.Background(), protocol.Command{Robot: "r0", Name: name, Args: args})
	if (err == nil) != (fails == "") || !strings.Contains(fmt.Sprint(err), fails) {
		d.t.Errorf("%s %v returned %v, expected %q", name, args, err, fails)
	}
}

// forward sends a velocity as a Player program does.
func (d *driven) forward(id string, vx, vyaw float64, want error) {
	d.t.Helper()
	body, _ := iface.Append(nil, &iface.Position2DCmdVel{Vel: iface.Pose2D{Px: vx, Pa: vyaw}, State: 1})
	h := player.Header{Addr: wheels, Type: player.Command, Subtype: iface.CmdPosition2DVel}
	if err := d.Forward(tied(id), "r0", h, body, nil); !errors.Is(err, want) {
		d.t.Errorf("Forward returned %v, expected %v", err, want)
	}
}

func TestReleaseEndsOnlyOwnMotion(t *testing.T) {
	inBubble(t, func(d *driven) {
		d.forward("a", 1, 0, nil)
		d.at(1, goes)
		d.forward("b", 1, 0, nil)
		d.at(2, goes)
		d.Release(tied("a"), "r0")
		d.Release(tied("b"), "r0", player.Addr{Interf: wheels.Interf, Index: 1})
		d.at(3)
		if got := d.List()[0].Driver; got == nil || *got != (robots.Driver{Name: "b", Command: "velocity", Tied: true}) {
			d.t.Errorf("the driver is %+v", got)
		}
		d.Release(tied("b"), "r0")
		d.at(3, stops)
	})
}

func TestLimits(t *testing.T) {
	inBubble(t, func(d *driven) {
		d.send("the speed is 1e+300", "velocity", 1e300)
		d.send("the turn rate", "velocity", 0.0, 0.0, -1e300)
		d.send("a coordinate", "goto", 1e300, 0.0, 0.0)
		d.forward("a", 1, 0, nil)
		d.at(1, goes)
		d.forward("a", math.NaN(), 0, client.ErrForbidden)
		d.at(1, stops)
	})
	inBubbleWith(t, &base{}, func(d *driven) {
		d.send("max_speed", "velocity", 0.8, 0.8)
		d.send("max_turn_rate", "velocity", 0.0, 0.0, -3.0)
		d.forward("a", 4, 2, nil)
		d.at(0.4, "CMD 1 of position2d:0: {1 0 0.5} 1")
		d.at(0.5, stops)
		d.goes(2.0)
		d.at(2.4, goes)
		d.at(2.5, stops)
	}, settings(config.Robot{Driving: config.Driving{MaxSpeed: 1, MaxTurnRate: 2, CommandTimeout: 0.5}}))
}

func TestMotorPowerOfConfiguredBase(t *testing.T) {
	on := true
	inBubbleWith(t, &base{}, func(d *driven) {
		d.at(1, "REQ 2 of position2d:1: 1")
		_ = (<-d.conns).Close()
		d.at(20, "REQ 2 of position2d:1: 1")
		d.send("", "motor_power", "off")
		_ = (<-d.conns).Close()
		d.at(40, "REQ 2 of position2d:1: 0")
	}, settings(config.Robot{Base: "position2d:1", Driving: config.Driving{MotorPower: &on}}))
}

func TestRecordAndFence(t *testing.T) {
	var writes atomic.Int32
	var owed, deposed atomic.Bool
	inBubbleWith(t, &base{}, func(d *driven) {
		d.at(0, stops, "CMD 1 of position2d:1: {0 0 0} 1")
		for i := range 20 {
			d.goes(0.5)
			d.at(float64(i+1), goes, stops)
		}
		if writes.Load() != 1 || !owed.Load() {
			d.t.Errorf("%d writes left the record %v, expected one that sets it", writes.Load(), owed.Load())
		}
		if d.goes(); owed.Load() {
			d.t.Error("an untimed velocity was answered while a stop was owed")
		}
		d.goes(1.0)
		deposed.Store(true)
		d.send("deposed", "stop")
		d.forward("a", 1, 0, nil)
		d.at(30, goes, goes)
		deposed.Store(false)
		d.at(30.1, stops)
	}, func(c *robots.Config) {
		c.Stops = stopFuncs{isOwed: func() bool { return true }, record: func(v bool) { writes.Add(1); owed.Store(v) }}
		c.Fence = func(context.Context, string) error {
			if deposed.Load() {
				return errors.New("deposed")
			}
			return nil
		}
	})
}

func TestStopSurvivesReloadWhileAway(t *testing.T) {
	inBubble(t, func(d *driven) {
		d.goes(600.0)
		_ = (<-d.conns).Close()
		d.at(0, goes)
		if err := d.Replace([]string{"r0"}, []robots.Server{{Address: "base:1", Robot: "r0", Devices: []string{"position2d:0"}, Dial: d.pipe.Dial}}); err != nil {
			d.t.Error(err)
		}
		d.at(5, stops)
	})
}

func TestShutdownWaitsForSlowDriver(t *testing.T) {
	const lag = 300 * time.Millisecond
	inBubble(t, func(d *driven) {
		d.goes(600.0)
		d.base.lag.Store(int64(lag))
		d.stop()
		d.running.Wait()
		if waited := time.Since(d.began); waited < lag {
			d.t.Errorf("disconnected after %v, before the driver had handled its queue", waited)
		}
		d.at(1, goes, stops)
	})
}

func TestTiedPlannerGoal(t *testing.T) {
	const goal = "CMD 1 of planner:0: {1 2 3}"
	b := &base{has: []server.DeviceInfo{{Interf: wheels.Interf, Driver: "base"}, {Interf: player.InterfacePlanner, Driver: "base"}}}
	inBubbleWith(t, b, func(d *driven) {
		d.goes(1.0)
		if _, err := d.Command(tied("a"), protocol.Command{Robot: "r0", Name: "goal", Args: []any{1.0, 2.0, 3.0}}); err != nil {
			d.t.Error(err)
		}
		d.at(5, goes, stops, goal, "REQ 2 of planner:0: 1")
		d.Release(tied("a"), "r0")
		d.at(5, stops, "REQ 2 of planner:0: 0", stops, "REQ 2 of planner:0: 0", stops)
		d.send("", "goal", 1.0, 2.0, 3.0)
		d.at(60, goal, "REQ 2 of planner:0: 1")
	})
}

// warnings counts the log lines about a robot that does not move.
type warnings struct{ atomic.Int32 }

func (w *warnings) Write(line []byte) (int, error) {
	w.Add(int32(strings.Count(string(line), "does not move")))
	return len(line), nil
}

func TestStandstillWarning(t *testing.T) {
	var log warnings
	inBubbleWith(t, &base{}, func(d *driven) {
		now := 0.0
		report := func(speed float64, want int32) {
			for range 30 {
				now += 0.1
				d.base.pub.Publish(wheels, iface.DataPosition2DState, now, &iface.Position2DData{Pos: iface.Pose2D{Px: speed * now}})
				d.at(now)
			}
			if log.Load() != want {
				d.t.Errorf("%d warnings at %.1f s, expected %d", log.Load(), now, want)
			}
		}
		report(0, 0)
		d.goes()
		d.at(now, goes)
		report(1, 0)
		report(0, 1)
	}, func(c *robots.Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
}

func TestStopReachesEveryPositionDevice(t *testing.T) {
	inBubble(t, func(d *driven) {
		d.send("", "stop")
		d.at(0, stops, "CMD 1 of position2d:1: {0 0 0} 1")
	})
	b := &base{has: []server.DeviceInfo{{Interf: player.InterfacePlanner, Driver: "base"}}}
	inBubbleWith(t, b, func(d *driven) {
		d.send("", "stop")
		d.at(0, "REQ 2 of planner:0: 0", "REQ 2 of planner:0: 0")
	})
}

// stopFuncs is a robots.StopStore for the robot r0.
type stopFuncs struct {
	isOwed func() bool
	record func(set bool)
}

func (s stopFuncs) Record(_ context.Context, _ string, _ []robots.OwedStop, set bool) error {
	s.record(set)
	return nil
}

func (s stopFuncs) Owed() []robots.OwedStop {
	if !s.isOwed() {
		return nil
	}
	return []robots.OwedStop{{Robot: "r0"}}
}
