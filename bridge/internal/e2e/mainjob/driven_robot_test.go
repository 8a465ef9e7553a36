package mainjob

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/memnet"
	"callboard/internal/testing/rig"
	"callboard/subscribe/protocol"

	"github.com/gorilla/websocket"
)

const (
	cruiseSpeed = 0.5 // m/s
	radioDelay  = 50 * time.Millisecond
	// velocityBound is how long a velocity outlasts the step that sent or extended it.
	velocityBound = 500 * time.Millisecond
)

// controller is a steps loop that drives a robot at cruiseSpeed.
type controller struct {
	client *callboard.Client
	name   string
	robot  *rig.Robot
	// sendsOnce leaves it to the library to extend the first velocity.
	sendsOnce bool
}

// journey is what a robot did for a controller.
type journey struct {
	distance      float64 // m
	stops         int     // between the first motion and the end of the loop
	interruptions []string
	err           error
}

// drive runs the loop for a duration. It may be called from any goroutine.
func (c controller) drive(ctx context.Context, duration time.Duration) (j journey) {
	odometry := callboard.Subscription{ID: "odometry", Condition: "position.x > -1000", Robots: []string{c.name}}
	if _, j.err = c.client.Subscribe(ctx, odometry); j.err != nil {
		return j
	}
	startX := c.robot.X()
	earlierCommands := len(c.robot.Commands())
	end := time.Now().Add(duration)
	needsVelocity := true
	for step, err := range c.client.Steps(ctx) {
		if err != nil || time.Now().After(end) {
			j.err = err
			j.distance = c.robot.X() - startX
			j.stops = countStops(c.robot.Speeds()[earlierCommands:])
			break
		}
		why, isInterrupted := step.Interrupted[c.name]
		if isInterrupted {
			j.interruptions = append(j.interruptions, why)
		}
		if needsVelocity || isInterrupted {
			step.Velocity(c.name, cruiseSpeed, 0, 0)
		}
		needsVelocity = !c.sendsOnce
	}
	return j
}

func countStops(speeds []float64) (stops int) {
	for i := 1; i < len(speeds); i++ {
		if speeds[i] == 0 && speeds[i-1] != 0 {
			stops++
		}
	}
	return stops
}

// expectLike compares a journey with that of the same controller without other clients.
func (j journey) expectLike(t *testing.T, alone journey) {
	t.Helper()
	t.Logf("%.1f %% of %.2f m, %d stops, %d interruptions", 100*j.distance/alone.distance, alone.distance, j.stops, len(j.interruptions))
	if j.err != nil || j.distance < 0.98*alone.distance || j.stops > 0 || len(j.interruptions) > 0 {
		t.Errorf("the robot was disturbed: %v, %q", j.err, slices.Compact(j.interruptions))
	}
}

// drivenSite describes a controller at the far end of a row of brokers, all of whose links have one path.
type drivenSite struct {
	brokers   int
	path      memnet.Path
	viewer    *callboard.Subscription // nil: none
	sendsOnce bool
}

// start returns once the viewer has filled the links.
func (d drivenSite) start(t *testing.T) (c controller, row []*rig.Broker) {
	s := &radioSite{Rig: rig.Of(t), robot: &rig.Robot{}}
	scanners := 1 + d.path.Kbit/300
	texts := make([]string, d.brokers)
	texts[0] = s.Player(s.robot).Table("r0")
	for i := range scanners {
		texts[0] += s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table(fmt.Sprint("s", i))
	}
	row = s.Row(texts...)
	edge := row[d.brokers-1]
	for i := range d.brokers - 1 {
		row[i].Cable.SetPath(row[i+1].Cable, d.path)
	}
	edge.AwaitRobots(1 + scanners)
	if d.viewer != nil {
		s.watch(s.Client(edge), *d.viewer)
	}
	time.Sleep(3 * time.Second)
	return controller{client: s.Client(edge), name: "r0", robot: s.robot, sendsOnce: d.sendsOnce}, row
}

