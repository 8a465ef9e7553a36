package failover

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/internal/testing/rig"
)

const motorError = `any(topic("/diagnostics").components, .level >= 2 && .message == "hot" && .values[0].key == "at")`

type rosRobot struct {
	isLate   atomic.Bool
	hasError atomic.Bool // otherwise the motor's node is not running
}

// diagnostics returns a ROS 1 message with one status, whose value differs each time.
func diagnostics(stamp int64, name string, level byte) []byte {
	number := func(n int64) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
	text := func(s string) []byte { return append(number(int64(len(s))), s...) }
	header := slices.Concat(number(0), number(stamp/1e9), number(stamp%1e9), text(""))
	return slices.Concat(header, number(1), []byte{level}, text(name), text("hot"), text(""), number(1), text("at"), text(fmt.Sprint(stamp)))
}

// startROS starts a robot whose stamps are some time ahead of its bridge's clock.
func (s *faultSite) startROS(condition string, ahead time.Duration) *rosRobot {
	r := new(rosRobot)
	ros := roslivetest.New(s.Rig, roslivetest.Config{})
	ros.Advertise("/scan", "sensor_msgs/LaserScan")
	ros.Advertise("/odom", "nav_msgs/Odometry")
	ros.Advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
	s.Go(func(ctx context.Context) error {
		var lastScan int64
		for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
			now := time.Now().Add(ahead).UnixNano()
			taken := now
			if r.isLate.Load() {
				taken -= int64(scanDelay)
			}
			if taken > lastScan {
				lastScan = taken
				ros.Publish("/scan", ros.Scan(taken, "base_link", 3, 3, 3))
			}
			ros.Publish("/odom", ros.Odometry(now, "odom", "base_link", roslivetest.Pose{}, 0, 0))
			ros.Publish("/diagnostics", diagnostics(now, "lidar", 0))
			if r.hasError.Load() {
				ros.Publish("/diagnostics", diagnostics(now, "motor", 2))
			}
		}
		return nil
	})
	s.start(fmt.Sprintf("[[ros]]\naddress = %q\nrobot = \"r0\"\n", ros.URL) + limitWhen(condition))
	return r
}

func (s *faultSite) wantNeverClear(state string) {
	s.Helper()
	for range 175 {
		if strings.HasPrefix(s.rule(), "clear") {
			s.Fatal("the rule is clear")
		}
		time.Sleep(40 * time.Millisecond)
	}
	s.awaitRule(state)
}

// wantFaultUntilForget expects a state of the rule across two interruptions.
func (s *faultSite) wantFaultUntilForget(state string) {
	s.Helper()
	for range 2 {
		s.interrupt(nothing)
		s.wantNeverClear(state)
	}
	s.forget()
	s.awaitRule("clear")
	s.interrupt(nothing)
	time.Sleep(time.Second)
	s.awaitRule("clear")
}

func TestROSScansStayLate(t *testing.T) {
	eachInterruption(t, "late", allKinds, func(s *faultSite) {
		r := s.startROS(nearWall, 0)
		r.isLate.Store(true)
		time.Sleep(2 * scanDelay)
		for range 2 {
			s.interrupt(nothing)
			s.wantNeverClear("laser:0 is stale")
		}
		r.isLate.Store(false)
		s.awaitRule("clear")
	})
}

// Stamps that are far from the bridge's clock may be a simulation's, so only a growing delay shows.
func TestROSScansOfAnotherClockBecomeLate(t *testing.T) {
	simulateSite(t, "an hour behind", func(s *faultSite) {
		s.startROS(nearWall, -time.Hour).isLate.Store(true)
		time.Sleep(2 * scanDelay)
		s.wantNeverClear("send ROBOT forget")
		s.forget()
		s.awaitRule("clear")
	})
}

func TestROSErrorOutlastsItsNode(t *testing.T) {
	eachInterruption(t, "motor", allKinds, func(s *faultSite) {
		r := s.startROS(motorError, 0)
		r.hasError.Store(true)
		time.Sleep(2 * time.Second)
		s.wantNoWrites()
		r.hasError.Store(false)
		s.wantFaultUntilForget("active")
	})
}
