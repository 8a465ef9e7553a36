package failover

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"callboard/bridge/extensions/ros/roslive/roslivetest"
	"callboard/bridge/robots/why"
	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
)

const (
	forgetR0 = "`callboard send r0 forget`"
	anyError = `any(topic("/diagnostics").components, .level >= 2)`
)

// advice returns the reasons and remedies of why. An empty rule asks about the robot's motion.
func (s *faultSite) advice(rule string) (text string) {
	s.Helper()
	question := fmt.Sprintf(`{"robot":"r0","condition":%q}`, rule)
	response, err := s.HTTP().Post(s.Active.URL+"/api/why", "application/json", strings.NewReader(question))
	s.Must(err)
	defer response.Body.Close()
	var answer why.Answer
	s.Must(json.NewDecoder(response.Body).Decode(&answer))
	for _, reason := range answer.Reasons {
		text += reason.Message + ". " + reason.Remedy + "\n"
	}
	return text
}

// wantAdvice returns the advice on the robot's motion. That on its rule must have the parts too.
func (s *faultSite) wantAdvice(parts ...string) (advice string) {
	s.Helper()
	for _, rule := range []string{"guard", ""} {
		advice = s.advice(rule)
		for _, part := range parts {
			if !strings.Contains(advice, part) {
				s.Fatalf("why %s says %q, want %q", rule, advice, part)
			}
		}
	}
	return advice
}

func (s *faultSite) wantAdviceWithoutForget(parts ...string) {
	s.Helper()
	if advice := s.wantAdvice(parts...); strings.Contains(advice, forgetR0) {
		s.Fatalf("why says %q, but forget cannot help", advice)
	}
}

type componentStatus struct {
	name     string
	hardware string
	level    byte
}

func encodeStatuses(stamp int64, statuses []componentStatus) []byte {
	number := func(n int64) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
	text := func(s string) []byte { return append(number(int64(len(s))), s...) }
	message := slices.Concat(number(0), number(stamp/1e9), number(stamp%1e9), text(""), number(int64(len(statuses))))
	for _, status := range statuses {
		message = slices.Concat(message, []byte{status.level}, text(status.name), text("hot"), text(status.hardware), number(0))
	}
	return message
}

// rosRover is a ROS robot whose navigation stack keeps asking for 0.5 m/s.
type rosRover struct {
	site   *faultSite
	bridge *roslivetest.Bridge
	moves  atomic.Int64 // the commands other than stops that have reached its base

	mu         sync.Mutex
	frames     map[string]string // by scan topic
	statuses   []componentStatus
	transforms [][2]string // parent and child
}

func (s *faultSite) newROSRover() *rosRover {
	r := &rosRover{site: s, frames: map[string]string{}}
	r.bridge = roslivetest.New(s.Rig, roslivetest.Config{Published: func(topic, _ string, twist []byte) {
		if topic == "/cmd_vel_safe" && math.Float64frombits(binary.LittleEndian.Uint64(twist)) > 0 {
			r.moves.Add(1)
		}
	}})
	r.advertise("/odom", "nav_msgs/Odometry")
	r.advertise("/cmd_vel", "geometry_msgs/Twist")
	r.advertise("/diagnostics", "diagnostic_msgs/DiagnosticArray")
	r.advertise("/tf", "tf2_msgs/TFMessage")
	r.bridge.SetNodes("/cmd_vel_safe", nil, []string{"/base"})
	r.startScans("/scan", "base_link")
	s.Go(func(ctx context.Context) error {
		for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
			r.report(time.Now().UnixNano())
		}
		return nil
	})
	return r
}

func (r *rosRover) start(rule string) {
	const table = "[[ros]]\naddress = %q\nrobot = \"r0\"\ninput = \"cmd_vel\"\noutput = \"cmd_vel_safe\"\n"
	r.site.start(fmt.Sprintf(table, r.bridge.URL) + rule)
	r.wantDriving()
}

func (r *rosRover) advertise(topic, messageType string) {
	r.bridge.Advertise(topic, messageType)
	r.bridge.SetNodes(topic, []string{topic + "_node"}, nil)
}

func (r *rosRover) report(now int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, edge := range r.transforms {
		r.bridge.Publish("/tf", r.bridge.Transform(now, edge[0], edge[1], roslivetest.Pose{}))
	}
	r.bridge.Publish("/odom", r.bridge.Odometry(now, "odom", "base_link", roslivetest.Pose{}, 0, 0))
	r.bridge.Publish("/cmd_vel", r.bridge.Twist(0.5, 0))
	r.bridge.Publish("/diagnostics", encodeStatuses(now, r.statuses))
	for topic, frame := range r.frames {
		r.bridge.Publish(topic, r.bridge.Scan(now, frame, 3, 3, 3))
	}
}

