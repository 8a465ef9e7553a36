package rules

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player/iface"
)

const emergency = `[[rule]]
name = "emergency"
when = "custom.pressed"
latch = true
limit = { speed = 0, turn = 0 }
timeout = 1
`

func (c *cell) crash() {
	c.broker.Kill()
	c.broker.Start()
	c.broker.AwaitRobots(1)
}

func (c *cell) startButton(isPressed *atomic.Bool) (stop func()) {
	publisher := c.Client(c.broker)
	defer time.Sleep(time.Second)
	return c.Go(func(ctx context.Context) error {
		for ticks := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-ticks {
			_ = publisher.Publish(ctx, callboard.Reading{Robot: "r0", Fields: map[string]any{"pressed": isPressed.Load()}}) // its broker may be down
		}
		return nil
	})
}

func TestArmStopsAfterInterruptions(t *testing.T) {
	interruptions := map[string]func(*cell){
		"nothing": func(*cell) {},
		"crash":   (*cell).crash,
		"restart": func(c *cell) {
			c.broker.Stop()
			c.broker.Start()
		},
		"reload": func(c *cell) {
			c.Edit(c.broker.File, `robot = "r0"`, "robot = \"r0\"\ndevices = [\"position2d\", \"actarray\", \"gripper\"]")
			c.broker.Reload()
		},
		"reconnect": func(c *cell) {
			c.player.Stop()
			time.Sleep(2 * time.Second)
			c.player.Start()
		},
	}
	for name, interrupt := range interruptions {
		for _, command := range []string{"stop", "hold"} {
			simulateStop(t, command+" after "+name, func(t *testing.T) {
				c := newCell(t, &arm{}, "")
				c.forward(gripper, iface.CmdGripperOpen, nil)
				c.forward(gripper, iface.CmdGripperClose, nil)
				c.turn()
				interrupt(c)
				c.broker.AwaitRobots(1)
				c.wantTurning(true)
				c.Must(c.send(command))
				c.wantTurning(false)
				if !c.arm.grips.Load() {
					t.Error("the gripper has lost its load")
				}
			})
		}
	}
}

func TestArmStopsAfterTakeover(t *testing.T) {
	for _, how := range []string{"killed", "switched"} {
		simulateStop(t, how, func(t *testing.T) {
			c := &cell{Rig: rig.Of(t), arm: &arm{}}
			pair := c.Pair(rig.PairConfig{Text: c.Player(&rig.Robot{}, c.arm).Table("r0")})
			active := pair.AwaitSync()
			pair.Sides[active].AwaitRobots(1)
			c.program = startProgram(c.Rig, pair.Gateways[active])
			c.turn()
			pair.Lose(how, active)
			c.Until("the standby has taken over", func() bool { return pair.Standing(1 - active).Active })
			c.broker = pair.Sides[1-active]
			c.broker.AwaitRobots(1)
			c.wantTurning(true)
			c.Must(c.send("hold"))
			c.wantTurning(false)
		})
	}
}

func TestUndeliveredArmStopOutlastsReleaseAndCrash(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := newCell(t, &arm{}, "")
		c.turn()
		c.player.Stop()
		if c.send("hold") == nil {
			t.Error("the hold of an absent robot was confirmed")
		}
		c.Must(c.send("release"))
		c.broker.Kill()
		c.player.Start()
		c.broker.Start()
		c.Until("the joint stands", func() bool { return !c.arm.turns.Load() })
	})
}

func TestArmThatOnlyReadingsShowMoving(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := newCell(t, &arm{showsMotion: true}, "")
		c.arm.turns.Store(true)
		time.Sleep(time.Second)
		c.wantTurning(true)
		c.Must(c.send("hold"))
		c.wantTurning(false)
		c.broker.Kill()
		c.arm.turns.Store(true)
		c.broker.Start()
		c.Until("the joint stands", func() bool { return !c.arm.turns.Load() })
	})
}

func TestHomingArmStopsOrTheReplySaysSo(t *testing.T) {
	for _, isSilent := range []bool{false, true} {
		for _, command := range []string{"stop", "hold"} {
			simulateStop(t, fmt.Sprint(command, " silent=", isSilent), func(t *testing.T) {
				c := newCell(t, &arm{isSilent: isSilent}, "")
				c.forward(actarray, iface.CmdActarrayHome, &iface.ActarrayHomeCmd{Joint: -1})
				c.wantTurning(true)
				err := c.send(command)
				if strings.Contains(fmt.Sprint(err), "an arm may still move") != isSilent {
					t.Errorf("the reply is %v", err)
				}
				c.wantTurning(isSilent)
			})
		}
	}
}

func TestEmergencyStopsArms(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := newCell(t, &arm{}, emergency)
		wantMoving := func(want bool) {
			t.Helper()
			c.wantTurning(want)
			if got := c.arm.lifts.Load(); got != want {
				t.Fatalf("the lift moves: %t", got)
			}
		}
		move := func() {
			c.turn()
			c.forward(lift, iface.CmdPosition1DVel, &iface.Position1DCmdVel{Vel: 1})
		}
		var isPressed atomic.Bool
		stopButton := c.startButton(&isPressed)
		move()
		wantMoving(true)

		stopButton()
		time.Sleep(1200 * time.Millisecond)
		wantMoving(false)
		move()
		wantMoving(false)

		isPressed.Store(true)
		c.startButton(&isPressed)
		c.Must(c.send("release"))
		move()
		wantMoving(false)

		isPressed.Store(false)
		time.Sleep(time.Second)
		wantMoving(false)
		move()
		wantMoving(true)

		c.broker.Stop() // nothing would obey the button
		wantMoving(false)
	})
}

func TestOnlyALimitWithALatchStopsArms(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := newCell(t, &arm{}, strings.Replace(emergency, "latch = true", "latch = false", 1))
		c.turn()
		c.crash()
		time.Sleep(3 * time.Second)
		c.wantTurning(true)
		c.Edit(c.broker.File, "latch = false", "latch = true")
		c.broker.Reload()
		time.Sleep(100 * time.Millisecond)
		c.wantTurning(false)
	})
}

func TestUnstoppedArmFailsEveryStop(t *testing.T) {
	for _, remedy := range []string{"reading", "forget"} {
		simulateStop(t, remedy, func(t *testing.T) {
			c := newCell(t, &arm{isSilent: true}, "")
			c.forward(actarray, iface.CmdActarrayHome, &iface.ActarrayHomeCmd{Joint: -1})
			for _, command := range []string{"stop", "stop", "hold", "hold"} {
				if err := c.send(command); !strings.Contains(fmt.Sprint(err), "callboard send r0 forget") {
					t.Fatalf("the reply to %s is %v", command, err)
				}
				time.Sleep(time.Second)
			}
			if remedy == "forget" {
				c.Must(c.send("forget"))
			} else {
				c.arm.isAwake.Store(true)
				c.Until("the joint stands", func() bool { return !c.arm.turns.Load() })
			}
			c.Must(c.send("stop"))
			c.Must(c.send("hold"))
		})
	}
}
