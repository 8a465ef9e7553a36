package rules

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/config"
	"callboard/bridge/recording"
	"callboard/bridge/recording/recorder"
	callboard "callboard/clients/go"
	"callboard/player/iface"
)

// The dock surrounds the origin of r0.
const (
	dockZone = "[zones]\ndock = [[-2, -1], [0, -1], [0, 1], [-2, 1]]\n"
	dock     = dockZone + "[robot.r0]\norigin = [-1, 0, 0]\n#r0\n"
	inDock   = `inside("dock")`
)

// poseWatch is a subscription on one robot.
type poseWatch struct {
	site    *poseSite
	client  *callboard.Client
	matches atomic.Int64
}

func (s *poseSite) watch(robot, condition string) *poseWatch {
	w := &poseWatch{site: s}
	count := func(e callboard.Event) {
		if _, isMatch := e.(*callboard.Notification); isMatch {
			w.matches.Add(1)
		}
	}
	var err error
	w.client, err = s.Connect(s.Context(), callboard.Config{Brokers: []string{s.Active.URL}, Handle: count})
	s.Must(err)
	s.Cleanup(w.client.Close)
	_, err = w.client.Subscribe(s.Context(), callboard.Subscription{ID: "s", Condition: condition, Robots: []string{robot}})
	s.Must(err)
	return w
}

// expect checks whether it matches in the next 5 s, and why it is blind then; "" if it is not.
func (w *poseWatch) expect(wantsMatches bool, wantCause string) {
	w.site.Helper()
	before := w.matches.Load()
	time.Sleep(5 * time.Second)
	causes := w.client.Blind("s")
	hasCause := slices.ContainsFunc(causes, func(c callboard.BlindCause) bool { return c.Cause == wantCause })
	if matches := w.matches.Load() - before; matches > 0 != wantsMatches || !hasCause && (wantCause != "" || len(causes) > 0) {
		w.site.Errorf("%d matches, blind for %+v; want matches: %v, cause %q", matches, causes, wantsMatches, wantCause)
	}
}

// leaveDock stops the robot 4 m from its origin.
func (s *poseSite) leaveDock() {
	s.drive(8 * time.Second)
	time.Sleep(2 * time.Second)
}

func TestSubscriptionsLoseThePoseAfterAReboot(t *testing.T) {
	for name, reboot := range map[string]func(*poseSite){"reboot": (*poseSite).reconnect, "driver restart": func(s *poseSite) { s.robot.restartDriver() }} {
		simulatePose(t, name, func(s *poseSite) {
			s.start(s.Player(&pioneer{}).Table("r1") + "[robot.r1]\norigin = [-1, 1, 0]\n" + dock)
			s.leaveDock()
			docked := s.watch("r0", inDock)
			behind := s.watch("r0", "pose.x < 1")
			ahead := s.watch("r0", "pose.x > 2")
			near := s.watch("r1", "nearest.distance < 2")
			reboot(s)
			docked.expect(false, "no_pose")
			behind.expect(false, "no_pose")
			near.expect(false, "other_robot")
			s.crash()
			time.Sleep(10 * time.Second)
			docked.expect(false, "no_pose")
			s.Send("r0", "set_odometry", s.robot.trueX(), 0, 0)
			ahead.expect(true, "")
			near.expect(false, "")
			if n := docked.matches.Load() + behind.matches.Load() + near.matches.Load(); n > 0 {
				s.Errorf("%d false matches", n)
			}
		})
	}
}

func TestSubscriptionsKeepThePoseAfterAReboot(t *testing.T) {
	for name, c := range map[string]struct {
		text, condition string
		hasLeft         bool
	}{
		"at its origin":     {dock, inDock, false},
		"continue":          {withMeaning(dock, "continue"), "pose.x > 2", true},
		"origin":            {withMeaning(dock, "origin"), inDock, true},
		"without an origin": {dockZone, "pose.x == 0", true},
	} {
		simulatePose(t, name, func(s *poseSite) {
			s.start(c.text)
			time.Sleep(2 * time.Second)
			if c.hasLeft {
				s.leaveDock()
			}
			w := s.watch("r0", c.condition)
			s.reconnect()
			w.expect(true, "")
		})
	}
}

// A query reads the pose from the annotation of each reading.
func TestRecordingLosesThePoseAfterAReboot(t *testing.T) {
	simulatePose(t, "from the Player server", func(s *poseSite) {
		s.robot.odometry = 4
		s.server = s.Player(s.robot)
		settings := config.Robot{Origin: []float64{-1, 0, 0}}
		file := filepath.Join(s.TempDir(), "reboot.mcap")
		source := recorder.Server{Address: s.server.Address, Robot: "r0", Settings: map[string]config.Robot{"r0": settings}, Dial: s.Dial}
		r, err := recorder.New(recorder.Config{Output: file, Servers: []recorder.Server{source}, Logger: s.NewLog("record").Logger()})
		s.Must(err)
		stop := s.Go(r.Run)
		time.Sleep(3 * time.Second)
		s.server.Stop()
		s.server.Start()
		time.Sleep(10 * time.Second)
		stop()
		if got := s.recordedPoses(file, settings); !slices.Equal(got, []string{"3", "unknown"}) {
			s.Errorf("pose.x is %q", got)
		}
	})
}

// recordedPoses returns the changes of pose.x in a recording, with the settings applied again as in a query.
func (s *poseSite) recordedPoses(name string, settings config.Robot) (poses []string) {
	file, err := recording.Open(name)
	s.Must(err)
	defer file.Close()
	reader, err := file.Reader(recording.Options{})
	s.Must(err)
	defer reader.Close()
	for {
		record, err := reader.Next()
		if err == io.EOF {
			return slices.Compact(poses)
		}
		s.Must(err)
		position, isPosition := record.Payload.(*iface.Position2DData)
		if !isPosition {
			continue
		}
		annotation := settings.Annotate(record.Device.Addr, record.Device.Annotation)
		if annotation.Pending {
			poses = append(poses, "unknown")
		} else {
			poses = append(poses, fmt.Sprint(annotation.Correction.X+position.Pos.Px))
		}
	}
}
