package input_test

import (
	"fmt"
	"math"
	"testing"

	"callboard/player"
	"callboard/subscribe/input"
)

// lateScanner is a real robot whose scanner begins to fall behind at 10 s. Its server's clock
// freezes and steps at 20 s. Times are in s.
type lateScanner struct {
	period, latency float64
	ownClock        float64 // its lead; 0: it has the server's
	sendsTwice      bool
	delay           float64
	recoversAt      float64 // 0: never
	dropsBacklog    bool    // when it recovers
	freeze, step    float64

	record        input.Record
	base, scanner input.Input
	tick          int
	queue         []float64 // the times of the scans that it has yet to send
}

const ticksPerSecond = 20

func (l *lateScanner) serverClock(at float64) float64 {
	clock := 1000 + at - min(max(at-20, 0), l.freeze)
	if at > 20 {
		clock += l.step
	}
	return math.Round(clock*1e6) / 1e6
}

func (l *lateScanner) runUntil(end float64) {
	if l.tick == 0 {
		l.record.Live = true
		l.record.Server = input.RealServer
		l.base.Name = "base"
		l.scanner.Name = "scanner"
		l.scanner.Ranges = true
		l.record.Add(&l.base)
		l.record.Add(&l.scanner)
	}
	for ; float64(l.tick) < end*ticksPerSecond; l.tick++ {
		now := float64(l.tick) / ticksPerSecond
		if l.tick%2 == 0 {
			l.record.Take(&l.base, l.serverClock(now), 100+now)
		}
		if l.tick%int(l.period*ticksPerSecond) == 0 {
			l.queue = append(l.queue, now)
		}
		l.sendScans(now)
		l.record.Advance(100.02 + now)
		if l.tick%2 == 0 && l.record.WantsRoundTrip() {
			l.record.RoundTrip(100.02+now, l.serverClock(now+0.02))
		}
	}
}

func (l *lateScanner) sendScans(now float64) {
	delay := min(l.delay, max(0, now-10)/2)
	if l.recoversAt > 0 && now >= l.recoversAt {
		delay = 0
	}
	isDue := func() bool { return len(l.queue) > 0 && l.queue[0] <= now-delay-l.latency+1e-9 }
	for isDue() {
		taken := l.queue[0]
		l.queue = l.queue[1:]
		if l.dropsBacklog && isDue() {
			continue
		}
		stamp := l.serverClock(taken)
		if l.ownClock != 0 {
			stamp = 1000 + taken + l.ownClock
		}
		l.record.Take(&l.scanner, stamp, 100+now)
		if l.sendsTwice {
			l.record.Take(&l.scanner, stamp, 100+now)
		}
	}
}

func (l *lateScanner) isCurrent() bool { return l.record.Expiry(&l.scanner, input.Need{}).Current() }

func TestLateScannerStaysLateAcrossAnotherClocksFreeze(t *testing.T) {
	for _, ownClock := range []float64{0.03, -0.713, 2.013, 30} {
		for _, period := range []float64{0.1, 0.4, 1} {
			for _, freeze := range []float64{4, 8} {
				for _, sendsTwice := range []bool{false, true} {
					t.Run(fmt.Sprint(ownClock, period, freeze, sendsTwice), func(t *testing.T) {
						robot := lateScanner{period: period, latency: 0.15, ownClock: ownClock, sendsTwice: sendsTwice, delay: 4, freeze: freeze}
						for now := 19.0; now < 50; now += 0.05 {
							robot.runUntil(now)
							if robot.isCurrent() {
								t.Fatalf("it is current at %.2f s", now)
							}
						}
					})
				}
			}
		}
	}
}

func TestScannerWithALatencyRecoversAfterAFreeze(t *testing.T) {
	for _, latency := range []float64{0, 0.3, 0.4} {
		for _, mayRunAtAnyRate := range []bool{false, true} {
			for _, dropsBacklog := range []bool{false, true} {
				t.Run(fmt.Sprint(latency, mayRunAtAnyRate, dropsBacklog), func(t *testing.T) {
					robot := lateScanner{period: 0.1, latency: latency, delay: 1, recoversAt: 23, dropsBacklog: dropsBacklog, freeze: 0.8}
					robot.record.MayRunAtAnyRate = mayRunAtAnyRate
					robot.runUntil(25)
					if !robot.isCurrent() {
						t.Error("it is not current")
					}
				})
			}
		}
	}
}

func TestScannerThatSkipsAFreezeRecoversByItself(t *testing.T) {
	robot := lateScanner{period: 0.1, latency: 0.3, delay: 4, recoversAt: 23, dropsBacklog: true, freeze: 0.8}
	robot.runUntil(25)
	if !robot.isCurrent() {
		t.Error("it is not current")
	}
}

