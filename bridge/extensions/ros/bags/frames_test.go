package bags_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/bridge/recording"
	"callboard/player/iface"
)

// scanner always measures one distance, by which a test recognizes it.
type scanner struct {
	topic, frame string
	distance     float32
	delay        int64 // s
}

// scannerBag returns a bag of 20 s from a start in s.
func scannerBag(t *testing.T, start int64, withTF bool, scanners ...scanner) *recording.File {
	var encoder roslivetest.Bridge
	var all []bagtest.Message
	for second := range int64(20) {
		now := (start + second) * 1e9
		add := func(topic, messageType string, data []byte) {
			all = append(all, bagtest.Message{Topic: topic, Type: messageType, Time: now, Data: data})
		}
		add("/odom", "nav_msgs/Odometry", encoder.Odometry(now, "odom", "base_link", roslivetest.Pose{}, 0, 0))
		for _, s := range scanners {
			if withTF && second == 0 {
				add("/tf_static", "tf2_msgs/TFMessage", encoder.Transform(now, "base_link", s.frame, roslivetest.Pose{}))
			}
			if second >= s.delay {
				add(s.topic, "sensor_msgs/LaserScan", encoder.Scan(now, s.frame, s.distance))
			}
		}
	}
	name := filepath.Join(t.TempDir(), "scans.bag")
	if err := os.WriteFile(name, bagtest.ROS1(all...), 0o600); err != nil {
		t.Fatal(err)
	}
	return openedBag(t, name)
}

// countScans counts the scans by device and distance, and returns the problems too.
func countScans(t *testing.T, f *recording.File, skipFrames bool) (counts map[string]int, problems string) {
	r, err := f.Reader(recording.Options{SkipFrames: skipFrames})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	counts = map[string]int{}
	for rec, err := r.Next(); err != io.EOF; rec, err = r.Next() {
		if err != nil {
			problems += err.Error() + "\n"
		} else if scan, isScan := rec.Payload.(*iface.LaserData); isScan {
			counts[fmt.Sprint(rec.Device.Addr, "=", scan.Ranges[0])]++
		}
	}
	return counts, problems
}

func TestScannersShareATopic(t *testing.T) {
	for name, tt := range map[string]struct {
		earlier, scanners []scanner // of two files
		want              map[string]int
	}{
		"another topic keeps its index": {
			scanners: []scanner{{"/scan", "s10", 1, 0}, {"/scan", "s2", 2, 0}, {"/scan_top", "top", 3, 0}},
			want:     map[string]int{"laser:0=2": 20, "laser:1=3": 20, "laser:2=1": 20},
		},
		"one starts late": {
			scanners: []scanner{{"/scan", "front", 1, 0}, {"/scan", "rear", 2, 15}},
			want:     map[string]int{"laser:0=1": 20, "laser:1=2": 5},
		},
		"one has no frame": {
			scanners: []scanner{{"/scan", "front", 1, 0}, {"/scan", "", 2, 0}},
			want:     map[string]int{"laser:0=2": 20, "laser:1=1": 20},
		},
		"one has stopped in an earlier file": {
			earlier:  []scanner{{"/scan", "front", 1, 0}, {"/scan", "rear", 2, 0}},
			scanners: []scanner{{"/scan", "rear", 2, 0}},
			want:     map[string]int{"laser:1=2": 20},
		},
		"the earlier file is of another robot": {
			earlier:  []scanner{{"/scan", "front", 1, 0}, {"/scan", "rear", 2, 0}},
			scanners: []scanner{{"/scan", "top", 3, 0}},
			want:     map[string]int{"laser:0=3": 20},
		},
	} {
		for _, withTF := range []bool{false, true} {
			f := scannerBag(t, 120, withTF, tt.scanners...)
			if tt.earlier != nil {
				bags.Join(scannerBag(t, 100, withTF, tt.earlier...), f)
			}
			for _, skipFrames := range []bool{true, false} {
				got, _ := countScans(t, f, skipFrames)
				if diff := cmp.Diff(tt.want, got); diff != "" {
					t.Errorf("%s, tf %v, SkipFrames %v: %s", name, withTF, skipFrames, diff)
				}
			}
		}
	}
}

func TestFramesOfATopicAreBounded(t *testing.T) {
	var scanners []scanner
	for i := range 100 {
		scanners = append(scanners, scanner{"/scan", fmt.Sprint("s", i), float32(i), 0})
	}
	f := scannerBag(t, 100, true, scanners...)
	counts, problems := countScans(t, f, true)
	if len(counts) != 64 || !strings.Contains(problems, "include laser:64 are blind") {
		t.Errorf("got %d scanners and %q, want 64 and a warning", len(counts), problems)
	}
	if devices, err := f.Begins(); err != nil || len(devices) != 66 {
		t.Errorf("got %d devices and %v, want also the base and a scanner without readings", len(devices), err)
	}
}
