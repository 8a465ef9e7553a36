package mainjob

import (
	"fmt"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
)

const (
	drivenRobots = 100
	fleetJourney = 4 * time.Second
	laneDelay    = 85 * time.Millisecond // a loop waits up to 80 ms for the reply to a robot's last velocity
)

// drivenFleet describes a steps loop at 10 Hz that gives each robot a velocity in each step.
type drivenFleet struct {
	parked    int // the first robots, whose velocity is 0
	roundTrip time.Duration
	duration  []any // the last argument of each velocity, if any
}

func (f drivenFleet) start(t *testing.T) (*callboard.Client, []*rig.Robot) {
	r := rig.Of(t)
	robots := make([]*rig.Robot, drivenRobots)
	tables := ""
	for i := range robots {
		robots[i] = &rig.Robot{}
		tables += r.Player(robots[i]).Table(fmt.Sprint("r", i))
	}
	broker := r.Broker("b1", tables)
	broker.AwaitRobots(drivenRobots)
	laptop := r.NewHost()
	laptop.Cable.SetPath(broker.Cable, memnet.Path{Delay: f.roundTrip / 2})
	client, err := laptop.Connect(t.Context(), callboard.Config{Brokers: []string{broker.URL}})
	r.Must(err)
	t.Cleanup(func() { client.Close() })
	_, err = client.Subscribe(t.Context(), callboard.Subscription{ID: "pace", Condition: "position.x > -1000", Robots: []string{"r0"}, MinInterval: 0.099})
	r.Must(err)
	return client, robots
}

// command gives each robot its velocity.
func (f drivenFleet) command(step *callboard.Step) {
	for i := range drivenRobots {
		speed := cruiseSpeed
		if i < f.parked {
			speed = 0
		}
		step.Command(callboard.StepCommand{Robot: fmt.Sprint("r", i), Name: "velocity", Args: append([]any{speed, 0, 0}, f.duration...)})
	}
}

// drive returns the shortest distance of the moving robots, and the sums of their stops and interruptions.
func (f drivenFleet) drive(t *testing.T) (j journey) {
	client, robots := f.start(t)
	end := time.Now().Add(fleetJourney)
	for step, err := range client.Steps(t.Context()) {
		rig.Of(t).Must(err)
		for _, why := range step.Interrupted {
			j.interruptions = append(j.interruptions, why)
		}
		if time.Now().Before(end) {
			f.command(step)
			continue
		}
		j.distance = robots[f.parked].X()
		for _, robot := range robots[f.parked:] {
			j.distance = min(j.distance, robot.X())
			j.stops += countStops(robot.Speeds())
		}
		expectParked(t, robots[:f.parked])
		break
	}
	t.Logf("%.2f m, %d stops, %d interruptions", j.distance, j.stops, len(j.interruptions))
	return j
}

func expectParked(t *testing.T, robots []*rig.Robot) {
	for i, robot := range robots {
		if !robot.IsStopped() {
			t.Errorf("r%d got the speeds %v, want 0 last", i, robot.Speeds())
			return
		}
	}
}

func TestParkedRobotsDoNotStarveMovingOnes(t *testing.T) {
	for name, duration := range map[string][]any{"untimed": nil, "timed": {1.0}} {
		t.Run(name, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				j := drivenFleet{parked: 60, roundTrip: 150 * time.Millisecond, duration: duration}.drive(t)
				if j.distance < 0.85*cruiseSpeed*fleetJourney.Seconds() || j.stops > 0 || len(j.interruptions) > 0 {
					t.Errorf("the robots were disturbed: %+v", j)
				}
			})
		})
	}
}

func TestDrivingAFleetOnAFastLink(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		j := drivenFleet{roundTrip: 2 * time.Millisecond}.drive(t)
		if j.distance < 0.95*cruiseSpeed*fleetJourney.Seconds() || j.stops > 0 || len(j.interruptions) > 0 {
			t.Errorf("the robots were disturbed: %+v", j)
		}
	})
}

func TestStutteringFleetIsReported(t *testing.T) {
	for _, roundTrip := range []time.Duration{100 * time.Millisecond, 150 * time.Millisecond, 300 * time.Millisecond} {
		t.Run(roundTrip.String(), func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				j := drivenFleet{roundTrip: roundTrip}.drive(t)
				// The last stops of each robot are not yet reported.
				if reported := len(j.interruptions); reported < j.stops*3/4 || reported > j.stops {
					t.Errorf("%d stops were reported as %d interruptions", j.stops, reported)
				}
			})
		})
	}
}

func TestFirstZerosOfAFleetBypassTheQueue(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		f := drivenFleet{parked: 60, roundTrip: 150 * time.Millisecond}
		client, robots := f.start(t)
		for step, err := range client.Steps(t.Context()) {
			rig.Of(t).Must(err)
			if step.Number == 20 {
				f.parked = drivenRobots
				time.AfterFunc(f.roundTrip/2+laneDelay, func() { expectParked(t, robots) })
			}
			if step.Number == 30 {
				break
			}
			f.command(step)
		}
	})
}
