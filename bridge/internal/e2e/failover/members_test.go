package failover

import (
	"errors"
	"strings"
	"testing"
	"time"

	"callboard/bridge"
	"callboard/bridge/config"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

const keepApart = "nearest.distance < 1"

// loseNeighbour stops the broker of r1, which is 0.5 m from r0.
func loseNeighbour(t *testing.T) (survivor, lost *site, r0 *rover) {
	r0 = newRover(t, "r0", 0)
	survivor = newSite(t, "a", r0, keepApart)
	lost = newSite(t, "b", newRover(t, "r1", 0.5), "")
	startRow(survivor, lost)
	survivor.awaitStopped(r0, "active")
	lost.stop()
	survivor.awaitStopped(r0, "blind: r1 cannot be placed")
	return survivor, lost, r0
}

func TestMembersOfRemovedNeighbour(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, _, r0 := loseNeighbour(t)
		a.config.Neighbours = nil
		a.reload()
		a.awaitDriving(r0)
	})
}

func TestMembersOfNeighbourRemovedBeforeRestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, _, r0 := loseNeighbour(t)
		a.config.Neighbours = nil
		a.restart()
		a.awaitDriving(r0)
	})
}

func TestMembersAfterRestart(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, _, r0 := loseNeighbour(t)
		a.restart()
		a.neverDrives(r0, "blind: r1 cannot be placed", "send r1 forget")
		brokertest.Subscribe(t, a.client, protocol.Subscription{ID: "near", Condition: keepApart, Robots: []string{"r0"}})
		brokertest.AwaitBlind(t, a.client, "near", "[r0] r1 cannot be placed (if it is gone for good, use `send r1 forget`)")
		a.wantForgotten("r1", `{"forgotten":[{"broker":"a","robot":true}],"unreachable":["b"]}`)
		a.awaitDriving(r0)
		a.wantNothingToForget("r1")
		a.restart()
		a.awaitDriving(r0)
	})
}

func TestMembersReturn(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b, r0 := loseNeighbour(t)
		a.restart()
		a.neverDrives(r0, "blind: r1 cannot be placed")
		b.start()
		a.neverDrives(r0, "active")
		a.wantNothingToForget("r1")
		a.neverDrives(r0, "active")
	})
}

func TestMembersOfAnotherWorldAtNeighbour(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b, r0 := loseNeighbour(t)
		b.config.Players = []config.Player{newRover(t, "s1", 9).player()}
		b.start()
		a.awaitDriving(r0)
	})
}

func TestMembersWithoutPoseInAnotherWorld(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, b, r0 := loseNeighbour(t)
		a.stop()
		b.config.Players[0].Devices = []string{"laser:0"}
		b.start()
		a.start()
		a.awaitDriving(r0)
	})
}

func TestMembersOfAnotherWorldHere(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		a, _, r0 := loseNeighbour(t)
		a.config.Players[0].World = "yard"
		a.restart()
		a.awaitDriving(r0)
	})
}

func TestMembersBeyondNeighbour(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		a := newSite(t, "a", r0, keepApart)
		b := newSite(t, "b", newRover(t, "r1", 9), "")
		c := newSite(t, "c", newRover(t, "r2", 0.5), "")
		startRow(a, b, c)
		a.awaitStopped(r0, "active")
		c.stop()
		a.restart()
		a.neverDrives(r0, "blind: r2 cannot be placed")
		b.config.Neighbours = b.config.Neighbours[:1]
		b.reload()
		a.awaitDriving(r0)
	})
}

func TestMembersForgetConfiguredRobot(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		r1 := newRover(t, "r1", 0.5)
		a := newSite(t, "a", r0, keepApart)
		b := newSite(t, "b", r1, keepApart)
		startRow(a, b)
		a.awaitStopped(r0, "active")
		if _, err := a.client.Command(t.Context(), callboard.Command{Robot: "r1", Name: "hold"}); err != nil {
			t.Fatal(err)
		}
		r1.Stop()
		a.awaitStopped(r0, "send r1 forget")
		b.await("r1 is forgotten", func() bool { return a.forget("r1") != string(protocol.NotFound) })
		a.awaitDriving(r0)
		b.restart()
		a.restart()
		a.awaitDriving(r0)
		r1.Start()
		a.awaitStopped(r0, "active")
		if _, err := b.client.Command(t.Context(), callboard.Command{Robot: "r1", Name: "velocity", Args: []any{0.5}}); err == nil {
			t.Error("forget has ended the hold")
		}
		r1.Stop()
		a.awaitStopped(r0, "send r1 forget")
	})
}

// The rule has the robot's name in a comparison, which does not need the robot.
func TestMembersForgottenRobotGetsNewAddress(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		r1 := newRover(t, "r1", 0.5)
		a := newSite(t, "a", r0, keepApart+` && robot != "r1"`)
		a.config.Players = append(a.config.Players, r1.player())
		startRow(a)
		a.awaitStopped(r0, "active")
		r1.Stop()
		a.awaitStopped(r0, "blind", "r1")
		a.awaitStopped(r0, "send r1 forget")
		a.await("r1 is forgotten", func() bool { return a.forget("r1") != string(protocol.NotFound) })
		a.awaitDriving(r0)
		r1.Address = rig.Of(t).FreeAddress()
		a.config.Players = []config.Player{r0.player(), r1.player()}
		a.reload()
		a.awaitStopped(r0, "blind", "r1")
	})
}

