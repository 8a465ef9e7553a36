package input_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"callboard/player"
	"callboard/subscribe/input"
)

// askedRobot is a real robot whose server answers at once. Its times are the seconds since its start.
type askedRobot struct {
	input.Record
	base, scanner input.Input
}

func newAskedRobot(isRelayed bool) *askedRobot {
	r := &askedRobot{Record: input.Record{Live: true, Server: input.RealServer, HasOtherClocks: isRelayed}}
	r.base.Name = "base"
	r.scanner.Name = "scanner"
	r.scanner.Ranges = true
	r.Add(&r.base)
	r.Add(&r.scanner)
	r.MeasureLink(0.001)
	return r
}

func (r *askedRobot) send(in *input.Input, clock, now float64) { r.Take(in, 1000+clock, 100+now) }

func (r *askedRobot) sendAll(clock, now float64) {
	r.send(&r.base, clock, now)
	r.send(&r.scanner, clock, now)
}

func (r *askedRobot) reply(clock, now float64) {
	r.Advance(100 + now)
	if r.WantsRoundTrip() {
		r.RoundTrip(100+now, 1000+clock)
	}
}

func (r *askedRobot) sees() bool { return r.Expiry(&r.scanner, input.Need{Prompt: true}).Current() }

func TestRepliesOfAnotherClockShowNoStep(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := newAskedRobot(true)
		sent := 0.0
		for i := range 150 {
			now := float64(i) / 10
			backlog := min(4, 0.8*max(0, now-5))
			for sent+0.1 <= now-backlog+1e-6 {
				sent += 0.1
				r.sendAll(sent, now)
			}
			clocks := []float64{sent, now - 0.3}
			r.reply(clocks[random.IntN(2)], now+0.05)
			if now-sent > 0.8 && r.sees() {
				t.Fatalf("seed %d: a scan of %.2f s ago is current", seed, now-sent)
			}
		}
	}
}

func TestShortLossBehindPassthroughHasRemedy(t *testing.T) {
	r := newAskedRobot(true)
	for i := range 100 {
		now := float64(i) / 10
		clock := max(min(now, 5), now-0.4)
		r.sendAll(clock, now)
		r.reply(clock, now+0.05)
	}
	if !r.scanner.MayHaveLostTime() {
		t.Error("forget does not apply to the scanner")
	}
}

func TestSlowScannerReturnsOneStepLate(t *testing.T) {
	for _, latency := range []float64{0, 0.7, 1.3, 1.9, 2.6} {
		for _, step := range []float64{1.5, 3, 4, 8} {
			if step > 2*latency && seesAfterLateReturn(latency, step) {
				t.Errorf("with a latency of %g s, a scan that is %g s later than usual is current", latency, step)
			}
		}
	}
}

// seesAfterLateReturn stalls a scanner at a step forward of the clock, and lets it return that much later.
func seesAfterLateReturn(latency, step float64) bool {
	const stepAt = 9.99
	clock := func(now float64) float64 {
		if now > stepAt {
			return now + step
		}
		return now
	}
	r := newAskedRobot(false)
	for i := range 300 {
		now := float64(i) / 10
		r.send(&r.base, clock(now), now)
		if taken := now - latency; taken < stepAt {
			r.send(&r.scanner, clock(taken), now)
		} else if taken-step > stepAt {
			r.send(&r.scanner, clock(taken-step), now)
		}
		r.reply(clock(now+0.05), now+0.05)
	}
	return r.sees()
}

func TestStepOfTheScannersClockIsNoRecovery(t *testing.T) {
	for _, behind := range []float64{-2, 0, 2, 3, 600} {
		for _, baseStep := range []float64{0, 3600} {
			t.Run(fmt.Sprint(behind, baseStep), func(t *testing.T) { stepScannersClock(t, behind, baseStep) })
		}
	}
}

// stepScannersClock steps the base's clock, and later that of two scanners, by the delay of one.
func stepScannersClock(t *testing.T, behind, baseStep float64) {
	stepped := func(now, at, step float64) float64 {
		if now > at {
			return now + step
		}
		return now
	}
	r := newAskedRobot(false)
	rear := input.Input{Name: "rear", Ranges: true}
	r.Add(&rear)
	if behind == 0 { // nothing else shows that it is not the server's
		rear.Declared.Clock = player.OwnClock
		r.scanner.Declared.Clock = player.OwnClock
	}
	for i := range 300 {
		now := float64(i) / 10
		delay := min(3, 0.8*max(0, now-10))
		r.send(&r.base, stepped(now, 5, baseStep), now)
		r.send(&rear, stepped(now, 20, 3)-behind, now)
		r.send(&r.scanner, stepped(now-delay, 20, 3)-behind, now)
		r.reply(stepped(now+0.05, 5.06, baseStep), now+0.05)
		if delay > 0.8 && r.sees() {
			t.Fatalf("at %.1f s, a scan of %.1f s ago is current", now, delay)
		}
	}
}