func (r *rosRover) change(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

func (r *rosRover) startScans(topic, frame string) {
	r.advertise(topic, "sensor_msgs/LaserScan")
	r.change(func() { r.frames[topic] = frame })
}

func (r *rosRover) muteScans(topic string) { r.change(func() { delete(r.frames, topic) }) }

func (r *rosRover) setStatuses(statuses ...componentStatus) {
	r.change(func() { r.statuses = statuses })
}

// drives gives the broker time to settle, and reports whether the base then gets velocities.
func (r *rosRover) drives() bool {
	time.Sleep(4 * time.Second)
	before := r.moves.Load()
	time.Sleep(2 * time.Second)
	return r.moves.Load() > before
}

func (r *rosRover) wantDriving() {
	r.site.Helper()
	if !r.drives() {
		r.site.Fatalf("the robot stands: %s", r.site.advice(""))
	}
}

func (r *rosRover) wantStanding() {
	r.site.Helper()
	if r.drives() {
		r.site.Fatalf("the robot drives; the rule is %s", r.site.rule())
	}
}

// wantFreedByForget also checks that asking frees no robot.
func (r *rosRover) wantFreedByForget(advice ...string) {
	r.site.Helper()
	r.wantStanding()
	r.site.wantAdvice(append(advice, forgetR0)...)
	r.wantStanding()
	r.site.forget()
	r.wantDriving()
}

func TestWhyNamesForgetForNewFrame(t *testing.T) {
	eachInterruption(t, "scan", "restart", func(s *faultSite) {
		r := s.newROSRover()
		r.start(limitWhen(nearWall))
		s.interrupt(func() {
			r.change(func() {
				r.frames["/scan"] = "lidar"
				r.transforms = [][2]string{{"base_link", "lidar"}}
			})
		})
		r.wantStanding()
		s.wantAdviceWithoutForget("frame_id")
		r.wantFreedByForget("laser:0")
	})
}

func TestWhyNamesForgetForEndedScanTopic(t *testing.T) {
	endings := map[string]func(*roslivetest.Bridge){
		"withdrawn":    func(b *roslivetest.Bridge) { b.Unadvertise("/scan2") },
		"no publisher": func(b *roslivetest.Bridge) { b.SetNodes("/scan2", nil, []string{"/bridge"}) },
	}
	for name, end := range endings {
		for _, when := range []string{nearWall, "fleet_count(" + nearWall + ") > 0"} {
			eachInterruption(t, name+" "+when, "none", func(s *faultSite) {
				r := s.newROSRover()
				r.start(limitWhen(when))
				r.startScans("/scan2", "base_link")
				time.Sleep(5 * time.Second)
				r.muteScans("/scan2")
				r.wantStanding()
				s.wantAdviceWithoutForget("laser:1")
				end(r.bridge)
				r.wantFreedByForget("laser:1")
			})
		}
	}
}

func TestWhyNamesNoForgetForNeededScanner(t *testing.T) {
	for name, devices := range map[string]string{"only": "", "selected": "devices = [\"laser:0\"]\n"} {
		eachInterruption(t, name, "none", func(s *faultSite) {
			r := s.newROSRover()
			if devices != "" {
				r.startScans("/scan2", "base_link")
			}
			r.start(limitWhen(nearWall) + devices)
			r.muteScans("/scan")
			r.bridge.Unadvertise("/scan")
			r.wantStanding()
			s.wantAdviceWithoutForget("laser:0")
			s.forget()
			r.wantStanding()
		})
	}
}

func TestWhyNamesForgetForMissingPlayerScanner(t *testing.T) {
	eachInterruption(t, "second", "none", func(s *faultSite) {
		robot := &rig.Robot{Lasers: 2}
		server := s.Player(robot)
		s.start(server.Table("r0") + limitWhen(nearWall))
		reconnect(server, func() { robot.Lasers = 1 })
		s.wantStanding(robot, "no laser:1")
		s.wantAdvice(forgetR0)
		s.wantStanding(robot, "no laser:1")
		s.forget()
		s.wantDriving(robot)
	})
}

func TestWhyNamesForgetForReplacedComponent(t *testing.T) {
	for _, when := range []string{anyError, "!all(topic('/diagnostics').components, .level < 2)", "once(" + anyError + ", 1)"} {
		eachInterruption(t, when, "restart", func(s *faultSite) {
			r := s.newROSRover()
			r.start(limitWhen(when))
			r.setStatuses(componentStatus{"motor", "old-1", 2})
			r.wantStanding()
			s.wantAdviceWithoutForget(`component "motor" (hardware_id "old-1")`)
			s.interrupt(func() { r.setStatuses(componentStatus{"motor", "new-2", 0}) })
			r.wantFreedByForget(`component "motor" (hardware_id "old-1")`)
		})
	}
}

func TestWhyNamesNoForgetWhileAComponentReportsAnError(t *testing.T) {
	for _, name := range []string{"motor", "lidar"} {
		eachInterruption(t, name, "restart", func(s *faultSite) {
			r := s.newROSRover()
			r.start(limitWhen(anyError))
			r.setStatuses(componentStatus{"motor", "old-1", 2}, componentStatus{"battery", "", 1})
			r.wantStanding()
			s.interrupt(func() { r.setStatuses(componentStatus{name, "new-2", 2}) })
			r.wantStanding()
			s.wantAdviceWithoutForget(`(hardware_id "new-2")`)
			if advice := s.advice(""); strings.Contains(advice, "battery") {
				s.Fatalf("why blames a warning that the rule ignores: %s", advice)
			}
			r.setStatuses(componentStatus{name, "new-2", 0})
			r.wantFreedByForget(`(hardware_id "old-1")`)
		})
	}
}

func TestWhyNamesForgetForLostTransform(t *testing.T) {
	eachInterruption(t, "map", "restart", func(s *faultSite) {
		r := s.newROSRover()
		r.change(func() { r.transforms = [][2]string{{"map", "odom"}, {"odom", "base_link"}} })
		r.start(limitWhen("pose.x > 5"))
		s.interrupt(func() { r.change(func() { r.transforms = r.transforms[1:] }) })
		r.wantFreedByForget("map -> odom")
	})
}

func TestWhyNamesForgetAndReleaseForLatchedComponent(t *testing.T) {
	eachInterruption(t, "latch", "restart", func(s *faultSite) {
		r := s.newROSRover()
		r.start(strings.Replace(limitWhen(anyError), "limit = { speed = 0 }", "latch = true", 1))
		r.setStatuses(componentStatus{"motor", "old-1", 2})
		r.wantStanding()
		s.interrupt(func() { r.setStatuses(componentStatus{"motor", "new-2", 0}) })
		r.wantStanding()
		if advice := s.wantAdvice(`component "motor"`, forgetR0); !strings.Contains(advice, "send r0 release") {
			s.Fatalf("why says %q, want a release too", advice)
		}
		s.forget()
		r.wantStanding()
		_, err := s.Client(s.Active).Command(s.Context(), callboard.Command{Robot: "r0", Name: "release"})
		s.Must(err)
		r.wantDriving()
	})
}

func TestForgettingAComponentRenewsNoLatchedMessage(t *testing.T) {
	eachInterruption(t, "permit", "restart", func(s *faultSite) {
		r := s.newROSRover()
		r.bridge.Advertise("/permit", "plant_msgs/Permit", "bool granted")
		r.bridge.SetNodes("/permit", []string{"/permit_node"}, nil)
		r.bridge.Latch("/permit", []byte{1})
		permit := "[[rule]]\nname = 'permit'\nwhen = '!topic(\"/permit\").granted'\nlimit = { speed = 0 }\ntimeout = 60\n"
		r.start(limitWhen(anyError) + permit)
		r.setStatuses(componentStatus{"motor", "old-1", 2})
		time.Sleep(70 * time.Second)
		s.interrupt(func() { r.setStatuses(componentStatus{"motor", "new-2", 0}) })
		r.wantStanding()
		s.forget()
		r.wantStanding()
		s.forget()
		r.wantDriving()
	})
}

func TestWhyNamesForgetForChanceRhythm(t *testing.T) {
	eachInterruption(t, "lift", "none", func(s *faultSite) {
		r := s.newROSRover()
		height := func(metres float64) []byte { return binary.LittleEndian.AppendUint64(nil, math.Float64bits(metres)) }
		r.bridge.Advertise("/lift", "plant_msgs/Lift", "float64 height")
		r.bridge.SetNodes("/lift", []string{"/lift_node"}, nil)
		r.bridge.Latch("/lift", height(0))
		r.start(limitWhen(`topic("/lift").height > 1`))
		for i := range 10 {
			r.bridge.Publish("/lift", height(float64(i+1)/100))
			time.Sleep(200 * time.Millisecond)
		}
		r.wantFreedByForget("reports only changes")
	})
}
