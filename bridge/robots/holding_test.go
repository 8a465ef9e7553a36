package robots_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"callboard/bridge/drive/sender"
	"callboard/bridge/robots"
	"callboard/player"
	"callboard/player/iface"
	"callboard/subscribe/protocol"
)

var operator = sender.Sender{ID: "1", Name: "operator"}

// sendAs is send with a sender.
func (d *driven) sendAs(from sender.Sender, fails, name string, args ...any) {
	d.t.Helper()
	_, err := d.Command(sender.With(context.Background(), from), protocol.Command{Robot: "r0", Name: name, Args: args})
	if (err == nil) != (fails == "") || !strings.Contains(fmt.Sprint(err), fails) {
		d.t.Errorf("%s %v returned %v, expected %q", name, args, err, fails)
	}
}

func TestHoldRefusesEveryMotion(t *testing.T) {
	inBubbleWith(t, baseWith(player.InterfacePosition1D), func(d *driven) {
		d.goes(60.0)
		d.sendAs(operator, "", "hold")
		d.at(0, goes, stops)
		d.send("held by operator", "velocity", 1.0)
		d.send("held by operator", "goto", 1.0, 0.0, 0.0)
		d.send("no velocity", "extend", 1.0)
		d.forward("a", 1, 0, nil)
		d.stream(player.Addr{Interf: player.InterfacePosition1D}, iface.CmdPosition1DVel, &iface.Position1DCmdVel{Vel: 1})
		d.at(1)
		_ = (<-d.conns).Close()
		d.at(20, stops)
		if hold := d.List()[0].Hold; hold == nil || hold.By != "operator" || !hold.Confirmed {
			t.Errorf("the hold is %+v", hold)
		}
		d.send("", "release")
		d.at(30)
		d.goes()
		d.at(31, goes)
	})
}

func TestHoldRefusesArmsAndGrippers(t *testing.T) {
	inBubbleWith(t, baseWith(player.InterfaceActarray, player.InterfaceLimb, player.InterfaceGripper, player.InterfacePTZ), func(d *driven) {
		isRefused := func(interf player.Interface, subtype uint8, command any) bool {
			if command == nil {
				known, _ := iface.Lookup(interf, player.Command, subtype)
				command = known.New()
			}
			body, _ := iface.Append(nil, command)
			var refused atomic.Bool
			answer := func(_ player.Header, _ []byte, err error) {
				refused.Store(strings.Contains(fmt.Sprint(err), "is held by"))
			}
			header := player.Header{Addr: player.Addr{Interf: interf}, Type: player.Command, Subtype: subtype}
			if err := d.Forward(tied("a"), "r0", header, body, answer); err != nil {
				t.Error(err)
			}
			synctest.Wait()
			return refused.Load()
		}
		d.sendAs(operator, "", "hold")
		d.at(0, stops)
		for _, c := range []struct {
			interf  player.Interface
			subtype uint8
			command any
			want    bool
		}{
			{player.InterfaceActarray, iface.CmdActarraySpeed, &iface.ActarraySpeedCmd{Speed: 1}, true},
			{player.InterfaceActarray, iface.CmdActarraySpeed, &iface.ActarraySpeedCmd{Joint: 2}, false},
			{player.InterfaceActarray, iface.CmdActarrayMultiSpeed, &struct{ Speeds []float32 }{[]float32{0, 1}}, true},
			{player.InterfaceActarray, iface.CmdActarrayMultiSpeed, &struct{ Speeds []float32 }{[]float32{0, 0}}, false},
			{player.InterfaceLimb, iface.CmdLimbSetPosition, nil, true},
			{player.InterfaceGripper, iface.CmdGripperOpen, nil, true},
			{player.InterfaceLimb, iface.CmdLimbStop, nil, false},
			{player.InterfaceGripper, iface.CmdGripperStop, nil, false},
			{player.InterfacePTZ, iface.CmdPTZState, nil, false},
		} {
			if got := isRefused(c.interf, c.subtype, c.command); got != c.want {
				t.Errorf("command %d of %s: refused is %t", c.subtype, c.interf, got)
			}
		}
		d.at(1, "CMD 3 of actarray:0: ", "CMD 2 of limb:0: ", "CMD 3 of gripper:0: ", "CMD 1 of ptz:0: ")
		d.send("", "release")
		isRefused(player.InterfaceActarray, iface.CmdActarraySpeed, &iface.ActarraySpeedCmd{Speed: 1})
		d.at(2, "CMD 3 of actarray:0: ")
	})
}

