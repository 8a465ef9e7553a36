//go:build unix

package rules

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"callboard/bridge/node"
	callboard "callboard/clients/go"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"
)

func buttonLatch(timeout string) string {
	return "[[rule]]\nname = 'stop'\nrobots = ['r*']\nwhen = 'other(\"button\", custom.pressed)'\nlatch = true\ntimeout = " + timeout + "\n"
}

func TestFleetLatchStopsWhenButtonHangs(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newDepot(t, 1, buttonLatch("1"))
		r0 := d.trolleys[0]
		d.setButton(false)
		d.awaitState(r0, "clear")
		beat := time.Tick(40 * time.Millisecond)
		for _, beats := range []int{1, 9, 2, 14, 1, 6} {
			for range beats {
				<-beat
			}
			d.setButton(false)
		}
		d.awaitDriving(r0)
		d.awaitStopped(r0)
		if rule := d.status(r0).Rules[0]; rule.Cause != "button: custom:0 is silent" {
			t.Errorf("the rule is %s: %s", rule.State, rule.Cause)
		}
	})
}

func TestFleetLatchWaitsForItsTimeout(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newDepot(t, 1, buttonLatch("600"))
		r0 := d.trolleys[0]
		beat := time.Tick(50 * time.Millisecond)
		for range 20 {
			<-beat
			d.setButton(false)
		}
		d.awaitDriving(r0)
		brokertest.Subscribe(t, d.client, protocol.Subscription{ID: "s", Robots: []string{"r0"}, Condition: `!other("button", custom.pressed)`, Trigger: protocol.TriggerChange})
		brokertest.AwaitEvent(t, d.client, func(n *callboard.Notification) bool { return !*n.Subscriptions[0].State }) // a subscriber has no timeout
		if rule := d.status(r0).Rules[0]; r0.Speed() == 0 || rule.State != "clear" {
			t.Errorf("the speed is %v, and the rule %s: %s", r0.Speed(), rule.State, rule.Cause)
		}
	})
}

func TestFleetLatchOnShortPress(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newDepot(t, 1, buttonLatch("600"))
		r0 := d.trolleys[0]
		d.setButton(false)
		for range 6 {
			d.awaitDriving(r0)
			d.setButton(true)
			d.setButton(false)
			d.awaitHeld(r0)
			d.awaitStopped(r0)
			d.awaitState(r0, "clear")
			d.release(r0)
		}
	})
}

// The button is up only while its publisher is connected, which is for less than a tick after the press.
func TestFleetLatchOnLastPress(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newDepot(t, 1, buttonLatch("600"))
		r0 := d.trolleys[0]
		operator := rig.Of(t).Client(d.Active)
		for range 6 {
			publisher, err := rig.Of(t).Connect(d.Ctx, callboard.Config{Brokers: []string{d.Active.URL}})
			d.Must(err)
			d.Must(publisher.Publish(d.Ctx, callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": false}}))
			d.awaitDriving(r0)
			d.Must(publisher.Publish(d.Ctx, callboard.Reading{Robot: "button", Fields: map[string]any{"pressed": true}}))
			publisher.Close()
			d.awaitHeld(r0)
			d.Until("the button is forgotten", func() bool {
				_, err := operator.Command(d.Ctx, callboard.Command{Robot: "button", Name: "forget"})
				return err == nil
			})
			d.Until("the button is gone", func() bool { return len(brokertest.APIList[node.Robot](t, d.Active.URL, "robots")) == 1 })
			d.awaitState(r0, "blind")
			d.release(r0)
		}
	})
}

func TestFleetLatchWhileAway(t *testing.T) {
	t.Parallel()
	for trolleys := 1; trolleys <= 2; trolleys++ {
		t.Run(fmt.Sprint(trolleys, " robots"), func(t *testing.T) {
			t.Parallel()
			rig.Simulate(t, func(t *testing.T) {
				d := newDepot(t, trolleys, buttonLatch("600"))
				r0 := d.trolleys[0]
				d.setButton(false)
				d.awaitState(r0, "clear")
				pressWhileAway := func() {
					d.unplug(r0)
					d.setButton(true)
					d.setButton(false)
					d.awaitHeld(r0)
				}
				pressWhileAway()
				r0.player.Cable.Plug()
				d.awaitState(r0, "clear")
				if err := d.push(r0); err == nil || r0.HasMoved() {
					t.Fatalf("a velocity after its return: %v", err)
				}
				d.release(r0)
				pressWhileAway()
				d.release(r0)
				r0.player.Cable.Plug()
				d.awaitDriving(r0)
			})
		})
	}
}

