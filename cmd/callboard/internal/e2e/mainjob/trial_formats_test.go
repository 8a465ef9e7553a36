package mainjob

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/bridge/extensions/ros/roslive/roslivetest"
)

// drivenStep is a robot's position at a timestamp in tenths of a second.
type drivenStep struct {
	tenths int
	x      float64
}

// driveOf returns steps that go from x = 0 to a distance.
func driveOf(first, last int, distance float64) (steps []drivenStep) {
	for tenths := first; tenths <= last; tenths++ {
		steps = append(steps, drivenStep{tenths, distance * float64(tenths-first) / float64(last-first)})
	}
	return steps
}

func carmenOf(steps []drivenStep) []byte {
	var log strings.Builder
	log.WriteString("# CARMEN Logfile\n")
	for _, s := range steps {
		stamp := float64(s.tenths) / 10
		fmt.Fprintf(&log, "ODOM %g 0 0 0 0 0 %[2]g lab %[2]g\n", s.x, stamp)
		fmt.Fprintf(&log, "FLASER 3 2 2 2 %g 0 0 %[1]g 0 0 %[2]g lab %[2]g\n", s.x, stamp)
	}
	return []byte(log.String())
}

// bagMessagesOf gives the messages the wall clock's receive times, or else the simulator's.
func bagMessagesOf(steps []drivenStep, isWallClock bool) (messages []bagtest.Message) {
	var ros roslivetest.Bridge
	for i, s := range steps {
		stamp := int64(s.tenths) * 1e8
		received := stamp
		if isWallClock {
			received = 1.7e18 + int64(i)*1e8
		}
		at := roslivetest.Pose{X: s.x}
		messages = append(messages,
			bagtest.Message{Topic: "/tf", Type: "tf2_msgs/TFMessage", Time: received, Data: ros.Transform(stamp, "odom", "base_link", at)},
			bagtest.Message{Topic: "/odom", Type: "nav_msgs/Odometry", Time: received, Data: ros.Odometry(stamp, "odom", "base_link", at, 0, 0)},
			bagtest.Message{Topic: "/scan", Type: "sensor_msgs/LaserScan", Time: received, Data: ros.Scan(stamp, "base_link", 2, 2, 2)})
	}
	return messages
}

// inEachFormat tests a file of the steps in each format that Callboard only reads.
func inEachFormat(t *testing.T, steps []drivenStep, test func(t *testing.T, files []string)) {
	for name, content := range map[string][]byte{
		"drive.clf":      carmenOf(steps),
		"wall.bag":       bagtest.IndexedROS1(bagMessagesOf(steps, true)...),
		"simulated.bag":  bagtest.IndexedROS1(bagMessagesOf(steps, false)...),
		"wall.mcap":      bagtest.MCAP("ros1", bagMessagesOf(steps, true)...),
		"simulated.mcap": bagtest.MCAP("ros1", bagMessagesOf(steps, false)...),
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(path, content, 0o600); err != nil {
				t.Fatal(err)
			}
			test(t, []string{path})
		})
	}
}

func TestTrialsOfBagsAndCARMENLogs(t *testing.T) {
	for _, last := range []int{60, 300} {
		steps := append(driveOf(1, last, 3), driveOf(1, last, 1)...)
		inEachFormat(t, steps, func(t *testing.T, files []string) {
			expectQuery(t, files, "--eventually pose.x>2", `^1 pass .*100 %, trial 1\)\nfail .*100 %, trial 2\)\n`)
			expectQuery(t, files, "--never laser.min<1", `^0 pass .*100 %, trial 1\)\npass .*100 %, trial 2\)\n`)
			expectQuery(t, files, "--per-robot", `\n +1 +robot +3\.000.*\n +2 +robot +1\.000`)
			if r, _ := openTrials(t, files); len(r.Occurrences(3)) != 2 {
				t.Errorf("playback has @3 in %+v, want two trials", r.Occurrences(3))
			}
		})
	}
}

func TestTrialsOfBagWithoutSensors(t *testing.T) {
	var ros roslivetest.Bridge
	var messages []bagtest.Message
	for i, s := range append(driveOf(1, 60, 3), driveOf(1, 60, 1)...) {
		m := bagtest.Message{Topic: "/target", Type: "geometry_msgs/PoseStamped", Time: 1.7e18 + int64(i)*1e8}
		m.Data = ros.PoseStamped(int64(s.tenths)*1e8, "map", roslivetest.Pose{X: s.x})
		messages = append(messages, m)
		if i%2 == 0 {
			m.Topic = "/tracked"
			messages = append(messages, m)
		}
	}
	path := filepath.Join(t.TempDir(), "topics.bag")
	if err := os.WriteFile(path, bagtest.IndexedROS1(messages...), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, topic := range []string{"/target", "/tracked"} {
		expectQuery(t, []string{path}, `--eventually topic("`+topic+`").pose.position.x>2`, `^1 pass .*trial 1\)\nfail .*trial 2\)\n`)
	}
	if r, _ := openTrials(t, []string{path}); len(r.Occurrences(3)) != 2 {
		t.Errorf("playback has @3 in %+v, want two trials", r.Occurrences(3))
	}
}

func TestDisorderBeginsNoTrial(t *testing.T) {
	for _, late := range []struct{ after, tenths int }{{3, 1}, {6, 2}, {16, 1}, {50, 1}, {100, 70}} {
		steps := driveOf(1, 200, 3)
		steps[late.after].tenths = late.tenths
		inEachFormat(t, steps, func(t *testing.T, files []string) {
			expectQuery(t, files, "--eventually pose.x>2", `^0 pass [^,\n]*\)\n`)
		})
	}
}
