//go:build unix

package ros

import (
	"fmt"
	"sync/atomic"
	"testing"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/cmd/callboard/internal/testing/commandtest"
	"callboard/internal/testing/rig"
)

// sharedTopic is sensors that take turns on one topic. Only the frame "front" sees the wall.
type sharedTopic struct {
	*rosDriver
	kind   string // sonar or laser
	frames atomic.Pointer[[]string]
}

func (s *sharedTopic) setFrames(frames ...string) { s.frames.Store(&frames) }

func (s *sharedTopic) hasIndex(frame string, index int) {
	s.Helper()
	s.Shows("/api/robots", fmt.Sprintf(`"device":"%s:%d","frame":%q`, s.kind, index, frame), true)
}

func (s *sharedTopic) refusesToDrive() {
	s.Helper()
	s.base.awaitSpeed(0)
	s.command("velocity 0.5", ".")
	s.base.keepsSpeed(0, 50)
}

// withSharedTopic runs a test for five sonars, and for five scanners.
func withSharedTopic(t *testing.T, test func(*testing.T, *sharedTopic)) {
	t.Parallel()
	for kind, messageType := range map[string]string{"sonar": "sensor_msgs/Range", "laser": "sensor_msgs/LaserScan"} {
		t.Run(kind, func(t *testing.T) {
			rig.Simulate(t, func(t *testing.T) {
				base := newLossyBase(t, roslivetest.Config{}, "Twist", "Twist")
				base.Unadvertise("/scan")
				s := &sharedTopic{kind: kind}
				s.setFrames("right", "rear", "top", "front", "left")
				turn := 0
				repeatROS(t, base.Bridge, "/ring", messageType, func(stamp int64) []byte {
					turn++
					frames := *s.frames.Load()
					frame := frames[turn%len(frames)]
					distance := float32(4)
					if frame == "front" {
						distance = float32(baseWall - base.state().x)
					}
					if kind == "laser" {
						return base.Scan(stamp+baseClock, frame, distance, distance, distance)
					}
					return base.Range(stamp+baseClock, frame, distance)
				})
				base.Advertise("/cmd_vel", "geometry_msgs/Twist")
				s.rosDriver = driveROS(t, base, commandtest.WithInput+limitWhen(kind+".min < 0.5"))
				s.GuardIs("clear")
				test(t, s)
			})
		})
	}
}

func TestROSSharedTopicStopsBeforeWall(t *testing.T) {
	withSharedTopic(t, func(t *testing.T, s *sharedTopic) {
		s.base.change(func(b *baseState) { b.input = 0.5 })
		s.base.awaitSpeed(0.5)
		s.base.awaitSpeed(0)
		s.base.keepsSpeed(0, 150)
		if left := baseWall - s.base.state().x; left < 0.3 || left > 0.5 {
			t.Errorf("the base stopped %.2f m from the wall, want 0.3 to 0.5", left)
		}
	})
}

func TestROSSharedTopicMissesASilentFrame(t *testing.T) {
	withSharedTopic(t, func(_ *testing.T, s *sharedTopic) {
		isBlind := func() {
			s.Helper()
			s.refusesToDrive()
			s.GuardIsBlind(`[^"]*` + s.kind + ":0")
			s.hasIndex("left", 1)
			s.hasIndex("top", 4)
		}
		s.drive(0.1)
		s.setFrames("top", "right", "left", "rear")
		isBlind()
		s.ReconnectROS(s.base.Bridge)
		isBlind()
		s.Reloadable = s.RestartWith(s.tables)
		s.Shows("/api/robots", `"state":"up"`, true)
		s.commander = s.Client("")
		isBlind()

		s.setFrames("aft", "top", "right", "left", "rear", "front")
		s.hasIndex("aft", 5)
		s.hasIndex("front", 0)
		s.GuardIs("clear")
		s.drive(0.1)
	})
}

func TestROSSharedTopicForgetsOnlyALostFrame(t *testing.T) {
	withSharedTopic(t, func(_ *testing.T, s *sharedTopic) {
		s.setFrames("front", "rear", "right", "top")
		for range 3 {
			s.base.keepsSpeed(0, 200)
		}
		s.refusesToDrive()
		s.command("forget", s.kind+":1 was left on /ring; .*:0 .front on /ring")
		s.GuardIs("clear")
		s.ReconnectROS(s.base.Bridge)
		s.GuardIs("clear")
		s.hasIndex("rear", 2)
		s.drive(0.1)
	})
}

func TestROSTooManyFramesBlindTheLimit(t *testing.T) {
	t.Parallel()
	rig.Simulate(t, func(t *testing.T) {
		base := newLossyBase(t, roslivetest.Config{}, "Twist", "Twist")
		var sonars atomic.Int32
		sonars.Store(64)
		repeatROS(t, base.Bridge, "/ring", "sensor_msgs/Range", func(stamp int64) []byte {
			for i := range sonars.Load() - 1 {
				base.Publish("/ring", base.Range(stamp+baseClock, fmt.Sprint("s", i), 4))
			}
			return base.Range(stamp+baseClock, "last", 4)
		})
		d := driveROS(t, base, commandtest.WithOutput+limitWhen("sonar.min < 0.5"))
		d.GuardIs("clear")
		d.drive(0.1)
		sonars.Store(70)
		d.warns("/ring has too many frames")
		base.awaitSpeed(0)
		d.GuardIsBlind("no reading of sonar:64")
		d.command("velocity 0.5", ".")
		base.keepsSpeed(0, 200)
	})
}
