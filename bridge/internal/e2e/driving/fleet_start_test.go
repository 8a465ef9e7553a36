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

// newStandingFleet starts robots that send no readings, so that the broker works only on commands.
func newStandingFleet(r *rig.Rig, count int) *standingFleet {
	f := &standingFleet{Rig: r}
	var drivers []server.Driver
	var devices strings.Builder
	for i := range count {
		robot := &rig.Robot{Index: uint16(i)}
		robot.Mute(true)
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

// drive gives all robots a speed for a minute.
func (f *standingFleet) drive(speed float64) {
	f.Helper()
	text, err := f.client.Command(f.Context(), callboard.Command{Robot: "*", Name: "velocity", Args: []any{speed, 0, 0, 60}, TTL: 30})
	f.Must(err)
	var result protocol.PatternResult
	f.Must(json.Unmarshal(text, &result))
	if i := slices.IndexFunc(result.Robots, func(r protocol.RobotResult) bool { return !r.OK }); i >= 0 {
		f.Fatalf("a robot did not start: %s", result.Robots[i].Error.Message)
	}
	f.awaitSpeed(speed)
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
		f.drive(0.25)
		f.broker.Kill()
		f.broker.Start()
		f.awaitSpeed(0)
	})
}

// BenchmarkFleetStart compares the broker's CPU time for the first start of 1,000 robots,
// which syncs their owed stops, with that for a change of their speed.
func BenchmarkFleetStart(b *testing.B) {
	var starting, changing time.Duration
	var commits float64
	for b.Loop() {
		f := newStandingFleet(rig.Of(b), 1000)
		f.drive(0) // the first command of any kind grows the pilots' stacks
		starting += f.cpuTimeOf(func() { f.drive(0.25) })
		count, err := f.Metric(f.broker.URL, "callboard_spool_commits_total")
		f.Must(err)
		commits += count
		changing += f.cpuTimeOf(func() { f.drive(0.5) })
		f.client.Close()
		f.broker.Kill()
		f.player.Stop()
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(starting.Seconds()*1e3/float64(b.N), "cpu-ms/start")
	b.ReportMetric(changing.Seconds()*1e3/float64(b.N), "cpu-ms/change")
	b.ReportMetric(commits/float64(b.N), "commits/start")
}
