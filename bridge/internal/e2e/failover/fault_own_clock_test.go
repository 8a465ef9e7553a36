package failover

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

const (
	ownClock = "[robot.r0]\ndevice.laser.clock = \"own\"\n"
	night    = 70 * time.Second
)

// uptimeRover is a rover whose scanner stamps with a clock of its own.
type uptimeRover struct {
	faultRover
	server   *rig.Player
	zeroedAt atomic.Int64 // ns, Unix, at which that clock was 0
	isAlone  atomic.Bool  // only the scanner reports
}

type uptimeStamper struct {
	server.Publisher
	rover *uptimeRover
}

func (r *uptimeRover) Attach(p server.Publisher) { r.faultRover.Attach(uptimeStamper{p, r}) }

func (p uptimeStamper) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	if a.Interf == player.InterfaceLaser {
		stamp -= float64(p.rover.zeroedAt.Load()) / 1e9
	} else if p.rover.isAlone.Load() {
		return
	}
	p.Publisher.Publish(a, subtype, stamp, payload)
}

func (r *uptimeRover) setUptime(uptime time.Duration) {
	r.zeroedAt.Store(time.Now().Add(-uptime).UnixNano())
}

// rest switches the robot off for a night.
func (r *uptimeRover) rest(nextUptime time.Duration) {
	r.server.Stop()
	time.Sleep(night)
	r.setUptime(nextUptime)
	r.server.Start()
}

func (s *faultSite) serveUptimeRover() *uptimeRover {
	r := new(uptimeRover)
	r.Lasers = 1
	r.Bumpers = 1
	r.setUptime(500 * time.Second)
	r.server = s.Player(r)
	return r
}

func (s *faultSite) startUptimeRover(settings string) *uptimeRover {
	r := s.serveUptimeRover()
	s.start(r.server.Table("r0") + limitWhen(nearWall) + settings)
	return r
}

func TestOwnClockMayChangeOvernight(t *testing.T) {
	for _, uptime := range []time.Duration{5 * time.Second, 510 * time.Second, time.Hour} {
		eachInterruption(t, uptime.String(), "restart crash reconnect", func(s *faultSite) {
			r := s.startUptimeRover(ownClock)
			if s.interruption == "reconnect" {
				r.rest(uptime)
				s.awaitRule("clear")
			} else {
				s.interrupt(func() { r.rest(uptime) })
			}
			s.wantDriving(&r.Robot)
			s.wantDriving(&r.Robot)
			s.interrupt(nothing)
			s.wantDriving(&r.Robot)
		})
	}
}

func TestOwnClockHidesNoFault(t *testing.T) {
	faults := map[string]func(*faultRover){"late": (*faultRover).becomeLate, "frozen": (*faultRover).freeze}
	for name, begin := range faults {
		eachInterruption(t, name, "crash takeover", func(s *faultSite) {
			r := s.startUptimeRover(ownClock)
			s.interrupt(func() { r.rest(5 * time.Second) })
			s.wantDriving(&r.Robot)
			begin(&r.faultRover)
			s.wantStanding(&r.Robot, "laser:0 is stale")
			r.DelayLastLaser(0)
			r.isFrozen.Store(false)
			s.wantDriving(&r.Robot)
		})
	}
}

func TestOwnClockThatFreezesInOutageBlinds(t *testing.T) {
	eachInterruption(t, "frozen", "crash takeover", func(s *faultSite) {
		r := s.startUptimeRover(ownClock)
		s.interrupt(r.freeze)
		s.wantStanding(&r.Robot, "laser:0 is stale")
	})
}

func TestLateOwnClockStaysLateOvernight(t *testing.T) {
	eachInterruption(t, "late", "reconnect", func(s *faultSite) {
		r := s.startUptimeRover(ownClock)
		r.becomeLate()
		reconnect(r.server, func() { time.Sleep(night) })
		s.awaitRule("laser:0 is stale")
		s.wantStanding(&r.Robot, "laser:0 is stale")
	})
}

func TestWhyNamesOwnClock(t *testing.T) {
	eachInterruption(t, "undeclared", "restart reload", func(s *faultSite) {
		r := s.serveUptimeRover()
		s.Use(s.Broker("a", r.server.Table("r0")+limitWhen(nearWall)+"[robot.r0]\n"))
		s.wantStanding(&r.Robot, "laser:0 is stale")
		const line = `device."laser:0".clock = "own"`
		advice := "`" + line + "` to [robot.r0]"
		s.wantAdviceWithoutForget(advice)
		if text := s.advice(nearWall); !strings.Contains(text, advice) {
			s.Fatalf("why says %q of the condition", text)
		}
		var listed []struct {
			ClockWarning string `json:"clock_warning"`
		}
		s.Must(s.GetJSON(s.Active.URL+"/api/robots", &listed))
		if !strings.Contains(listed[0].ClockWarning, advice) {
			s.Fatalf("the status warns of %q", listed[0].ClockWarning)
		}
		s.Edit(s.Active.File, "[robot.r0]\n", "[robot.r0]\n"+line+"\n")
		if s.interruption == "reload" {
			s.Active.Reload()
		} else {
			s.interrupt(nothing)
		}
		s.wantDriving(&r.Robot)
	})
}

func TestVeryLateScannerStaysLateWithoutAWitness(t *testing.T) {
	eachInterruption(t, "90 s", "restart crash", func(s *faultSite) {
		r := s.serveUptimeRover()
		r.zeroedAt.Store(0)
		s.start(r.server.Table("r0") + limitWhen(nearWall))
		s.interrupt(func() { r.zeroedAt.Add(int64(90 * time.Second)) })
		s.wantStanding(&r.Robot, "laser:0 is stale")
		s.interrupt(func() { r.isAlone.Store(true) })
		time.Sleep(2 * time.Second)
		s.wantStanding(&r.Robot, "laser:0 is stale")
	})
}

func TestDeclarationForgivesNoDelayThatTheBrokerSawBegin(t *testing.T) {
	simulateSite(t, "reload", func(s *faultSite) {
		r := &faultRover{Robot: rig.Robot{Lasers: 1}}
		s.start(s.Player(r).Table("r0") + limitWhen(nearWall) + "[robot.r0]\n")
		r.becomeLate()
		s.Edit(s.Active.File, "[robot.r0]\n", ownClock)
		s.Active.Reload()
		s.wantStanding(&r.Robot, "send ROBOT forget")
		r.DelayLastLaser(0)
		s.wantDriving(&r.Robot)
	})
}
