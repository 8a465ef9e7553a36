package failover

import (
	"sync/atomic"
	"testing"
	"time"

	callboard "callboard/clients/go"
	"callboard/internal/testing/rig"
	"callboard/player"
	"callboard/player/server"
)

const (
	scanDelay = 2400 * time.Millisecond
	allKinds  = "crash restart reload rename takeover"
)

// faultRover is a robot whose clock can step, and whose scanner can freeze.
type faultRover struct {
	rig.Robot
	step     atomic.Int64 // s
	isFrozen atomic.Bool
}

type restamper struct {
	server.Publisher
	rover    *faultRover
	lastScan float64
}

func (r *faultRover) Attach(p server.Publisher) { r.Robot.Attach(&restamper{Publisher: p, rover: r}) }

func (p *restamper) Publish(a player.Addr, subtype uint8, stamp float64, payload any) {
	stamp += float64(p.rover.step.Load())
	if a.Interf == player.InterfaceLaser {
		if p.rover.isFrozen.Load() {
			stamp = p.lastScan
		}
		p.lastScan = stamp
	}
	p.Publisher.Publish(a, subtype, stamp, payload)
}

func (s *faultSite) startRover(driver string) *faultRover {
	r := &faultRover{Robot: rig.Robot{Lasers: 1, Driver: driver}}
	clock := func() float64 { return float64(time.Now().UnixNano())/1e9 + float64(r.step.Load()) }
	s.start(s.PlayerWith(server.Config{Drivers: []server.Driver{r}, Clock: clock}).Table("r0") + limitWhen(nearWall))
	return r
}

func (r *faultRover) becomeLate() {
	r.DelayLastLaser(scanDelay)
	time.Sleep(scanDelay + time.Second)
}

func (r *faultRover) freeze() {
	r.isFrozen.Store(true)
	time.Sleep(time.Second)
}

func TestLateScannerStaysLate(t *testing.T) {
	for _, driver := range []string{"p2os", "stage"} {
		eachInterruption(t, driver, allKinds, func(s *faultSite) {
			r := s.startRover(driver)
			r.becomeLate()
			for range 2 {
				s.interrupt(nothing)
				s.wantStanding(&r.Robot, "laser:0 is stale")
			}
			r.DelayLastLaser(0)
			s.wantDriving(&r.Robot)
		})
	}
}

func TestForgetAcceptsNoDelayThatRepliesShow(t *testing.T) {
	eachInterruption(t, "late in the outage", "crash takeover", func(s *faultSite) {
		r := s.startRover("")
		s.interrupt(r.becomeLate)
		s.wantStanding(&r.Robot, "laser:0 is stale")
		s.wantAdviceWithoutForget("if it has its own clock and is not late")
		client := s.Client(s.Active)
		defer client.Close()
		if _, err := client.Command(s.Context(), callboard.Command{Robot: "r0", Name: "forget"}); err == nil {
			s.Fatal("forget found something to drop")
		}
		s.wantStanding(&r.Robot, "laser:0 is stale")
	})
}

func TestFrozenScannerIsNeverFresh(t *testing.T) {
	for _, driver := range []string{"p2os", "stage"} {
		eachInterruption(t, driver, "crash takeover", func(s *faultSite) {
			r := s.startRover(driver)
			for range 2 {
				s.interrupt(r.freeze)
				s.wantStanding(&r.Robot, "laser:0 is stale")
			}
			r.isFrozen.Store(false)
			s.wantDriving(&r.Robot)
		})
	}
}

func TestClockStepInOutage(t *testing.T) {
	for name, seconds := range map[string]int64{"back": -10, "forward": 10, "reboot": -1e9} {
		eachInterruption(t, name, "crash", func(s *faultSite) {
			r := s.startRover("")
			r.becomeLate()
			s.interrupt(func() { r.step.Add(seconds) })
			s.wantStanding(&r.Robot, "laser:0 is stale")
			s.interrupt(func() {
				r.DelayLastLaser(0)
				r.step.Add(seconds / 2)
			})
			s.wantDriving(&r.Robot)
		})
	}
}

func TestDelaysCauseNoWrites(t *testing.T) {
	eachInterruption(t, "late", "crash", func(s *faultSite) {
		r := s.startRover("")
		s.wantNoWrites()
		r.becomeLate()
		time.Sleep(2 * time.Second)
		s.wantNoWrites()
	})
}
