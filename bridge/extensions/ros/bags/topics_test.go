package bags_test

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/bridge/recording"
	"callboard/internal/problem"
	"callboard/player"
)

func allTopics(*player.Topic) bool { return true }

func bagOf(t *testing.T, data []byte) *recording.File {
	t.Helper()
	name := filepath.Join(t.TempDir(), "bag")
	if err := os.WriteFile(name, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return openedBag(t, name)
}

// topicReadings counts the readings of each topic device. It fails on any problem but a warning.
func topicReadings(t *testing.T, f *recording.File) map[player.Addr]int {
	t.Helper()
	r, err := f.Reader(recording.Options{Topics: allTopics})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	counts := map[player.Addr]int{}
	for {
		rec, err := r.Next()
		if err == io.EOF {
			return counts
		}
		if p, ok := errors.AsType[*problem.Problem](err); ok && p.Warning {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if rec.Kind == recording.Data && rec.Device.Interf == player.InterfaceTopic {
			counts[rec.Device.Addr]++
		}
	}
}

// A condition reads one device for each name, so that device must have all messages.
func TestTwoTransformTypesAreOneDevice(t *testing.T) {
	noTransforms := binary.LittleEndian.AppendUint32(nil, 0)
	f := bagOf(t, bagtest.ROS1(
		bagtest.Message{Topic: "/tf", Type: "tf2_msgs/TFMessage", Time: 1e9, Data: noTransforms},
		bagtest.Message{Topic: "/tf", Type: "tf/tfMessage", Time: 2e9, Data: noTransforms},
		bagtest.Message{Topic: "/tf", Type: "tf2_msgs/TFMessage", Time: 3e9, Data: noTransforms},
	))
	devices, err := f.TopicDevices(allTopics)
	if err != nil || len(devices) != 1 {
		t.Fatalf("got %d devices and %v, want one", len(devices), err)
	}
	if got := topicReadings(t, f)[devices[0].Addr]; got != 3 {
		t.Errorf("got %d readings, want 3", got)
	}
}

func TestTopicWithDifferentTypesIsRefused(t *testing.T) {
	f := bagOf(t, bagtest.ROS1(
		bagtest.Message{Topic: "/level", Type: "std_msgs/Int8", Time: 1e9, Data: []byte{1}},
		bagtest.Message{Topic: "/level", Type: "std_msgs/Int16", Time: 2e9, Data: []byte{2, 0}},
	))
	devices, err := f.TopicDevices(allTopics)
	if err != nil || len(devices) == 0 {
		t.Fatalf("got %d devices and %v", len(devices), err)
	}
	for _, d := range devices {
		if got := d.Annotation.Topic.Problem; !strings.Contains(got, "std_msgs/Int16 and std_msgs/Int8") {
			t.Errorf("the problem is %q, want both types", got)
		}
	}
}

// A ROS 2 recorder lists a type as soon as it is advertised.
func TestUnusedTypeDoesNotHideTopic(t *testing.T) {
	data := bagtest.ROS1(
		bagtest.Message{Topic: "/level", Type: "std_msgs/Int8", Time: 1e9, Data: []byte{1}},
		bagtest.Message{Topic: "/level", Type: "std_msgs/Int16", Time: 2e9, Data: []byte{2, 0}},
	)
	clear(data[len(data)-4:]) // the index counts no Int16
	devices, err := bagOf(t, data).TopicDevices(allTopics)
	if err != nil || len(devices) != 1 {
		t.Fatalf("got %d devices and %v, want one", len(devices), err)
	}
	if got := devices[0].Annotation.Topic; got.Type != "std_msgs/Int8" || got.Problem != "" {
		t.Errorf("got %+v, want a readable Int8", got)
	}
}

// The bag has 22 kB, and a mostly unknown map of 5,000 by 5,000 cells.
func TestLargeCompressedMap(t *testing.T) {
	f := openedBag(t, "../../../../testdata/bags/large-map.mcap")
	if got := topicReadings(t, f); len(got) < 2 {
		t.Errorf("got the readings %v, want the map and odometry", got)
	}
	if w, err := f.World(); err != nil || w == nil {
		t.Errorf("got the floor plan %v and %v", w, err)
	}
}

// A program that reads all topics must not find one robot's messages among another's.
func TestForeignTopicsOnlyOnRequest(t *testing.T) {
	f := bagOf(t, bagtest.ROS1(
		bagtest.Message{Topic: "/r1/cmd_vel", Type: "geometry_msgs/Twist", Time: 1e9, Data: make([]byte, 48)},
		bagtest.Message{Topic: "/r2/cmd_vel", Type: "geometry_msgs/Twist", Time: 2e9, Data: make([]byte, 48)},
	))
	own, err := f.TopicDevices(allTopics)
	if err != nil {
		t.Fatal(err)
	}
	readings := topicReadings(t, f)
	for _, d := range own {
		if d.Annotation.Topic.Foreign {
			t.Errorf("%s has %s", d.Robot, d.Annotation.Topic.Name)
		}
		delete(readings, d.Addr)
	}
	if len(readings) > 0 {
		t.Errorf("foreign topics have readings: %v", readings)
	}
	if foreign, err := f.ForeignTopicDevices(allTopics); err != nil || len(foreign) == 0 {
		t.Errorf("got %d foreign devices and %v", len(foreign), err)
	}
}
