package toplayer

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Release 0.6 stored all frames of a topic as one sensor.
func TestIdentityWithSeveralFramesInOneSensor(t *testing.T) {
	live := NewLive(nil)
	live.Expect(Identity{Name: "robot", Namespace: "/", Sensors: []KnownSensor{
		{KnownTopic: KnownTopic{"/ring", "sensor_msgs/Range"}, Index: 1, Frames: []string{"rear", "front"}},
		{KnownTopic: KnownTopic{"/top", "sensor_msgs/Range"}, Index: 0, Frames: []string{"top"}},
	}})
	got := map[string]uint16{}
	for _, s := range live.Arrange()[0].Identity.Sensors {
		got[s.Frames[0]] = s.Index
	}
	if diff := cmp.Diff(map[string]uint16{"top": 0, "front": 1, "rear": 2}, got); diff != "" {
		t.Error(diff)
	}
}
