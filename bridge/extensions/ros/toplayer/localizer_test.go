package toplayer

import (
	"cmp"
	"testing"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
)

// The localizer's last new message is in step 200. A step takes 0.1 s.
func TestLocalizerEnds(t *testing.T) {
	const step, lastStep = int64(100e6), 200
	pinned := PoseSetting{Localized: true}
	byTopic := PoseSetting{Localized: true, Topic: "/amcl_pose"}
	for name, tt := range map[string]struct {
		setting      PoseSetting
		topic        string
		period, lead int64   // steps
		speed        float64 // m a step
		freezes      bool
		lostAt       int64 // 0: never
	}{
		"ends":               {setting: pinned, lostAt: 211},
		"freezes":            {setting: pinned, freezes: true, lostAt: 211},
		"is slow":            {setting: pinned, period: 20, lostAt: 261},
		"stamps ahead":       {setting: pinned, lead: 10, lostAt: 221},
		"stamps behind":      {setting: pinned, lead: -20, lostAt: 211},
		"is static":          {setting: pinned, topic: "/tf_static"},
		"is not named":       {},
		"waits for motion":   {setting: byTopic},
		"ends during motion": {setting: byTopic, speed: 0.2, lostAt: 214},
	} {
		t.Run(name, func(t *testing.T) {
			var encoder roslivetest.Bridge
			live := NewLive(map[string]PoseSetting{"": tt.setting})
			odometry := live.Add("/odom", odometryType, "ros1")
			tf := live.Add(cmp.Or(tt.topic, "/tf"), "tf2_msgs/TFMessage", "ros1")
			pose := live.Add("/amcl_pose", "geometry_msgs/PoseStamped", "ros1")
			for i := int64(100); i < 400; i++ {
				convert := func(topic *LiveTopic, data []byte) []Reading {
					readings, err := live.Convert(nil, topic, i*step, data)
					if err != nil {
						t.Fatal(err)
					}
					return readings
				}
				at := roslivetest.Pose{X: tt.speed * float64(i)}
				if i%cmp.Or(tt.period, 1) == 0 && (i <= lastStep || tt.freezes) {
					stamp := (min(i, lastStep) + tt.lead) * step
					convert(tf, encoder.Transform(stamp, "map", "odom", roslivetest.Pose{X: 1}))
					convert(pose, encoder.PoseStamped(stamp, "map", at))
				}
				readings := convert(odometry, encoder.Odometry(i*step, "odom", "base_link", at, 0, 0))
				if live.Outdated() || i == 300 {
					live.Arrange()
				}
				if want := tt.lostAt > 0 && i >= tt.lostAt; i > 160 && readings[0].Device.Annotation.Pending != want {
					t.Fatalf("step %d: the pose is lost: %v, want %v", i, !want, want)
				}
			}
		})
	}
}
