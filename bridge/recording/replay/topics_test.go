package replay_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/bags"
	"callboard/bridge/extensions/ros/rosbag/bagtest"
	"callboard/bridge/recording/replay"
	"callboard/player"
)

// startBag replays a bag whose odometry runs from 100 s at 5 Hz. Its topic 2, /r1/lift,
// has four messages, of which the second and third are at 103.22 and 103.92 s.
func startBag(t *testing.T) *rig { return startBagFrom(t, replay.Point{}) }

func startBagFrom(t *testing.T, from replay.Point) *rig {
	f, err := bags.Open("../../../testdata/bags/topics.mcap")
	if err != nil {
		t.Fatal(err)
	}
	survey, err := f.Survey(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	g := start(t, replay.Config{Sources: []replay.Source{{File: f, Survey: survey}}, Speed: 1, From: from})
	g.foreign = true
	return g
}

func isLift(a player.Addr) bool { return a.Interf == player.InterfaceTopic && a.Index == 2 }

func TestTopicOpenedWhilePlaying(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g := startBag(t)
		odometry := g.read(0, nil)
		passes(3600 * time.Millisecond)
		if played := g.replay.Progress().Messages; played != 2*18 {
			t.Errorf("%d messages were played, want only 18 scans and 18 positions", played)
		}
		lift := g.read(0, isLift)
		passes(time.Second)
		if got := fmt.Sprintf("%.2f", lift.times()); got != "[103.22 103.92]" {
			t.Errorf("the topic gave %s, want its latest message and the next", got)
		}
		passes(time.Minute)
		times := odometry.times()
		if len(times) != 50 || !slices.IsSorted(times) || len(slices.Compact(times)) != 50 {
			t.Errorf("the odometry gave %v, want each of 50 messages once", times)
		}
	})
}

func TestSeekSendsLatestTopicMessage(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g := startBag(t)
		g.replay.Play(false)
		g.replay.Seek(6 * time.Second)
		lift := g.read(0, isLift)
		passes(time.Minute)
		if got := fmt.Sprintf("%.2f", lift.times()); got != "[103.92]" {
			t.Errorf("the topic gave %s, want its last message before 106 s", got)
		}
	})
}

func TestFromSendsLatestTopicMessage(t *testing.T) {
	bubble(t, func(t *testing.T) {
		g := startBagFrom(t, replay.Point{Set: true, Seconds: 6})
		lift := g.read(0, isLift)
		passes(time.Second)
		if got := fmt.Sprintf("%.2f", lift.times()); got != "[103.92]" {
			t.Errorf("the topic gave %s, want its last message before 106 s", got)
		}
	})
}

// Together the two robots have more topics than one Player server can list.
func TestTooManyTopicsToShare(t *testing.T) {
	var messages []bagtest.Message
	for _, robot := range []string{"/r1", "/r2"} {
		messages = append(messages, bagtest.Message{Topic: robot + "/cmd_vel", Type: "geometry_msgs/Twist", Time: 1e9, Data: make([]byte, 48)})
		for i := range player.MaxDevices / 2 {
			messages = append(messages, bagtest.Message{Topic: fmt.Sprintf("%s/t%d", robot, i), Type: "lab/Unknown", Time: 1e9, Data: []byte{1}})
		}
	}
	name := filepath.Join(t.TempDir(), "fleet.bag")
	if err := os.WriteFile(name, bagtest.ROS1(messages...), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := bags.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	survey, err := f.Survey(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	r, err := replay.New(replay.Config{Sources: []replay.Source{{File: f, Survey: survey, SharesTopics: true}}})
	if err != nil {
		t.Fatal(err)
	}
	for _, port := range r.Ports() {
		if got := len(port.Devices()); got < player.MaxDevices/2 || got > player.MaxDevices {
			t.Errorf("a robot has %d devices, want only its own topics", got)
		}
	}
}
