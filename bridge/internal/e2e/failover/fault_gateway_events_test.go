package failover

import (
	"sync/atomic"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

// The scanner stands for any device that reports only changes.
func TestEventLostBeforeGateway(t *testing.T) {
	for name, gateways := range map[string][]string{"direct": nil, "one": {"g"}, "two": {"g", "h"}} {
		simulateSite(t, name, func(s *faultSite) {
			robot := &mutedScanner{Robot: rig.Robot{Lasers: 1}}
			source := s.PlayerWith(server.Config{Drivers: []server.Driver{robot}})
			table := source.Table("r0")
			for _, id := range gateways {
				table = s.behindGateway(id, table)
			}
			s.Active = s.Broker("a", table+limitWhen(nearWall)+"[robot.r0]\ndevice.laser.events = true\n")
			time.Sleep(5 * time.Second)
			robot.maySend.Store(true)
			s.awaitRule("clear")
			s.wantDriving(&robot.Robot)
			source.Cable.Unplug()
			time.Sleep(30 * time.Second)
			source.Cable.Plug()
			time.Sleep(30 * time.Second)
			s.wantStanding(&robot.Robot, "laser")
			robot.maySend.Store(true)
			s.awaitRule("clear")
			s.wantDriving(&robot.Robot)
		})
	}
}

// mutedScanner is a robot that sends one scan each time that maySend is set.
type mutedScanner struct {
	rig.Robot
	maySend atomic.Bool
}

type scanGate struct {
	server.Publisher
	maySend *atomic.Bool
}

func (r *mutedScanner) Attach(p server.Publisher) { r.Robot.Attach(scanGate{p, &r.maySend}) }

func (g scanGate) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	if a.Interf != player.InterfaceLaser || g.maySend.Swap(false) {
		g.Publisher.Publish(a, subtype, stamp, payload)
	}
}