func (d drivenSite) run(t *testing.T, duration time.Duration) (j journey) {
	rig.Simulate(t, func(t *testing.T) {
		c, _ := d.start(t)
		j = c.drive(t.Context(), duration)
	})
	return j
}

func (d drivenSite) expectUndisturbed(t *testing.T, duration time.Duration) {
	beside := d.run(t, duration)
	d.viewer = nil
	alone := d.run(t, duration)
	if alone.err != nil || alone.distance < cruiseSpeed*(duration-time.Second).Seconds() {
		t.Fatalf("without a viewer: %+v", alone)
	}
	beside.expectLike(t, alone)
}

var allScans = callboard.Subscription{Condition: "laser.count > 0", Keep: protocol.KeepAll}

func TestDrivingBesideAViewer(t *testing.T) {
	shallow := func(kbit int) memnet.Path { return memnet.Path{Kbit: kbit, Delay: radioDelay} }
	deep := func(kbit int) memnet.Path { return memnet.Path{Kbit: kbit, Delay: radioDelay, HasDeepQueue: true} }
	sites := map[string]drivenSite{
		"extended": {brokers: 2, path: deep(200), viewer: &latestScans, sendsOnce: true},
		"two hops": {brokers: 3, path: deep(500), viewer: &latestScans},
	}
	for _, kbit := range []int{200, 500, 1000, 2000} {
		sites[fmt.Sprint(kbit, " latest")] = drivenSite{brokers: 2, path: deep(kbit), viewer: &latestScans}
		sites[fmt.Sprint(kbit, " all")] = drivenSite{brokers: 2, path: shallow(kbit), viewer: &allScans}
	}
	for name, site := range sites {
		t.Run(name, func(t *testing.T) { site.expectUndisturbed(t, 8*time.Second) })
	}
}

var congestedSite = drivenSite{brokers: 2, path: memnet.Path{Kbit: 200, Delay: radioDelay, HasDeepQueue: true}, viewer: &latestScans}

func TestHungControllerBesideAViewer(t *testing.T) {
	for _, sendsOnce := range []bool{false, true} {
		rig.Simulate(t, func(t *testing.T) {
			c, _ := congestedSite.start(t)
			var lastTurn time.Time
			for step, err := range c.client.Steps(t.Context()) {
				rig.Of(t).Must(err)
				if step.Number == 40 {
					time.Sleep(time.Until(lastTurn.Add(velocityBound + time.Millisecond)))
					if !c.robot.HasMoved() || !c.robot.IsStopped() {
						t.Errorf("the robot got the speeds %v", c.robot.Speeds())
					}
					break
				}
				if !sendsOnce || step.Number == 20 {
					step.Velocity(c.name, cruiseSpeed, 0, 0)
				}
				lastTurn = time.Now()
			}
		})
	}
}

func TestLateVelocitiesExpireBesideAViewer(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		c, row := congestedSite.start(t)
		done := make(chan journey)
		go func() { done <- c.drive(t.Context(), 20*time.Second) }()
		time.Sleep(5 * time.Second)
		late := congestedSite.path
		late.Delay = velocityBound + 10*time.Millisecond
		row[0].Cable.SetPath(row[1].Cable, late)
		time.Sleep(velocityBound)
		stoppedAt := c.robot.X()
		time.Sleep(8 * time.Second)
		if stoppedAt == 0 || c.robot.X() != stoppedAt {
			t.Errorf("late velocities moved the robot from %v to %v m", stoppedAt, c.robot.X())
		}
		row[0].Cable.SetPath(row[1].Cable, congestedSite.path)
		time.Sleep(5 * time.Second)
		if c.robot.Speed() != cruiseSpeed {
			t.Error("the robot does not drive again")
		}
		if j := <-done; j.err != nil || len(j.interruptions) == 0 {
			t.Errorf("the controller saw %+v, want interruptions", j)
		}
	})
}

