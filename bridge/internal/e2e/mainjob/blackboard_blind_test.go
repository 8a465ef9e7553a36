package mainjob

import (
	"bufio"
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/iface"
	"callboard/player/server"
)

const (
	wallCondition = "laser.front < 0.8"
	wallSpeed     = 0.3 // m/s
	wallX         = 6.0 // m
)

// scannerRobot drives toward a wall, with a laser that can fail.
type scannerRobot struct {
	rig.Robot
	isSilent atomic.Bool
	isFrozen atomic.Bool // it repeats its last scan
}

func (r *scannerRobot) Attach(p server.Publisher) {
	r.Robot.Attach(&scannerFaults{Publisher: p, robot: r})
}

type scannerFaults struct {
	server.Publisher
	robot     *scannerRobot
	lastScan  any
	lastStamp float64
}

func (f *scannerFaults) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	if a.Interf != player.InterfaceLaser {
		f.Publisher.Publish(a, subtype, stamp, payload)
		return
	}
	if !f.robot.isFrozen.Load() {
		f.lastScan = payload
		f.lastStamp = stamp
	}
	if !f.robot.isSilent.Load() {
		f.Publisher.Publish(a, subtype, f.lastStamp, f.lastScan)
	}
}

// wallSite is a broker with a gateway, and its robot.
type wallSite struct {
	*rig.Site
	robot   *scannerRobot
	player  *rig.Player
	gateway string
}

func newWallSite(site *rig.Site) *wallSite {
	s := &wallSite{Site: site, robot: &scannerRobot{Robot: rig.Robot{Lasers: 1, Wall: wallX}}, gateway: site.FreeAddress()}
	s.player = s.Player(s.robot)
	s.Broker("b1", "[gateway]\nlisten = \""+s.gateway+"\"\n"+s.player.Table("r0")).AwaitRobots(1)
	return s
}

// wallProgram is the manual's wall.c.
type wallProgram struct {
	boardProgram
	isBlocked bool
	causes    string // "": it is not blind
	reports   int
}

// connect subscribes to wallCondition in each group.
func (s *wallSite) connect(groups ...string) *wallProgram {
	conn, err := s.Dial(context.Background(), s.gateway)
	s.Must(err)
	s.Cleanup(func() { conn.Close() })
	p := &wallProgram{boardProgram: boardProgram{t: s.TB.(*testing.T), conn: conn, reader: bufio.NewReader(conn)}}
	p.readBytes(player.BannerSize)
	p.request(player.InterfacePlayer, player.PlayerDatamode, &iface.DeviceDatamodeReq{Mode: player.Pull})
	for _, interf := range []player.Interface{player.InterfacePosition2D, player.InterfaceBlackboard} {
		p.request(player.InterfacePlayer, player.PlayerDev, &iface.DeviceReq{Addr: player.Addr{Interf: interf}, Access: player.AccessOpen})
	}
	for _, group := range groups {
		p.subscribeIn(group)
	}
	return p
}

func (p *wallProgram) subscribeIn(group string) {
	if p.subscribe(wallCondition, group) != player.Ack {
		p.t.Fatalf("the subscription in %s was refused", group)
	}
}

func (p *wallProgram) send(interf player.Interface, kind player.Type, subtype uint8, payload any) {
	raw, err := iface.AppendMessage(nil, player.Header{Addr: player.Addr{Interf: interf}, Type: kind, Subtype: subtype}, payload)
	p.check(err)
	_, err = p.conn.Write(raw)
	p.check(err)
}

func (p *wallProgram) readRound() {
	p.check(p.conn.SetReadDeadline(time.Now().Add(time.Minute)))
	p.send(player.InterfacePlayer, player.Request, player.PlayerData, nil)
	for {
		h, err := player.ParseHeader(p.readBytes(player.HeaderSize))
		p.check(err)
		body := p.readBytes(int(h.Size))
		if h.Type == player.Synch {
			return
		}
		if h.Type == player.Data && h.Interf == player.InterfaceBlackboard {
			p.onUpdate(body)
		}
	}
}

func (p *wallProgram) onUpdate(body []byte) {
	var entry iface.BlackboardEntry
	p.check(iface.Decode(body, &entry))
	if iface.GoString(entry.Group) != "callboard.blind" {
		p.isBlocked = true
		return
	}
	p.causes = iface.GoString(string(entry.Data))
	p.reports++
}

// driveFor runs the program's loop.
func (p *wallProgram) driveFor(duration time.Duration) {
	for end := time.Now().Add(duration); !p.isBlocked && time.Now().Before(end); {
		p.readRound()
		command := &iface.Position2DCmdVel{State: 1}
		if !p.isBlocked && p.causes == "" {
			command.Vel.Px = wallSpeed
		}
		p.send(player.InterfacePosition2D, player.Command, iface.CmdPosition2DVel, command)
	}
	time.Sleep(rig.Period) // the last command is in flight
}

