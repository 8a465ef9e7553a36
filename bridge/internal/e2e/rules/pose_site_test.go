package rules

import (
	"context"
	"math"
	"strings"
	"sync"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

// The gate begins 2 m from where r0 starts.
const (
	gate   = "[zones]\ngate = [[1, -1], [3, -1], [3, 2], [1, 2]]\n[robot.r0]\norigin = [-1, 0, 0]\n#r0\n"
	door   = gate + "[[rule]]\nname = 'door'\nwhen = 'inside(\"gate\")'\nlimit = { forward = 0 }\n"
	atDoor = 2
	remedy = "callboard send r0 set_odometry X Y YAW"
)

// withMeaning gives r0 a value for zeroed_odometry.
func withMeaning(text, meaning string) string {
	return strings.Replace(text, "[robot.r0]\n", "[robot.r0]\nzeroed_odometry = '"+meaning+"'\n", 1)
}

// pioneer drives along x. When its last client leaves, it stops and zeroes its odometry.
type pioneer struct {
	keepsOdometry bool
	refusesToSet  bool
	ignoresSet    bool
	hasLocalizer  bool
	heading       float64 // of its odometry frame against its travel; no zeroing changes it
	publisher     server.Publisher

	mu       sync.Mutex
	x        float64
	odometry float64
	speed    float64

	zeroReadings int // the next so many are all 0
}

func (p *pioneer) Devices() []server.DeviceInfo {
	devices := []server.DeviceInfo{{Interf: player.InterfacePosition2D, Driver: "p2os"}}
	if p.hasLocalizer {
		devices = append(devices, server.DeviceInfo{Interf: player.InterfaceLocalize, Driver: "amcl"})
	}
	return devices
}

func (p *pioneer) Attach(publisher server.Publisher) { p.publisher = publisher }

func (p *pioneer) Open(player.Addr) error { return nil }

func (p *pioneer) Close(player.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.speed = 0
	if !p.keepsOdometry {
		p.odometry = 0
	}
}

func (p *pioneer) Handle(c *server.Call) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if velocity, ok := c.Payload.(*iface.Position2DCmdVel); ok {
		p.speed = velocity.Vel.Px
	} else if set, ok := c.Payload.(*iface.Position2DSetOdomReq); ok && !p.refusesToSet {
		if !p.ignoresSet {
			p.odometry = set.Pose.Px
		}
		c.Ack(nil)
	} else if c.Header.Subtype == iface.ReqPosition2DResetOdom {
		p.odometry = 0
		c.Ack(nil)
	} else {
		c.Nack(nil)
	}
}

func (p *pioneer) Run(ctx context.Context) error {
	defer p.Close(player.Addr{})
	for ticks := time.Tick(rig.Period); ctx.Err() == nil; <-ticks {
		p.publisher.Publish(player.Addr{Interf: player.InterfacePosition2D}, iface.DataPosition2DState, float64(time.Now().UnixMicro())/1e6, p.advance())
	}
	return nil
}

func (p *pioneer) advance() *iface.Position2DData {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.x += p.speed * rig.Period.Seconds()
	p.odometry += p.speed * rig.Period.Seconds()
	if p.zeroReadings > 0 {
		p.zeroReadings--
		return &iface.Position2DData{}
	}
	sin, cos := math.Sincos(p.heading)
	return &iface.Position2DData{Pos: iface.Pose2D{Px: p.odometry * cos, Py: p.odometry * sin, Pa: p.heading}, Vel: iface.Pose2D{Px: p.speed}}
}

// localize reports the true pose of a robot that started at x = -1.
func (p *pioneer) localize() {
	estimate := &iface.LocalizeData{Hypoths: []iface.LocalizeHypoth{{Mean: iface.Pose2D{Px: p.trueX() - 1}, Alpha: 1}}}
	p.publisher.Publish(player.Addr{Interf: player.InterfaceLocalize}, iface.DataLocalizeHypoths, float64(time.Now().UnixMicro())/1e6, estimate)
}

func (p *pioneer) change(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

// restartDriver zeroes x and y on a connection that lasts.
func (p *pioneer) restartDriver() { p.change(func() { p.odometry = 0 }) }

func (p *pioneer) carryHome() { p.change(func() { p.x = 0 }) }

func (p *pioneer) trueX() float64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.x
}

// poseSite is the robot r0 and its broker.
type poseSite struct {
	*rig.Site
	robot  *pioneer
	server *rig.Player
}

func simulatePose(t *testing.T, name string, test func(*poseSite)) {
	rig.SimulateSite(t, name, func(s *rig.Site) { test(&poseSite{Site: s, robot: &pioneer{}}) })
}

func (s *poseSite) start(text string) {
	s.server = s.Player(s.robot)
	s.Use(s.Broker("b", s.server.Table("r0")+text))
	s.Active.AwaitRobots(1)
}

// drive keeps asking for 0.5 m/s.
func (s *poseSite) drive(duration time.Duration) {
	client := s.Client(s.Active)
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		_ = rig.Drive(client, "r0", 0.5, 300*time.Millisecond) // the true position judges
	}
}

func (s *poseSite) expectToStand() {
	s.Helper()
	before := s.robot.trueX()
	s.drive(3 * time.Second)
	if x := s.robot.trueX(); x != before {
		s.Fatalf("it drove from %.2f to %.2f", before, x)
	}
}

func (s *poseSite) expectToReach(want float64) {
	s.Helper()
	s.drive(7 * time.Second)
	if x := s.robot.trueX(); math.Abs(x-want) > 0.2 {
		s.Fatalf("it is at %.2f, want %.2f: %s", x, want, s.Why("r0"))
	}
}

func (s *poseSite) expectRemedy(words string, want bool) {
	s.Helper()
	if answer := s.Why("r0"); strings.Contains(answer, words) != want {
		s.Fatalf("why names the remedy: %v, want %v: %s", !want, want, answer)
	}
}

func (s *poseSite) disconnectFor(absence time.Duration) {
	s.server.Stop()
	time.Sleep(absence)
	s.server.Start()
	s.Active.AwaitRobots(1)
}

func (s *poseSite) reconnect() { s.disconnectFor(2 * time.Second) }

func (s *poseSite) reload() {
	s.Edit(s.Active.File, "#r0", "max_speed = 0.9")
	s.Active.Reload()
}

func (s *poseSite) restart() {
	s.Active.Stop()
	s.startAfter(time.Second)
}

func (s *poseSite) crash() {
	s.Active.Kill()
	s.startAfter(time.Second)
}

func (s *poseSite) startAfter(pause time.Duration) {
	time.Sleep(pause)
	s.Active.Start()
	s.Active.AwaitRobots(1)
}

func poseInterruptions() map[string]func(*poseSite) {
	return map[string]func(*poseSite){"reconnect": (*poseSite).reconnect, "reload": (*poseSite).reload, "restart": (*poseSite).restart, "crash": (*poseSite).crash}
}