func TestOnlyADeclarationAcceptsAConstantDifference(t *testing.T) {
	for _, ownClock := range []float64{-4000, -0.7, 0.4, 30} {
		robot := lateScanner{period: 0.1, ownClock: ownClock}
		robot.runUntil(2)
		named, behind := robot.record.OffClock()
		if robot.isCurrent() || named != &robot.scanner || math.Abs(behind+ownClock) > 0.01 {
			t.Errorf("%g s ahead: current %t, named %t, %g s behind", ownClock, robot.isCurrent(), named != nil, behind)
		}
		robot.scanner.Declared.Clock = player.OwnClock
		robot.runUntil(2.2)
		if !robot.isCurrent() || robot.scanner.IsOffClock() {
			t.Errorf("%g s ahead: the declaration has no effect", ownClock)
		}
	}
}

func TestSteadilyLateScannerHasNoRemedy(t *testing.T) {
	for name, robot := range map[string]*lateScanner{
		"a short step":           {step: 0.9},
		"a step of most of it":   {step: 3},
		"a long step":            {step: 1000},
		"a freeze":               {freeze: 2},
		"another clock's freeze": {freeze: 8, ownClock: 2.013},
	} {
		robot.period = 0.1
		robot.delay = 4
		robot.runUntil(40)
		if robot.isCurrent() || robot.scanner.MayHaveLostTime() {
			t.Errorf("%s: current %t, has a remedy %t", name, robot.isCurrent(), robot.scanner.MayHaveLostTime())
		}
	}
}

// ROS publishes a simulation's clock in ticks, so replies repeat it although the sensors go on.
func TestSensorsStayCurrentBesideACoarseClock(t *testing.T) {
	const tick = 0.02
	for _, rate := range []float64{1, 0.31} {
		for _, pause := range []float64{0, 4.2} {
			for phase := range 5 {
				record := input.Record{Live: true, Server: input.RealServer, MayRunAtAnyRate: true}
				sensors := []*input.Input{{Name: "base"}, {Name: "scanner", Ranges: true}}
				periods := []float64{0.04, 0.1}
				due := []float64{1000.01, 1000.05}
				record.Add(sensors[0])
				record.Add(sensors[1])
				clock := 1000.0
				for i := range 3000 {
					now := float64(i) * tick
					if sincePause := now - 20 - float64(phase)*tick; sincePause < 0 || sincePause >= pause {
						clock += tick * rate
					}
					for k, sensor := range sensors {
						if due[k] <= clock {
							record.Take(sensor, due[k], 100+now)
							due[k] += periods[k]
						}
					}
					record.Advance(100.005 + now)
					if i%5 == 0 && record.WantsRoundTrip() {
						record.RoundTrip(100.003+now, math.Floor(clock*10)/10)
					}
				}
				for _, sensor := range sensors {
					if !record.Expiry(sensor, input.Need{}).Current() {
						t.Errorf("rate %g, pause %g s, phase %d: the %s is not current", rate, pause, phase, sensor.Name)
					}
				}
			}
		}
	}
}

// A simulation with a fixed time step reaches the stamp of its pause again after a reset.
func TestStampOfAnEarlierPauseIsCurrent(t *testing.T) {
	const pauseFrom, pauseTo = 120, 170 // tenths of a second
	record := input.Record{Live: true, Server: input.RealServer, MayRunAtAnyRate: true}
	scanner := &input.Input{Name: "scanner", Ranges: true}
	record.Add(scanner)
	for tenth := 1; tenth < pauseTo+2*pauseFrom; tenth++ {
		now := 100 + float64(tenth)/10
		clock := float64(min(tenth, pauseFrom)) / 10
		if tenth > pauseTo {
			clock = float64(tenth-pauseTo) / 10
		}
		if tenth <= pauseFrom || tenth > pauseTo {
			record.Take(scanner, clock, now)
		}
		record.Advance(now + 0.02)
		if record.WantsRoundTrip() {
			record.RoundTrip(now+0.02, clock)
		}
		if tenth > pauseTo+20 && !record.Expiry(scanner, input.Need{}).Current() {
			t.Errorf("the scan of %g s is not current", clock)
		}
	}
}

func TestDeclarationForgivesNoDelayThatBeganLater(t *testing.T) {
	for delay, want := range map[float64]bool{0: true, 4: false} {
		robot := lateScanner{period: 0.1, ownClock: 0.03, delay: delay, step: -30}
		robot.runUntil(25)
		robot.scanner.Declared.Clock = player.OwnClock
		robot.runUntil(26)
		if got := robot.isCurrent(); got != want {
			t.Errorf("%g s late: current is %t", delay, got)
		}
	}
}
