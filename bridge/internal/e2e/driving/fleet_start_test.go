package driving

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player/server"
	"callboard/subscribe/protocol"
)

// standingFleet is a broker whose robots share one Player server.
type standingFleet struct {
	*rig.Rig
	robots []*rig.Robot
	player *rig.Player
	broker *rig.Broker
	client *callboard.Client
}

// newStandingFleet starts robots that send 20 readings a second.
func newStandingFleet(r *rig.Rig, count int) *standingFleet {
	f := &standingFleet{Rig: r}
	var drivers []server.Driver
	var devices strings.Builder
	for i := range count {
		robot := &rig.Robot{Index: uint16(i)}
		f.robots = append(f.robots, robot)
		drivers = append(drivers, robot)
		fmt.Fprintf(&devices, "r%d = [\"position2d:%d\"]\n", i, i)
	}
	f.player = r.Player(drivers...)
	f.broker = r.Broker("b1", fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\n%s", f.player.Address, &devices))
	f.broker.AwaitRobots(count)
	f.client = r.Client(f.broker)
	return f
}

// drive sends all robots a velocity as send does by default, and fails unless each gets it.
func (f *standingFleet) drive(speed, seconds float64) {
	f.Helper()
	text, err := f.client.Command(f.Context(), callboard.Command{Robot: "*", Name: "velocity", Args: []any{speed, 0, 0.2, seconds}})
	f.Must(err)
	var result protocol.PatternResult
	f.Must(json.Unmarshal(text, &result))
	if i := slices.IndexFunc(result.Robots, func(r protocol.RobotResult) bool { return !r.OK }); i >= 0 {
		f.Fatalf("a robot did not start: %s", result.Robots[i].Error.Message)
	}
	f.Until(fmt.Sprint("all robots have got the speed ", speed), func() bool {
		return !slices.ContainsFunc(f.robots, func(r *rig.Robot) bool { return !slices.Contains(r.Speeds(), speed) })
	})
}

func (f *standingFleet) awaitSpeed(speed float64) {
	f.Helper()
	f.Until(fmt.Sprint("all robots have the speed ", speed), func() bool {
		return !slices.ContainsFunc(f.robots, func(r *rig.Robot) bool { return r.Speed() != speed })
	})
}

// cpuTimeOf returns the CPU time that the broker uses during an action.
func (f *standingFleet) cpuTimeOf(action func()) time.Duration {
	before, err := benchtest.Processor(f.broker.Pid())
	f.Must(err)
	action()
	after, err := benchtest.Processor(f.broker.Pid())
	f.Must(err)
	return after - before
}

func TestEachRobotOfAStartedFleetIsOwedAStop(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		f := newStandingFleet(rig.Of(t), 100)
		f.drive(0.25, 60)
		f.awaitSpeed(0.25)
		f.broker.Kill()
		f.broker.Start()
		f.awaitSpeed(0)
	})
}

func TestExpiredVelocityReportsHowLongItWaited(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		f := newStandingFleet(rig.Of(t), 1)
		f.player.Stop()
		time.Sleep(time.Second) // until the broker has noticed
		_, err := f.client.Command(f.Context(), callboard.Command{Robot: "r0", Name: "velocity", Args: []any{0.25, 0, 0, 1}})
		if err == nil || !strings.Contains(err.Error(), "waited 1s") {
			t.Errorf("got the error %v, expected one that names the duration of 1s", err)
		}
	})
}

// BenchmarkFleetStart compares the broker's CPU time for its first command, which starts 1,000 robots
// for a second and syncs their owed stops, with that for a change of their speed. Both include the
// readings that arrive meanwhile.
func BenchmarkFleetStart(b *testing.B) {
	var starting, changing time.Duration
	var commits float64
	for b.Loop() {
		f := newStandingFleet(rig.Of(b), 1000)
		starting += f.cpuTimeOf(func() { f.drive(0.25, 1) })
		count, err := f.Metric(f.broker.URL, "callboard_spool_commits_total")
		f.Must(err)
		commits += count
		f.drive(0.375, 60) // the first command may have ended
		changing += f.cpuTimeOf(func() { f.drive(0.5, 1) })
		f.client.Close()
		f.broker.Kill()
		f.player.Stop()
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(starting.Seconds()*1e3/float64(b.N), "cpu-ms/start")
	b.ReportMetric(changing.Seconds()*1e3/float64(b.N), "cpu-ms/change")
	b.ReportMetric(float64(starting)/float64(changing), "start/change")
	b.ReportMetric(commits/float64(b.N), "commits/start")
}