func (s *wallSite) expectBlindStop(p *wallProgram, cause string) {
	s.Helper()
	if !s.robot.IsStopped() || p.isBlocked || !strings.Contains(p.causes, `"cause":"`+cause+`"`) {
		s.Fatalf("speed %v, blocked %v, causes %q; expected a stop because of %s", s.robot.Speed(), p.isBlocked, p.causes, cause)
	}
}

func (s *wallSite) expectArrival(p *wallProgram) {
	s.Helper()
	p.driveFor(time.Minute)
	if gap := wallX - s.robot.X(); !s.robot.IsStopped() || gap < 0.7 || gap > 0.8 {
		s.Errorf("speed %v at %.2f m from the wall; expected a stop at 0.8 m", s.robot.Speed(), gap)
	}
}

func TestBlackboardProgramStopsWhileBlind(t *testing.T) {
	for name, fault := range map[string]struct {
		set   func(r *scannerRobot, isFaulty bool)
		cause string
	}{
		"missing": {func(r *scannerRobot, isFaulty bool) { r.isSilent.Store(isFaulty) }, "silent"},
		"frozen":  {func(r *scannerRobot, isFaulty bool) { r.isFrozen.Store(isFaulty) }, "stale"},
		"late": {func(r *scannerRobot, isFaulty bool) {
			r.DelayLastLaser(0)
			if isFaulty {
				r.DelayLastLaser(1500 * time.Millisecond)
			}
		}, "stale"},
	} {
		rig.SimulateSite(t, name, func(site *rig.Site) {
			s := newWallSite(site)
			p := s.connect("callboard", "callboard.blind")
			p.driveFor(4 * time.Second)
			failedAt := s.robot.X()
			fault.set(s.robot, true)
			p.driveFor(20 * time.Second)
			s.expectBlindStop(p, fault.cause)
			if seconds := (s.robot.X() - failedAt) / wallSpeed; seconds > 2.5 {
				s.Errorf("the robot drove for %.1f s after the fault", seconds)
			}
			fault.set(s.robot, false)
			s.expectArrival(p)
		})
	}
}

func TestBlackboardReportsBlindnessFromTheStart(t *testing.T) {
	for name, pause := range map[string]time.Duration{"at once": 0, "after the broker's report": 5 * time.Second} {
		rig.SimulateSite(t, name, func(site *rig.Site) {
			s := newWallSite(site)
			time.Sleep(5 * time.Second)
			s.robot.isSilent.Store(true)
			time.Sleep(5 * time.Second)
			p := s.connect("callboard")
			time.Sleep(pause)
			p.subscribeIn("callboard.blind")
			p.driveFor(10 * time.Second)
			if x := s.robot.X(); !s.robot.IsStopped() || x > 0.1 {
				s.Fatalf("speed %v after %.2f m without a scanner", s.robot.Speed(), x)
			}
			s.robot.isSilent.Store(false)
			s.expectArrival(p)
		})
	}
}

func TestBlackboardReportsARobotThatIsAway(t *testing.T) {
	rig.Simulate(t, func(t *testing.T) {
		s := newWallSite(rig.NewSite(t))
		p := s.connect("callboard", "callboard.blind")
		p.driveFor(4 * time.Second)
		s.player.Stop()
		latecomer := s.connect("callboard", "callboard.blind")
		time.Sleep(4 * time.Second)
		for _, program := range []*wallProgram{p, latecomer} {
			program.readRound()
			if want := `[{"cause":"away","message":"the robot is away","robots":["r0"]}]`; program.causes != want {
				t.Errorf("the causes are %q, expected %s", program.causes, want)
			}
		}
		s.player.Start()
		s.expectArrival(p)
	})
}

func TestBlackboardReportsBlindnessOnlyOnRequest(t *testing.T) {
	for name, groups := range map[string][]string{"never subscribed": {"callboard"}, "unsubscribed": {"callboard", "callboard.blind"}} {
		rig.SimulateSite(t, name, func(site *rig.Site) {
			s := newWallSite(site)
			p := s.connect(groups...)
			for _, group := range groups[1:] {
				entry := &iface.BlackboardEntry{Key: iface.CString(wallCondition), Group: iface.CString(group)}
				p.request(player.InterfaceBlackboard, iface.ReqBlackboardUnsubscribeFromKey, entry)
			}
			p.driveFor(4 * time.Second)
			s.robot.isSilent.Store(true)
			p.driveFor(5 * time.Second)
			s.robot.isSilent.Store(false)
			s.expectArrival(p)
			if p.reports > 0 {
				s.Errorf("the program received %d blind reports", p.reports)
			}
		})
	}
}
