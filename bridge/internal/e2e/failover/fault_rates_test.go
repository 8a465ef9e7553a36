package failover

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

// slowOdometry is a robot that reports its position less often than it scans, over a link with jitter.
type slowOdometry struct {
	rig.Robot
	scansPerPosition int
}

func (r *slowOdometry) Attach(p server.Publisher) {
	r.Robot.Attach(&thinningPublisher{Publisher: p, keepsOneIn: r.scansPerPosition, random: rand.New(rand.NewPCG(1, 0))})
}

type thinningPublisher struct {
	server.Publisher
	keepsOneIn, positions int
	random                *rand.Rand
}

func (p *thinningPublisher) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	if a.Interf == player.InterfacePosition2D {
		p.positions++
		time.Sleep(time.Duration(p.random.IntN(30)) * time.Millisecond)
		if p.positions%p.keepsOneIn != 0 {
			return
		}
	}
	p.Publisher.Publish(a, subtype, stamp, payload)
}

func TestLateScannerStaysLateBesideSlowOdometry(t *testing.T) {
	for _, scans := range []int{1, 2, 3, 4, 8} {
		simulateSite(t, fmt.Sprint(scans), func(s *faultSite) {
			robot := &slowOdometry{Robot: rig.Robot{Lasers: 1}, scansPerPosition: scans}
			s.start(s.Player(robot).Table("r0") + limitWhen(nearWall))
			s.wantAlwaysClear()
			s.wantDriving(&robot.Robot)
			for i := range 100 {
				robot.DelayLastLaser(time.Duration(i) * 10 * time.Millisecond)
				time.Sleep(40 * time.Millisecond)
			}
			for range 30 {
				s.wantStanding(&robot.Robot, "laser:0 is stale")
			}
			robot.DelayLastLaser(0)
			s.wantDriving(&robot.Robot)
		})
	}
}