func TestMembersForgetThermometer(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		a := newSite(t, "a", r0, "fleet_count(position.stall) > 0")
		startRow(a)
		a.awaitDriving(r0)
		publish := func() *callboard.Client {
			c, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{a.WebSocketURL()}, Client: "sensor"})
			if err == nil {
				t.Cleanup(c.Close)
				err = c.Publish(t.Context(), callboard.Reading{Robot: "thermo", Fields: map[string]any{"heat": 20}})
			}
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		publisher := publish()
		a.awaitStopped(r0, "thermo: no position", "pattern", "`send thermo forget` once it has disconnected")
		a.wantNothingToForget("thermo")
		publisher.Close()
		a.awaitStopped(r0, "thermo: the robot is away", "pattern", "send thermo forget")
		a.await("the thermometer is forgotten", func() bool { return a.forget("thermo") == `{"forgotten":[{"broker":"a","robot":true}]}` })
		a.awaitDriving(r0)
		a.restart()
		a.awaitDriving(r0)
		publish()
		a.awaitStopped(r0, "thermo: no position")
	})
}

// loseLaser restarts a broker whose robot has returned without its second laser.
func loseLaser(t *testing.T) (*site, *rover) {
	r0 := newRover(t, "r0", 0)
	a := newSite(t, "a", r0, "laser.min < 0.5")
	startRow(a)
	a.awaitDriving(r0)
	r0.restartWith(1)
	a.awaitStopped(r0, "no laser:1")
	a.restart()
	a.neverDrives(r0, "no laser:1", "forget")
	return a, r0
}

func TestMembersMissingSensor(t *testing.T) {
	for name, remedy := range map[string]func(*site, *rover){
		"it returns": func(_ *site, r0 *rover) { r0.restartWith(2) },
		"forget": func(a *site, r0 *rover) {
			a.wantForgotten("r0", `{"forgotten":[{"broker":"a","devices":["laser:1"]}]}`)
			a.awaitDriving(r0)
			a.wantNothingToForget("r0")
			a.restart()
		},
		"its server is removed": func(a *site, r0 *rover) {
			a.config.Players = nil
			a.restart()
			a.config.Players = []config.Player{r0.player()}
			a.restart()
		},
		"a simulator takes its address": func(_ *site, r0 *rover) {
			r0.Stop()
			r0.Driver = "stage"
			r0.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				a, r0 := loseLaser(t)
				remedy(a, r0)
				a.awaitDriving(r0)
			})
		})
	}
}

func TestMembersSensorLostWhileBrokerIsDown(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		a := newSite(t, "a", r0, "laser.min < 0.5")
		startRow(a)
		a.awaitDriving(r0)
		a.stop()
		r0.Stop()
		a.start()
		a.restart()
		r0.restartWith(1)
		a.neverDrives(r0, "no laser:1", "forget")
	})
}

const acceptedDelay = `,"warnings":["rules now ignore the fault of laser:1: a delay counts as a clock difference, an old error as ended, and a resent message as new"]`

func TestMembersForgetLateSensor(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		r0 := newRover(t, "r0", 0)
		r0.relayStamps()
		a := newSite(t, "a", r0, "laser.min < 0.5")
		startRow(a)
		a.awaitDriving(r0)
		r0.DelayLastLaser(2 * time.Second)
		a.awaitStopped(r0, "laser:1 is stale")
		r0.restartWith(2)
		a.awaitStopped(r0, "laser:1 is stale", "forget")
		a.wantForgotten("r0", `{"forgotten":[{"broker":"a","devices":["laser:1"]`+acceptedDelay+`}]}`)
		a.awaitDriving(r0)
	})
}

func TestMembersForgetIsChecked(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := brokertest.PatientConfig(t, "a")
		c.Tokens = []config.Token{
			{Name: "some", SecretFile: "some", Secret: strings.Repeat("s", 32), Robots: []string{"r1"}},
			{Name: "all", SecretFile: "all", Secret: strings.Repeat("a", 32)},
		}
		b := brokertest.StartAs(t, bridge.Config{Config: c})
		for _, tt := range []struct {
			token   int
			command callboard.Command
			want    protocol.Code
		}{
			{0, callboard.Command{Robot: "r1"}, protocol.Forbidden},
			{1, callboard.Command{Robot: "r1"}, protocol.NotFound},
			{1, callboard.Command{Robot: "r*"}, protocol.BadMessage},
			{1, callboard.Command{Robot: "r1", Args: []any{"laser:1"}}, protocol.BadMessage},
		} {
			client, err := rig.Of(t).Connect(t.Context(), callboard.Config{Brokers: []string{b.WebSocketURL()}, Token: c.Tokens[tt.token].Secret})
			if err != nil {
				t.Fatal(err)
			}
			tt.command.Name = "forget"
			_, err = client.Command(t.Context(), tt.command)
			client.Close()
			if problem := (*callboard.Error)(nil); !errors.As(err, &problem) || problem.Code != tt.want || !strings.Contains(problem.Message, "forget") {
				t.Errorf("%+v: got %v, want %s", tt, err, tt.want)
			}
		}
	})
}

func TestMembersForgetTakesNoKey(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c := brokertest.PlainHello(t, brokertest.StartAs(t, bridge.Config{Config: brokertest.PatientConfig(t, "a")}).WebSocketURL())
		c.Say(`{"op":"command","id":"f","robot":"r1","name":"forget","key":"k"}`)
		c.Expect("reply", "bad_message", "cannot have a key")
	})
}
