package rules

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

var limb = player.Addr{Interf: player.InterfaceLimb}

// backlog passes on a driver's readings. After a stall, it drains at twice their rate.
type backlog struct {
	server.Publisher
	isStalled atomic.Bool
	waiting   []func()
}

func (b *backlog) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	b.waiting = append(b.waiting, func() { b.Publisher.Publish(a, subtype, stamp, payload) })
	for sent := 0; sent < 2 && len(b.waiting) > 0 && !b.isStalled.Load(); sent++ {
		b.waiting[0]()
		b.waiting = b.waiting[1:]
	}
}

type distantServo struct {
	servo
	link backlog
}

func (s *distantServo) Attach(p server.Publisher) {
	s.link.Publisher = p
	s.servo.Attach(&s.link)
}

func TestBacklogDoesNotDriveAJointBack(t *testing.T) {
	for name, brakeTime := range map[string]time.Duration{"pioneer": 0, "obedient": 400 * time.Millisecond} {
		simulateStop(t, name, func(t *testing.T) {
			driver := &distantServo{servo: servo{brakeTime: brakeTime}}
			c := startTurning(t, driver, &driver.arm)
			c.Must(c.send("hold"))
			time.Sleep(10 * time.Millisecond)
			driver.link.isStalled.Store(true)
			time.Sleep(3 * time.Second)
			driver.link.isStalled.Store(false)
			var farthest float64
			for range 8 * time.Second / rig.Period {
				position, _ := driver.state()
				farthest = max(farthest, position)
				time.Sleep(rig.Period)
			}
			c.wantTurning(false)
			position, targets := driver.state()
			if farthest-position > 0.2 || brakeTime > 0 && targets != 1 {
				t.Errorf("the joint has driven back by %.2f rad, after %d pins", farthest-position, targets-1)
			}
		})
	}
}

// pioneerArm has six joints. Its limb turns the second one, and its gripper is the last one.
type pioneerArm struct {
	servo
	fingers servo
}

func (p *pioneerArm) Devices() []server.DeviceInfo {
	return append(p.arm.Devices(), server.DeviceInfo{Interf: limb.Interf, Driver: "arm"})
}

func (p *pioneerArm) Handle(c *server.Call) {
	aim := func(s *servo, position float32) {
		s.Handle(&server.Call{Payload: &iface.ActarrayPositionCmd{Joint: 1, Position: position}})
	}
	target, isTarget := c.Payload.(*iface.ActarrayPositionCmd)
	switch {
	case c.Header.Type == player.Request:
		c.Nack(nil)
	case c.Header.Interf == limb.Interf && c.Header.Subtype != iface.CmdLimbStop:
		aim(&p.servo, -distantTarget)
	case c.Header.Interf == gripper.Interf && c.Header.Subtype == iface.CmdGripperClose:
		aim(&p.fingers, distantTarget)
	case c.Header.Interf == gripper.Interf && c.Header.Subtype == iface.CmdGripperOpen:
		aim(&p.fingers, -distantTarget)
	case isTarget && target.Joint == 5:
		aim(&p.fingers, target.Position)
	default:
		p.servo.Handle(c)
	}
}

func (p *pioneerArm) Run(ctx context.Context) error {
	for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
		joints := []iface.ActarrayActuator{1: p.step(), 5: p.fingers.step()}
		p.publisher.Publish(actarray, iface.DataActarrayState, float64(time.Now().UnixMicro())/1e6, &iface.ActarrayData{Actuators: joints})
	}
	return nil
}

func TestPinSparesOtherInterfaces(t *testing.T) {
	actions := map[string]func(*cell){
		"stop":  func(c *cell) { c.Must(c.send("stop")) },
		"hold":  func(c *cell) { c.Must(c.send("hold")) },
		"wait":  func(*cell) { time.Sleep(time.Second) },
		"limb":  func(c *cell) { c.forward(limb, iface.CmdLimbHome, nil) },
		"open":  func(c *cell) { c.forward(gripper, iface.CmdGripperOpen, nil) },
		"close": func(c *cell) { c.forward(gripper, iface.CmdGripperClose, nil) },
	}
	for _, want := range []struct {
		steps       string
		armTurns    bool
		fingersMove bool
	}{
		{steps: "stop limb", armTurns: true},
		{steps: "stop limb hold"},
		{steps: "close wait hold", fingersMove: true},
		{steps: "open wait hold"},
		{steps: "open wait stop close", fingersMove: true},
		{steps: "open wait stop open", fingersMove: true},
	} {
		simulateStop(t, want.steps, func(t *testing.T) {
			driver := new(pioneerArm)
			c := startTurning(t, driver, &driver.arm)
			for step := range strings.FieldsSeq(want.steps) {
				actions[step](c)
			}
			time.Sleep(3 * time.Second)
			c.wantTurning(want.armTurns)
			if got := driver.fingers.turns.Load(); got != want.fingersMove {
				t.Errorf("the fingers move: %t", got)
			}
		})
	}
}