func TestFleetCountLatchesWithOneRobotOff(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newDepot(t, 3, "[[rule]]\nname = 'stall'\nwhen = 'fleet_count(position.stall) > 0'\nlatch = true\nblind = 'ignore'\n")
		d.awaitState(d.trolleys[0], "clear")
		d.unplug(d.trolleys[2])
		d.awaitState(d.trolleys[0], "blind")
		d.awaitDriving(d.trolleys[0])
		d.trolleys[1].ReportStall(true)
		d.awaitStopped(d.trolleys[0])
		for _, c := range d.trolleys {
			d.awaitHeld(c)
		}
	})
}

// laneTables returns the manual's lane rule, and a second rule that shows the lane's owner.
func laneTables(t *testing.T) string {
	manual, err := os.ReadFile("../../../../docs/extensions/rules/fleets.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipe, _ := strings.Cut(string(manual), "[zones]\nlane")
	recipe, _, _ = strings.Cut(recipe, "```")
	return "[zones]\nlane" + recipe + "[[rule]]\nname = 'owns'\nexpect = 'eventually'\nwhen = 'fleet_first(inside(\"lane\"), \"r*\") == robot'\n"
}

// enterLane makes r1 the owner of the lane. r0, which would win a tie, waits.
func (d *depot) enterLane() {
	d.trolleys[1].Place(2)
	d.Until("r1 is in the lane", func() bool { return d.status(d.trolleys[1]).Rules[1].State == "active" })
	d.trolleys[0].Place(2)
	d.awaitState(d.trolleys[0], "active")
}

// wantLaneKept commands both robots until the owner drives.
func (d *depot) wantLaneKept() {
	d.Helper()
	waiter := d.trolleys[0]
	owner := d.trolleys[1]
	before := len(owner.Commands())
	d.Until("a robot drives", func() bool {
		_ = d.push(waiter) // it is refused while a robot is away
		_ = d.push(owner)
		return waiter.HasMoved() || len(owner.Commands()) > before && owner.Speed() > 0
	})
	if waiter.HasMoved() {
		d.Fatal("the waiting robot has driven")
	}
}

func TestFleetLaneAcrossReconnect(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newDepot(t, 2, laneTables(t))
		d.enterLane()
		d.unplug(d.trolleys[1])
		d.awaitState(d.trolleys[0], "blind")
		d.trolleys[1].player.Cable.Plug()
		d.wantLaneKept()
	})
}

// The second takeover is by a standby that started after the robots had entered the lane.
func TestFleetLaneAcrossTakeovers(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newPairedDepot(t, laneTables(t), "")
		d.enterLane()
		for range 2 {
			mend := d.takeOver()
			d.wantLaneKept()
			mend()
		}
	})
}

// r1 has been at 7 m before the takeovers, and is at another place after each. The rules of the
// pair and of its witness have different arguments.
func TestFleetHistoryAcrossTakeovers(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		const rule = "[[rule]]\nname = 'past'\nwhen = 'other(\"r1\", pose.x == 7 || pose.x < 0 && once(pose.x == 7, %d))'\nexpect = 'eventually'\n"
		d := newPairedDepot(t, fmt.Sprintf(rule, 600), fmt.Sprintf(rule, 700))
		await := func(x float64, state string) {
			t.Helper()
			d.trolleys[1].Place(x)
			d.awaitState(d.trolleys[0], state)
			d.awaitState(d.trolleys[2], state)
		}
		await(7, "active")
		for range 2 {
			await(0, "clear")
			mend := d.takeOver()
			await(-1, "active")
			mend()
		}
	})
}

func TestFleetLatchIsNotRepeatedAtTakeover(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		d := newPairedDepot(t, buttonLatch("600"), "")
		r0 := d.trolleys[0]
		d.Twins.AwaitAligned(1 - d.Twins.AwaitSync())
		d.setButton(false)
		d.awaitState(r0, "clear")
		d.setButton(true)
		d.setButton(false)
		d.awaitHeld(r0)
		d.awaitState(r0, "clear")
		d.release(r0)
		d.awaitDriving(r0)
		d.takeOver()
		d.setButton(false)
		d.awaitState(r0, "clear")
		d.awaitDriving(r0)
	})
}
