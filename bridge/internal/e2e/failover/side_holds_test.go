package failover

import (
	"fmt"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

func (d *drivingPair) order(side *rig.Broker, name, robot string) {
	d.Helper()
	side.AwaitRobots(1)
	_, err := d.Client(side).Command(d.Context(), callboard.Command{Robot: robot, Name: name})
	d.Must(err)
}

// wantHeld tries to drive through the active side, which it returns.
func (d *drivingPair) wantHeld(want bool) *rig.Broker {
	d.Helper()
	side := d.pair.Sides[d.pair.AwaitSync()]
	time.Sleep(time.Second)
	_, err := d.Client(side).Command(d.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.3, 0, 0}})
	time.Sleep(time.Second)
	if stands := d.robot.Speed() == 0; stands != want {
		d.Fatalf("the robot stands: %t, want %t; the reply was %v", stands, want, err)
	}
	return side
}

// split makes both sides active, and returns a function that reconnects them. Only the side that
// was the standby is reachable, and it will yield.
func (d *drivingPair) split() (mend func()) {
	d.active.Cable.Stall()
	time.Sleep(time.Second)
	return d.active.Cable.Resume
}

func TestHoldOutlastsYielding(t *testing.T) {
	for _, target := range []string{"r0", "*"} {
		for _, crashes := range []bool{false, true} {
			t.Run(fmt.Sprint(target, "/crash=", crashes), func(t *testing.T) {
				rig.Simulate(t, func(t *testing.T) {
					d := newDrivingPair(t, rig.PairConfig{})
					mend := d.split()
					d.order(d.standby, "hold", target)
					if crashes {
						d.standby.Kill()
					}
					mend()
					if crashes {
						d.standby.Start()
					}
					if d.wantHeld(true) != d.active {
						t.Fatal("the side with the hold has not yielded")
					}
					d.order(d.active, "release", target)
					for _, how := range []string{"switched", "killed"} {
						d.pair.Lose(how, d.pair.AwaitSync())()
						d.wantHeld(false)
					}
				})
			})
		}
	}
}

func TestHoldReleasedBeforeYieldingStaysReleased(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{})
		mend := d.split()
		for _, target := range []string{"r0", "*"} {
			d.order(d.standby, "hold", target)
			d.order(d.standby, "release", target)
		}
		mend()
		d.wantHeld(false)
	})
}

func TestReturningSideRevivesNoHold(t *testing.T) {
	for _, how := range []string{"switched", "ended", "killed"} {
		t.Run(how, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				d := newDrivingPair(t, rig.PairConfig{})
				d.standby.Kill()
				d.order(d.active, "hold", "r0")
				d.standby.Start()
				d.pair.AwaitSync()
				d.order(d.active, "hold", "*")
				mend := d.pair.Lose(how, d.pair.AwaitSync())
				d.order(d.standby, "release", "*")
				mend()
				d.wantHeld(false)
			})
		})
	}
}
