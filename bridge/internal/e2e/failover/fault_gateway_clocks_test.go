package failover

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

// laggingRobot is a robot whose server's clock can be set, and whose stamps all fall behind that by a delay.
type laggingRobot struct {
	rig.Robot
	lead  atomic.Int64 // ns, of the server's clock
	delay atomic.Int64 // ns
}

type laggingPublisher struct {
	server.Publisher
	robot *laggingRobot
}

func (r *laggingRobot) Attach(p server.Publisher) { r.Robot.Attach(laggingPublisher{p, r}) }

func (p laggingPublisher) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	stamp += time.Duration(p.robot.lead.Load() - p.robot.delay.Load()).Seconds()
	p.Publisher.Publish(a, subtype, stamp, payload)
}

func (s *faultSite) serveLagging(r *laggingRobot) *rig.Player {
	clock := func() float64 { return float64(time.Now().UnixNano()+r.lead.Load()) / 1e9 }
	return s.PlayerWith(server.Config{Drivers: []server.Driver{r}, Clock: clock})
}

// behindSharedPort serves a robot on one gateway port with another server's robots, and returns the table that reads it and one of those.
func (s *faultSite) behindSharedPort(table, otherServer string) string {
	address := s.FreeAddress()
	var tables strings.Builder
	fmt.Fprintf(&tables, "[gateway]\nlisten = %q\n%s", address, table)
	fmt.Fprintf(&tables, "[[player]]\naddress = %q\n[player.robots]\n", otherServer)
	for i := range 256 {
		fmt.Fprintf(&tables, "other%d = [\"position2d:%d\"]\n", i, i)
	}
	s.Broker("g", tables.String()).AwaitRobots(2)
	return fmt.Sprintf("[[player]]\naddress = %q\n[player.robots]\nr0 = ['position2d:0', 'laser:0']\nr1 = ['position2d:1']\n", address)
}

func TestEachRouteKeepsTheServersClock(t *testing.T) {
	routes := map[string]func(s *faultSite, table string) string{
		"direct":  func(_ *faultSite, table string) string { return table },
		"gateway": func(s *faultSite, table string) string { return s.behindGateway("g", table) },
		"shared port": func(s *faultSite, table string) string {
			return s.behindSharedPort(table, s.Player(&rig.Robot{}).Address)
		},
		"shared port and gateway": func(s *faultSite, table string) string {
			return s.behindGateway("h", s.behindSharedPort(table, s.Player(&rig.Robot{}).Address))
		},
	}
	for name, route := range routes {
		simulateSite(t, name, func(s *faultSite) {
			robot := &laggingRobot{Robot: rig.Robot{Lasers: 1}}
			robot.lead.Store(int64(time.Hour))
			s.start(route(s, s.serveLagging(robot).Table("r0")) + limitWhen(nearWall))
			s.wantAlwaysClear()
			growTo(&robot.delay, 2*time.Second)
			s.wantStanding(&robot.Robot, "laser:0 is stale")
			s.Active.Stop()
			robot.lead.Add(int64(2 * time.Second))
			s.Active.Start()
			s.wantStanding(&robot.Robot, "laser:0 is stale")
			robot.delay.Store(0)
			s.wantDriving(&robot.Robot)
			robot.lead.Add(-int64(time.Minute))
			s.wantDriving(&robot.Robot)
		})
	}
}

func TestStalledServerBlindsNoOtherOfItsPort(t *testing.T) {
	simulateSite(t, "shared port", func(s *faultSite) {
		robot := &laggingRobot{Robot: rig.Robot{Lasers: 1}}
		link := s.newSlowLink(s.Player(&rig.Robot{}).Address)
		s.start(s.behindSharedPort(s.serveLagging(robot).Table("r0"), link.address) + limitWhen(nearWall))
		link.delay.Store(int64(time.Minute))
		time.Sleep(time.Second)
		robot.lead.Add(int64(time.Hour))
		s.wantAlwaysClear()
		link.delay.Store(0)
	})
}

func TestKnownDriversNeedNoDeclaration(t *testing.T) {
	for _, driver := range []string{"passthrough", "amcl"} {
		for _, gateways := range []string{"", "g"} {
			simulateSite(t, driver+" "+gateways, func(s *faultSite) {
				robot := &laggingRobot{Robot: rig.Robot{Lasers: 1, Driver: driver}}
				robot.delay.Store(int64(3 * time.Second))
				table := s.serveLagging(robot).Table("r0")
				for id := range strings.FieldsSeq(gateways) {
					table = s.behindGateway(id, table)
				}
				s.start(table + limitWhen(nearWall))
				s.wantAlwaysClear()
				growTo(&robot.delay, 5*time.Second)
				s.wantStanding(&robot.Robot, "send ROBOT forget")
				s.forget()
				s.wantDriving(&robot.Robot)
			})
		}
	}
}
