package roslive

import (
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
)

// A bridge that resumes after a stall can relay new odometry before it has read /clock.
func TestOdometryIsOnTimeAfterLaggingClock(t *testing.T) {
	d := NewDrive(DriveConfig{Output: "cmd_vel"})
	d.conn = &Conn{hasClock: true}
	d.conn.info.Encodings = []string{"ros1"}
	var encoder roslivetest.Bridge
	began := time.Now()
	delayOf := func(stamp, received time.Duration) time.Duration {
		now := began.Add(max(stamp, received))
		d.takeOdometry(now, Message{Received: int64(received), Data: encoder.Odometry(int64(stamp), "odom", "base_link", roslivetest.Pose{}, 0, 0)})
		return now.Sub(d.latest.measuredAt)
	}
	delayOf(10*time.Second, 10*time.Second)
	delayOf(13*time.Second, 10*time.Second)
	if delay := delayOf(14*time.Second, 14*time.Second); delay != 0 {
		t.Errorf("current odometry counts as %v late", delay)
	}
	if delay := delayOf(15*time.Second, 17*time.Second); delay < time.Second {
		t.Errorf("odometry that is 2 s old counts as %v late", delay)
	}
}