func TestDrivingBesideAViewerOnOneRadio(t *testing.T) {
	run := func(hasViewer bool) (j journey) {
		rig.Simulate(t, func(t *testing.T) {
			s := &radioSite{Rig: rig.Of(t), robot: &rig.Robot{}}
			broker := s.Broker("b1", s.Player(s.robot).Table("r0")+s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table("s0"))
			broker.AwaitRobots(2)
			laptop := s.NewHost()
			laptop.Cable.SetPath(broker.Cable, memnet.Path{Kbit: 200, Delay: radioDelay})
			connect := func() *callboard.Client {
				client, err := laptop.Connect(t.Context(), callboard.Config{Brokers: []string{broker.URL}})
				s.Must(err)
				t.Cleanup(func() { client.Close() })
				return client
			}
			if hasViewer {
				s.watch(connect(), latestScans)
			}
			time.Sleep(3 * time.Second)
			j = controller{client: connect(), name: "r0", robot: s.robot}.drive(t.Context(), 40*time.Second)
		})
		return j
	}
	run(true).expectLike(t, run(false))
}

func TestROSClientDrivesBesideAViewer(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		c, row := congestedSite.start(t)
		socket, _, err := r.NewHost().WebSocket().Dial(strings.TrimSuffix(row[1].WebSocketURL(), "ws")+"rosbridge", nil)
		r.Must(err)
		defer socket.Close()
		time.Sleep(3 * time.Second) // for the list of topics
		twist := fmt.Appendf(nil, `{"op":"publish","topic":"/r0/cmd_vel","msg":{"linear":{"x":%v}}}`, cruiseSpeed)
		for range 50 {
			r.Must(socket.WriteMessage(websocket.TextMessage, twist))
			time.Sleep(time.Second / 10)
		}
		if stops := countStops(c.robot.Speeds()); stops > 0 || c.robot.X() < 4.8*cruiseSpeed {
			t.Errorf("the robot covered %.2f m in 5 s, with %d stops", c.robot.X(), stops)
		}
	})
}

// The brokers compare their clocks only after the links have filled.
func TestDrivingFromABrokerThatJoinsACongestedRoute(t *testing.T) {
	run := func(hasViewer bool) (j journey) {
		rig.Simulate(t, func(t *testing.T) {
			s := &radioSite{Rig: rig.Of(t)}
			c, row := drivenSite{brokers: 4, path: congestedSite.path}.start(t)
			row[2].Cable.SetPath(row[3].Cable, memnet.Path{})
			c.client.Close()
			row[3].Stop()
			if hasViewer {
				s.watch(s.Client(row[2]), latestScans)
			}
			time.Sleep(5 * time.Second)
			row[3].Start()
			row[3].AwaitRobots(2)
			time.Sleep(3 * time.Second)
			c.client = s.Client(row[3])
			j = c.drive(t.Context(), 8*time.Second)
		})
		return j
	}
	run(true).expectLike(t, run(false))
}

func TestKeyedVelocitiesBesideAViewer(t *testing.T) {
	run := func(site drivenSite) (distance float64) {
		rig.Simulate(t, func(t *testing.T) {
			c, _ := site.start(t)
			time.Sleep(10 * time.Second) // a broker that has just started asks for each task twice
			for i := range 5 {
				velocity := callboard.Command{Robot: c.name, Name: "velocity", Args: []any{cruiseSpeed, 0, 0, 0.5}, Key: fmt.Sprint("k", i)}
				_, err := c.client.Command(t.Context(), velocity)
				rig.Of(t).Must(err)
				time.Sleep(time.Second)
			}
			distance = c.robot.X()
		})
		return distance
	}
	beside := run(congestedSite)
	alone := run(drivenSite{brokers: 2, path: congestedSite.path})
	if beside < 0.9*alone {
		t.Errorf("the robot covered %.2f m, against %.2f m without the viewer", beside, alone)
	}
}

