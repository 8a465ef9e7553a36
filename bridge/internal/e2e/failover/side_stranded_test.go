package failover

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

// drivingPair is a pair whose robot has an unbounded velocity.
type drivingPair struct {
	*rig.Rig
	pair            *rig.Pair
	robot           *rig.Robot
	active, standby *rig.Broker
}

func newDrivingPair(t *testing.T, c rig.PairConfig) *drivingPair {
	d := &drivingPair{Rig: rig.Of(t), robot: &rig.Robot{}}
	c.Text += d.Player(d.robot).Table("r0")
	d.pair = d.Pair(c)
	active := d.pair.AwaitSync()
	d.active = d.pair.Sides[active]
	d.standby = d.pair.Sides[1-active]
	d.drive(d.active, 0.5)
	time.Sleep(time.Second)
	return d
}

func (d *drivingPair) drive(side *rig.Broker, speed float64) {
	d.Helper()
	side.AwaitRobots(1)
	_, err := d.Client(side).Command(d.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{speed, 0, 0}, Detach: true})
	d.Must(err)
}

// succeeds posts an action to the side that was active at first.
func (d *drivingPair) succeeds(action string) bool {
	response, err := d.HTTP().Post(d.active.URL+"/api/standby/"+action, "", nil)
	d.Must(err)
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (d *drivingPair) wantSpeedsAfter(wait time.Duration, want ...float64) {
	d.Helper()
	time.Sleep(wait)
	if got := d.robot.Speeds(); !slices.Equal(got, want) {
		d.Fatalf("the robot got %v, want %v", got, want)
	}
}

func (d *drivingPair) applyRemedy() {
	d.Helper()
	if !strings.Contains(d.active.Log.String(), "callboard standby take-over --lose") {
		d.Error("the log has no remedy")
	}
	d.standby.Kill()
	if !d.succeeds("take-over") {
		d.Fatal("the remedy is refused")
	}
	d.drive(d.active, 0.2)
	d.Until("the robot drives again", func() bool { return d.robot.Speed() == 0.2 })
}

func TestSideInDoubtStopsUnboundedMotion(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		reference := rig.Of(t).Player(&rig.Robot{})
		d := newDrivingPair(t, rig.PairConfig{Text: fmt.Sprintf("reference = %q\n", reference.Address)})
		reference.Cable.Unplug()
		d.standby.Cable.Unplug()
		d.wantSpeedsAfter(time.Second, 0.5, 0)
		d.applyRemedy()
	})
}

// unansweredSwitch cuts the standby off at a time when it has acknowledged everything.
func (d *drivingPair) unansweredSwitch() {
	d.Helper()
	d.standby.Cable.Stall()
	if d.succeeds("switch") {
		d.Error("an unanswered switch succeeded")
	}
}

func TestUnansweredSwitchFailsAndStopsRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{})
		d.unansweredSwitch()
		d.wantSpeedsAfter(time.Second, 0.5, 0)
		d.applyRemedy()
	})
}

func TestUnansweredSwitchWithWitnessKeepsControl(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{HasWitness: true})
		d.unansweredSwitch()
		d.drive(d.active, 0.2)
		d.wantSpeedsAfter(3*time.Second, 0.5, 0.2)
	})
}

func TestUnansweredHandoverAtShutdownStopsRobot(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		d := newDrivingPair(t, rig.PairConfig{})
		d.standby.Cable.Stall()
		d.active.Stop()
		d.wantSpeedsAfter(0, 0.5, 0)
	})
}

func TestSuccessorIsNotDisturbed(t *testing.T) {
	for _, how := range []string{"switched", "ended", "frozen"} {
		t.Run(how, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				d := newDrivingPair(t, rig.PairConfig{HasWitness: how == "frozen"})
				mend := d.pair.Lose(how, d.pair.AwaitSync())
				d.drive(d.standby, 0.2)
				time.Sleep(3 * time.Second)
				mend()
				d.wantSpeedsAfter(3*time.Second, 0.5, 0.2)
			})
		})
	}
}
