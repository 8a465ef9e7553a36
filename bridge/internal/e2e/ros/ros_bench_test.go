package ros

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/benchtest"
	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/internal/testing/brokertest"
	"callboard/internal/testing/rig"
)

// benchRobot is a ROS 1 robot with a bridge of its own.
type benchRobot struct {
	*roslivetest.Bridge
	ranges []float32
}

// newBenchRobot calls received with the forward speed of each velocity that the base gets.
func newBenchRobot(b *testing.B, received func(speed float64)) *benchRobot {
	r := &benchRobot{ranges: slices.Repeat([]float32{5}, 360)}
	r.Bridge = roslivetest.New(b, roslivetest.Config{Published: func(_, _ string, twist []byte) {
		received(math.Float64frombits(binary.LittleEndian.Uint64(twist)))
	}})
	r.Advertise("/scan", "sensor_msgs/LaserScan")
	r.Advertise("/odom", "nav_msgs/Odometry")
	r.Advertise("/tf", "tf2_msgs/TFMessage")
	r.Advertise("/tf_static", "tf2_msgs/TFMessage")
	r.Advertise("/cmd_vel", "geometry_msgs/Twist")
	r.Advertise("/cmd_vel_safe", "geometry_msgs/Twist")
	r.SetNodes("/cmd_vel_safe", nil, []string{"/base"})
	r.Latch("/tf_static", r.Transform(0, "base_link", "laser", roslivetest.Pose{X: 0.1}))
	return r
}

// publishScan returns the time just before the scan is written.
func (r *benchRobot) publishScan(distance float32) time.Time {
	r.ranges[len(r.ranges)/2] = distance
	scan := r.Scan(time.Now().UnixNano(), "laser", r.ranges...)
	sent := time.Now()
	r.Publish("/scan", scan)
	return sent
}

// publishStep sends a transform, odometry and a scan of a free path.
func (r *benchRobot) publishStep() {
	now := time.Now().UnixNano()
	r.Publish("/tf", r.Transform(now, "odom", "base_link", roslivetest.Pose{}))
	r.Publish("/odom", r.Odometry(now, "odom", "base_link", roslivetest.Pose{}, 0, 0))
	r.publishScan(5)
}

// guardBenchRobots starts a broker in its own process, which limits each robot before an obstacle.
func guardBenchRobots(b *testing.B, fleet ...*benchRobot) *rig.Broker {
	dir := b.TempDir()
	text := fmt.Sprintf("[broker]\nid = 'b'\nlisten = '127.0.0.1:0'\ndata = %q\n", dir)
	for i, r := range fleet {
		text += fmt.Sprintf("[[ros]]\naddress = %q\nrobot = 'r%d'\ninput = 'cmd_vel'\noutput = 'cmd_vel_safe'\n", r.URL, i)
	}
	text += "[[rule]]\nname = 'wall'\nwhen = 'corridor(laser, 0.6) < 1'\nlimit = { forward = 0.25 }\n"
	path := filepath.Join(dir, "callboard.toml")
	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		b.Fatal(err)
	}
	return rig.Of(b).Serve(path)
}

// BenchmarkROSLimit measures the time from the bridge's write of a scan until it has read the
// reduced velocity. The time of an input velocity through the broker is the baseline.
func BenchmarkROSLimit(b *testing.B) {
	speeds := make(chan brokertest.ReceivedSpeed, 1000)
	r := newBenchRobot(b, func(speed float64) { speeds <- brokertest.ReceivedSpeed{Speed: speed, At: time.Now()} })
	guardBenchRobots(b, r)
	awaitSpeed := func(want float64, timeout time.Duration) (at time.Time, ok bool) {
		for deadline := time.After(timeout); ; {
			select {
			case got := <-speeds:
				if got.Speed == want {
					return got.At, true
				}
			case <-deadline:
				return at, false
			}
		}
	}
	drive := func() time.Duration {
		for began := time.Now(); time.Since(began) < brokertest.Patience; {
			r.publishStep()
			time.Sleep(2 * time.Millisecond) // each measured message finds the broker idle
			sent := time.Now()
			r.Publish("/cmd_vel", r.Twist(0.5, 0))
			if at, ok := awaitSpeed(0.5, 100*time.Millisecond); ok {
				return at.Sub(sent)
			}
		}
		b.Fatal("the robot does not get its input")
		return 0
	}
	drive()
	var limits, inputs []time.Duration
	for b.Loop() {
		inputs = append(inputs, drive())
		time.Sleep(2 * time.Millisecond)
		sent := r.publishScan(0.5)
		at, ok := awaitSpeed(0.25, brokertest.Patience)
		if !ok {
			b.Fatal("the velocity was not reduced")
		}
		limits = append(limits, at.Sub(sent))
	}
	slices.Sort(limits)
	slices.Sort(inputs)
	for _, p := range []int{50, 99} {
		b.ReportMetric(limits[len(limits)*p/100].Seconds()*1e6, fmt.Sprintf("limit-p%d-µs", p))
		b.ReportMetric(inputs[len(inputs)*p/100].Seconds()*1e6, fmt.Sprintf("input-p%d-µs", p))
	}
}

// BenchmarkROSFleet measures the broker's CPU time for 100 robots at 10 Hz. An iteration is one period.
func BenchmarkROSFleet(b *testing.B) {
	b.Run("together", func(b *testing.B) { benchmarkROSFleet(b, fleetLoad{together: true}) })
	b.Run("spread", func(b *testing.B) { benchmarkROSFleet(b, fleetLoad{}) })
	b.Run("driven", func(b *testing.B) { benchmarkROSFleet(b, fleetLoad{driven: true}) })
}

type fleetLoad struct {
	together bool // the robots report at once, as in a simulator; otherwise they are spread over the period
	driven   bool // each also sends a velocity through the broker
}

func benchmarkROSFleet(b *testing.B, load fleetLoad) {
	const robots = 100
	const period = 100 * time.Millisecond
	var fleet []*benchRobot
	var unlimited [robots]atomic.Bool // the latest velocity was the input's
	for i := range robots {
		fleet = append(fleet, newBenchRobot(b, func(speed float64) { unlimited[i].Store(speed == 0.5) }))
	}
	broker := guardBenchRobots(b, fleet...)
	next := time.Now()
	step := func(withInput bool) {
		for i, r := range fleet {
			next = next.Add(period / robots)
			if i == 0 || !load.together {
				time.Sleep(time.Until(next))
			}
			r.publishStep()
			if withInput {
				r.Publish("/cmd_vel", r.Twist(0.5, 0))
			}
		}
	}
	driveAll := func() { // shows that the rule is clear on every robot
		for i := range unlimited {
			unlimited[i].Store(false)
		}
		for i, began := 0, time.Now(); i < robots; {
			if unlimited[i].Load() {
				i++
			} else if step(true); time.Since(began) > brokertest.Patience {
				b.Fatalf("r%d does not get its input", i)
			}
		}
	}
	usedCPU := func() time.Duration {
		used, err := benchtest.Processor(broker.Pid())
		if err != nil {
			b.Skip(err)
		}
		return used
	}
	driveAll()
	for range 30 { // the start-up ends, and so do the motions of watched robots
		step(load.driven)
	}
	before := usedCPU()
	for b.Loop() {
		step(load.driven)
	}
	b.ReportMetric((usedCPU()-before).Seconds()/(float64(b.N)*period.Seconds()), "cores")
	driveAll()
}