// The commands share their direction with the scans. The first may wait behind the data in flight (law 2 in
// reference/brokers.md). That wait counts against its velocityBound, so it alone may end before the next arrives.
func TestDrivingBesideAViewerAtTheRobotsBroker(t *testing.T) {
	const duration = 10 * time.Second
	run := func(t *testing.T, path memnet.Path, viewerStart time.Duration) {
		s := &radioSite{Rig: rig.Of(t), robot: &rig.Robot{}}
		scanners := ""
		for i := range 1 + path.Kbit/300 {
			scanners += s.Player(&wideScanner{Robot: rig.Robot{Lasers: 1}}).Table(fmt.Sprint("s", i))
		}
		row := s.Row(s.Player(s.robot).Table("r0"), scanners)
		row[0].Cable.SetPath(row[1].Cable, path)
		row[0].AwaitRobots(2)
		c := controller{client: s.Client(row[1]), name: "r0", robot: s.robot}
		done := make(chan journey)
		time.AfterFunc(3*time.Second, func() { done <- c.drive(t.Context(), duration) })
		time.Sleep(viewerStart)
		viewer := s.watch(s.Client(row[0]), latestScans)
		j := <-done
		scans, _ := viewer.take()
		t.Logf("%.2f m, %d stops, %d interruptions, %d scans", j.distance, j.stops, len(j.interruptions), len(scans))
		firstStops := countStops(s.robot.Speeds()[:2])
		if j.err != nil || j.stops > firstStops || j.distance < cruiseSpeed*(duration-time.Second).Seconds() {
			t.Errorf("the robot was disturbed: %v", j.err)
		}
		viewed := 3*time.Second + duration - viewerStart
		carried := viewed.Seconds() * float64(path.Kbit) / 32 // scans of 4 kB
		if float64(len(scans)) < carried/4 {
			t.Error("the viewer was starved")
		}
	}
	for _, kbit := range []int{200, 2000} {
		for _, isDeep := range []bool{false, true} {
			for _, viewerStart := range []time.Duration{0, 6 * time.Second} {
				path := memnet.Path{Kbit: kbit, Delay: radioDelay, HasDeepQueue: isDeep}
				t.Run(fmt.Sprintf("%+v from %v", path, viewerStart), func(t *testing.T) {
					rig.Simulate(t, func(t *testing.T) { run(t, path, viewerStart) })
				})
			}
		}
	}
}

// The brokers compare their clocks again after two minutes, and one of them answers slowly.
func TestDrivingWhileALinkPauses(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		c, row := drivenSite{brokers: 3, path: congestedSite.path}.start(t)
		row[1].Cable.SetPath(row[2].Cable, memnet.Path{Delay: 900 * time.Millisecond})
		time.Sleep(105 * time.Second)
		(&radioSite{Rig: r}).watch(r.Client(row[1]), latestScans)
		c.client = r.Client(row[1])
		if j := c.drive(t.Context(), 20*time.Second); j.err != nil || j.stops > 0 || j.distance < 19*cruiseSpeed {
			t.Errorf("the robot was disturbed: %+v", j)
		}
	})
}

func TestStopDoesNotWaitForExtensions(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		r := rig.Of(t)
		c, _ := drivenSite{brokers: 2, path: memnet.Path{Delay: 75 * time.Millisecond}}.start(t)
		r.Must(rig.Drive(c.client, c.name, cruiseSpeed, 3*time.Second))
		for range 60 {
			go c.client.Command(t.Context(), callboard.Command{Robot: c.name, Name: "extend", Args: []any{3.0}})
			time.Sleep(50 * time.Millisecond)
		}
		began := time.Now()
		_, err := c.client.Command(t.Context(), callboard.Command{Robot: c.name, Name: "stop"})
		r.Must(err)
		if took := time.Since(began); took > 400*time.Millisecond || !c.robot.IsStopped() {
			t.Errorf("the stop took %v, and the robot's speed is %v", took, c.robot.Speed())
		}
	})
}
