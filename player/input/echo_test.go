package input_test

import (
	"math/rand/v2"
	"testing"

	"callboard/player"
	"callboard/player/input"
)

// askedRobot is a real robot whose server answers at once. Its times are the seconds since its start.
type askedRobot struct {
	input.Record
	base, scanner input.Input
}

func newAskedRobot(isEchoing bool) *askedRobot {
	r := &askedRobot{Record: input.Record{Live: true, Server: input.RealServer, Echoing: isEchoing}}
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

func TestEchoOfAnotherRobotIsNoStep(t *testing.T) {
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
			echoes := []float64{sent, now - 0.3}
			r.reply(echoes[random.IntN(2)], now+0.05)
			if now-sent > 0.8 && r.sees() {
				t.Fatalf("seed %d: a scan of %.2f s ago is current", seed, now-sent)
			}
		}
	}
}

func TestEchoEndsNoStoredDelay(t *testing.T) {
	r := newAskedRobot(true)
	late := input.Baseline{Lag: -900, Late: true}
	r.ExpectBaselines(map[string]input.Baseline{"base": late, "scanner": late})
	for i := range 100 {
		now := float64(i) / 10
		r.sendAll(now-3, now)
		r.reply(now-2.99, now+0.05)
		if r.sees() {
			t.Fatalf("at %.1f s, a scan of 3 s ago is current", now)
		}
	}
}

func TestEchoIsNotTheDeclaredClock(t *testing.T) {
	r := newAskedRobot(true)
	r.scanner.Declared.Clock = player.ServerClock
	for i := range 100 {
		now := float64(i) / 10
		r.sendAll(now, now)
		r.reply(now+2, now+0.05)
		if !r.sees() {
			t.Fatalf("at %.1f s, a new scan is not current", now)
		}
	}
}

func TestShortLossBehindEchoHasRemedy(t *testing.T) {
	r := newAskedRobot(true)
	for i := range 100 {
		now := float64(i) / 10
		clock := max(min(now, 5), now-0.4)
		r.sendAll(clock, now)
		r.reply(clock, now+0.05)
	}
	if !r.scanner.LateSinceRestart() {
		t.Error("forget does not apply to the scanner")
	}
}

func TestSlowScannerReturnsOneStepLate(t *testing.T) {
	const latency, stepAt, step = 0.7, 9.99, 3
	clock := func(now float64) float64 {
		if now > stepAt {
			return now + step
		}
		return now
	}
	r := newAskedRobot(false)
	for i := range 200 {
		now := float64(i) / 10
		r.send(&r.base, clock(now), now)
		if taken := now - latency; taken < stepAt {
			r.send(&r.scanner, clock(taken), now)
		} else if taken-step > stepAt {
			r.send(&r.scanner, clock(taken-step), now)
		}
		r.reply(clock(now+0.05), now+0.05)
	}
	if r.sees() {
		t.Error("a scan that is 3 s later than usual is current")
	}
}