func TestDroppedBacklogBehindPassthroughRecovers(t *testing.T) {
	lagFrom5To10 := func(r *askedRobot, isOnLink bool) {
		for i := 50; i < 100; i++ {
			now := float64(i) / 10
			backlog := min(2, 0.8*(now-5))
			r.sendAll(now-backlog, now)
			if isOnLink {
				r.RoundTrip(100+now-backlog, 1000+now-backlog)
			} else {
				r.reply(now-backlog, now+0.05)
			}
		}
	}
	faults := map[string]func(*askedRobot) (end float64){
		"in the burst after a stall": func(r *askedRobot) float64 {
			for i := range 10 {
				r.sendAll(5+float64(i)/10, 9.9)
				r.reply(5+float64(i)/10, 9.9)
			}
			return 10
		},
		"after round trips have shown it": func(r *askedRobot) float64 {
			lagFrom5To10(r, true)
			return 10
		},
		"in the burst after a delay and a stall": func(r *askedRobot) float64 {
			lagFrom5To10(r, false)
			for i := range 10 {
				r.sendAll(8+float64(i)/10, 14.9)
			}
			return 15
		},
		"in an outage": func(r *askedRobot) float64 {
			lagFrom5To10(r, false)
			return 12
		},
	}
	for name, fault := range faults {
		r := newAskedRobot(true)
		runFrom := func(start float64) {
			for i := range 50 {
				now := start + float64(i)/10
				r.sendAll(now, now)
				r.reply(now, now+0.05)
			}
		}
		runFrom(0)
		runFrom(fault(r))
		if !r.sees() {
			t.Errorf("dropped %s: a new scan is not current", name)
		}
	}
}

func TestStepBehindPassthroughIsNoRecovery(t *testing.T) {
	for _, step := range []float64{2.7, 3, 3.2, 5} {
		r := newAskedRobot(true)
		sent := 0.0
		clock := 0.0
		for i := range 300 {
			now := float64(i) / 10
			backlog := min(3, 0.8*max(0, now-5))
			for sent+0.1 <= now-backlog+1e-6 {
				sent += 0.1
				clock = sent
				if sent > 12 {
					clock += step
				}
				r.sendAll(clock, now)
			}
			r.reply(clock, now+0.05)
			if backlog > 0.8 && r.sees() {
				t.Errorf("step of %g s: at %.1f s, a scan of %.1f s ago is current", step, now, backlog)
				break
			}
		}
		if !r.scanner.MayHaveLostTime() {
			t.Errorf("step of %g s: forget does not apply to the scanner", step)
		}
	}
}

func TestStepBackInAFreezeHidesNoBacklogBehindPassthrough(t *testing.T) {
	r := newAskedRobot(true)
	for tenths := range 200 {
		taken := float64(tenths) / 10
		backlog := min(max(0, taken-5), 3, max(0, (18-taken)/2))
		now := taken + backlog
		scannerClock := min(taken, 5)
		if taken > 7.5 {
			scannerClock = taken - 500
		}
		r.send(&r.base, taken, now)
		r.send(&r.scanner, scannerClock, now)
		r.reply(scannerClock, now)
		if backlog > 0.8 && r.sees() {
			t.Fatalf("at %.1f s, a scan of %.1f s ago is current", now, backlog)
		}
	}
	if !r.sees() {
		t.Error("the scanner is still late after the backlog")
	}
}

// The front scanner is 0.8 s late, and the scanners' clock steps forward during an outage.
// The odometry has another clock, so it cannot show that the front one has recovered.
func TestStepOfTheScannersDuringAReconnect(t *testing.T) {
	t.Run("by the delay, beside a rear scanner", func(t *testing.T) { checkStepDuringAReconnect(t, 0.8, true) })
	t.Run("by half of it", func(t *testing.T) { checkStepDuringAReconnect(t, 0.4, false) })
}

func checkStepDuringAReconnect(t *testing.T, step float64, hasRear bool) {
	const outageFrom, outageTo = 100, 108 // tenths of a second
	record := input.Record{Live: true, Server: input.RealServer}
	var base, front, rear *input.Input
	connect := func() {
		record.Clear()
		record.HasOtherClocks = true
		base = &input.Input{Name: "base"}
		front = &input.Input{Name: "front", Ranges: true}
		rear = &input.Input{Name: "rear", Ranges: true}
		record.Add(base)
		record.Add(front)
		if hasRear {
			record.Add(rear)
		}
	}
	connect()
	for tenth := range 150 {
		now := 100 + float64(tenth)/10
		scannerClock := now
		switch {
		case outageFrom <= tenth && tenth < outageTo:
			continue
		case tenth == outageTo:
			connect()
		}
		if tenth >= outageTo {
			scannerClock += step
		}
		record.Take(base, now+30, now)
		if record.WantsRoundTrip() {
			record.RoundTrip(now, now+30)
		}
		record.Take(front, scannerClock-min(0.8, max(0, float64(tenth-50)/20)), now)
		if hasRear {
			record.Take(rear, scannerClock, now)
		}
		if tenth > 70 && record.Expiry(front, input.Need{}).Current() {
			t.Fatalf("the late scanner is current at %g s", now)
		}
	}
}