func TestHoldOfAwayRobot(t *testing.T) {
	withGuide(t, "vfh", func(g *guided) {
		g.program() // keeps the base open, and so moving
		g.start()
		g.do("velocity", 0.5)
		g.heads(1)
		g.dead.Store(true)
		g.cut()
		err := g.try(operator, "hold")
		if !strings.Contains(fmt.Sprint(err), "is held, but its stop is not confirmed: it is away") || g.broker.List()[0].Hold.Confirmed {
			t.Errorf("hold returned %v", err)
		}
		g.heads(1)
		g.dead.Store(false)
		g.pass(20)
		g.stands()
	})
}

func TestTakeBecomesHold(t *testing.T) {
	leased := operator
	leased.Lease = 2 * time.Second
	for name, end := range map[string]func(d *driven){
		"disconnect": func(d *driven) { d.sendAs(sender.Sender{ID: operator.ID, Release: true}, "", "stop") },
		"hold":       func(d *driven) { d.send("", "hold") },
		"silence":    func(d *driven) { d.at(2.9) },
	} {
		t.Run(name, func(t *testing.T) {
			inBubbleWith(t, baseWith(), func(d *driven) {
				d.sendAs(leased, "", "take")
				d.Restrict("r0", holdSlow)
				d.sendAs(operator, "", "velocity", 1.0)
				d.forward("controller", 1, 0, nil)
				d.forward("controller", 0, 0, nil)
				d.at(1, stops, slowed)
				d.sendAs(leased, "", sender.Renew)
				end(d)
				d.at(3, stops)
				d.sendAs(leased, "", sender.Renew)
				d.sendAs(operator, "held by", "velocity", 1.0)
				d.at(4)
			})
		})
	}
}

func TestBrokerInDoubtHoldsButDoesNotRelease(t *testing.T) {
	var doubt atomic.Bool
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.goes()
		doubt.Store(true)
		d.send("", "hold")
		d.send("cannot confirm", "release")
		doubt.Store(false)
		d.send("held by", "velocity", 1.0)
		d.at(5, goes, stops)
	}, func(c *robots.Config) {
		c.Fence = func(context.Context, string) error {
			if doubt.Load() {
				return robots.ErrInDoubt
			}
			return nil
		}
	})
}

func TestHoldEndsGoal(t *testing.T) {
	withEachGuide(t, func(g *guided) {
		g.drive(9)
		g.do("hold")
		g.stands()
		problem, _ := errors.AsType[*protocol.Problem](g.try(operator, "goal", 9.0, 0.0, 0.0))
		if problem == nil || problem.Code != protocol.Conflict {
			g.t.Errorf("a goal returned %v", problem)
		}
		g.do("release")
		g.ended()
	})
}

func TestHoldKeepsSimulatedRobotFromWandering(t *testing.T) {
	inBubbleWith(t, baseWith(), func(d *driven) {
		d.send("", "hold")
		d.at(1.2, stops, stops, stops)
		d.send("", "release")
		d.at(20)
	}, func(c *robots.Config) { c.Servers[0].Simulation = &robots.Simulation{Address: c.Servers[0].Address} })
}

func TestHoldStopsArmsButKeepsAGrip(t *testing.T) {
	for gripper, gripperStops := range map[uint8][]string{iface.CmdGripperOpen: {"CMD 3 of gripper:0: "}, iface.CmdGripperClose: nil} {
		inBubbleWith(t, baseWith(player.InterfaceActarray, player.InterfaceLimb, player.InterfaceGripper), func(d *driven) {
			forward := func(interf player.Interface, subtype uint8, command any) string {
				var body []byte
				if command != nil {
					body, _ = iface.Append(nil, command)
				}
				header := player.Header{Addr: player.Addr{Interf: interf}, Type: player.Command, Subtype: subtype}
				if err := d.Forward(tied("a"), "r0", header, body, nil); err != nil {
					t.Error(err)
				}
				return fmt.Sprintf("CMD %d of %s:0: ", subtype, interf)
			}
			d.at(0.1,
				forward(player.InterfaceActarray, iface.CmdActarrayPos, &iface.ActarrayPositionCmd{Joint: 2, Position: 1}),
				forward(player.InterfaceLimb, iface.CmdLimbHome, nil),
				forward(player.InterfaceGripper, gripper, nil))
			d.sendAs(operator, "", "hold")
			d.at(1, append([]string{stops, "CMD 3 of actarray:0: ", "CMD 2 of limb:0: "}, gripperStops...)...)
		})
	}
}
