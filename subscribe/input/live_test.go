package input_test

import (
	"math"
	"testing"

	"callboard/player"
	"callboard/subscribe/input"
)

func TestHealthyScannerIsCurrent(t *testing.T) {
	for name, c := range map[string]struct {
		server input.Server
		pace   float64
		need   input.Need
		stamp  func(clock float64) float64
		from   float64 // s
	}{
		"after it has caught up in part": {input.RealServer, 1, input.Need{}, func(clock float64) float64 {
			delays := []float64{0, 2, 1, 0.2}
			return clock - delays[min(int(clock/5), 3)]
		}, 15.1},
		"on a slow clock": {input.RealServer, 0.3, input.Need{}, func(clock float64) float64 { return clock }, 0},
		"while it repeats a stamp within its timeout": {input.SimulatedServer, 0.5, input.Need{Timeout: 3}, func(clock float64) float64 {
			return math.Floor(clock/2.5) * 2.5
		}, 0},
	} {
		record := input.Record{Live: true, Server: c.server}
		base := &input.Input{Name: "base"}
		scanner := &input.Input{Name: "scanner"}
		record.Add(base)
		record.Add(scanner)
		highest := 0.0
		for i := range 300 {
			elapsed := float64(i) / 10
			clock := elapsed * c.pace
			now := 100 + elapsed
			record.Take(base, 1000+clock, now)
			if stamp := c.stamp(clock); stamp >= highest {
				highest = stamp
				record.Take(scanner, 1000+stamp, now)
			}
			record.Advance(now + 0.05)
			if record.WantsRoundTrip() {
				record.RoundTrip(now+0.05, 1000+clock+0.05*c.pace)
			}
			if expiry := record.Expiry(scanner, c.need); elapsed >= c.from && !expiry.Current() {
				t.Errorf("%s: at %.1f s it has %+v", name, elapsed, expiry)
				break
			}
		}
	}
}

func TestFaultyScannerIsNotCurrent(t *testing.T) {
	for name, c := range map[string]struct {
		server    input.Server
		clock     func(elapsed float64) float64
		taken     func(elapsed float64) float64 // of the scan that is sent then
		baseUntil float64
		from      float64
	}{
		"late, at a step beside a silent base": {input.RealServer, func(elapsed float64) float64 {
			return elapsed + 1.7*math.Floor(elapsed/15.02)
		}, func(elapsed float64) float64 { return max(min(elapsed, 5), elapsed-2) }, 14, 8},
		"late, at a small step and a freeze": {input.RealServer, func(elapsed float64) float64 {
			return min(elapsed, 15) + 0.2*min(1, math.Floor(elapsed/11))
		}, func(elapsed float64) float64 { return max(min(elapsed, 5), elapsed-4) }, 30, 8},
		"frozen in a fast simulator": {input.SimulatedServer, func(elapsed float64) float64 {
			return 5 * elapsed
		}, func(elapsed float64) float64 { return min(elapsed, 15) }, 14, 15.8},
	} {
		record := input.Record{Live: true, Server: c.server}
		base := &input.Input{Name: "base"}
		scanner := &input.Input{Name: "scanner"}
		record.Add(base)
		record.Add(scanner)
		for i := range 300 {
			elapsed := float64(i) / 10
			now := 100 + elapsed
			if elapsed < c.baseUntil {
				record.Take(base, 1000+c.clock(elapsed), now)
			}
			record.Take(scanner, 1000+c.clock(c.taken(elapsed)), now)
			record.Advance(now + 0.05)
			if record.WantsRoundTrip() {
				record.RoundTrip(now+0.05, 1000+c.clock(elapsed+0.05))
			}
			if elapsed >= c.from && record.Expiry(scanner, input.Need{}).Current() {
				t.Errorf("%s: it is current at %.1f s", name, elapsed)
				break
			}
		}
	}
}

// A replay answers with the stamp of its last message. While the base is silent, a scanner
// repeats its last scan and continues 2 s late, so the server's clock seems to be set back.
func TestRepeatedStampInAReplyIsNoStep(t *testing.T) {
	record := input.Record{Live: true, Server: input.RealServer, HasOtherClocks: true}
	base := &input.Input{Name: "base"}
	scanner := &input.Input{Name: "scanner"}
	record.Add(base)
	record.Add(scanner)
	lastStamp := 0.0
	for i := range 150 {
		elapsed := float64(i) / 10
		now := 100 + elapsed
		if elapsed < 6.5 || elapsed >= 7.5 {
			lastStamp = 1000 + elapsed
			record.Take(base, lastStamp, now)
		}
		isLate := elapsed >= 7
		if elapsed <= 5 {
			lastStamp = 1000 + elapsed
			record.Take(scanner, lastStamp, now)
		} else if isLate {
			lastStamp = 1000 + elapsed - 2
			record.Take(scanner, lastStamp, now)
		}
		record.Advance(now + 0.05)
		if i%5 == 0 { // one reply follows the repeated scan
			record.RoundTrip(now+0.05, lastStamp)
		}
		if isLate && record.Expiry(scanner, input.Need{}).Current() {
			t.Fatalf("the late scanner is current at %.1f s", elapsed)
		}
	}
}

func TestStepDuringASilence(t *testing.T) {
	silence := math.NaN()
	// in returns a function of the elapsed time that has an offset before, during and after a silence.
	in := func(before, during, after float64) func(float64) float64 {
		return func(elapsed float64) float64 {
			switch {
			case elapsed < 10:
				return elapsed + before
			case elapsed < 12.5:
				return elapsed + during
			}
			return elapsed + after
		}
	}
	for name, c := range map[string]struct {
		clock, other, silent func(elapsed float64) float64
		isCurrent            bool
	}{
		"it returns with the step":                {in(0, 3, 3), in(0, 3, 3), in(0, silence, 3), true},
		"it returns with a part of the step":      {in(0, 3, 3), in(0, 3, 3), in(0, silence, 1), false},
		"it has a clock of its own":               {in(0, 2, 2), in(0, 2, 2), in(-500, silence, -500), true},
		"another input only ends its lasting lag": {in(0, 0, 0), in(-2, 0, 0), in(0, silence, 0), true},
	} {
		record := input.Record{Live: true, Server: input.RealServer}
		other := &input.Input{Name: "other"}
		silent := &input.Input{Name: "silent"}
		if c.silent(0) != c.clock(0) {
			silent.Declared.Clock = player.OwnClock
		}
		record.Add(other)
		record.Add(silent)
		for i := range 200 {
			elapsed := float64(i) / 10
			now := 100 + elapsed
			record.Take(other, 1000+c.other(elapsed), now)
			if stamp := c.silent(elapsed); !math.IsNaN(stamp) {
				record.Take(silent, 1000+stamp, now)
			}
			record.Advance(now + 0.05)
			if record.WantsRoundTrip() {
				record.RoundTrip(now+0.05, 1000+c.clock(elapsed+0.05))
			}
		}
		if got := record.Expiry(silent, input.Need{}).Current(); got != c.isCurrent {
			t.Errorf("%s: current is %t", name, got)
		}
	}
}

// A looping replay begins each pass on time, even if a device was late at the end of the recording.
func TestLoopEndsTheLagOfItsRecording(t *testing.T) {
	const steps = 100 // of one pass
	record := input.Record{Live: true, Server: input.SimulatedServer}
	base := &input.Input{Name: "base"}
	scanner := &input.Input{Name: "scanner"}
	record.Add(base)
	record.Add(scanner)
	for i := range 3 * steps {
		now := 100 + float64(i)/10
		clock := float64(i%steps) / 10
		record.Take(base, 1000+clock, now)
		record.Take(scanner, 1000+max(min(clock, 5), clock-2), now)
		record.Advance(now + 0.05)
		if record.WantsRoundTrip() {
			record.RoundTrip(now+0.05, 1000+clock+0.05)
		}
		isCurrent := record.Expiry(scanner, input.Need{}).Current()
		if clock < 5 && !isCurrent || clock > 7 && isCurrent {
			t.Fatalf("pass %d, at %.1f s: current is %t", i/steps+1, clock, isCurrent)
		}
	}
}

// A reply that has the stamp of an event says nothing about the devices.
func TestAnEventOnTimeExcusesNoLateScanner(t *testing.T) {
	record := input.Record{Live: true, Server: input.RealServer}
	scanner := &input.Input{Name: "scanner"}
	button := &input.Input{Name: "button", Topic: true, Sparse: true}
	record.Add(scanner)
	record.Add(button)
	record.Take(button, 5000, 100)
	for i := 1; i < 200; i++ {
		now := float64(i) / 10
		delay := min(max(0, now-5)/2, 4)
		record.Take(scanner, 5000+now-delay, 100+now)
		if i == 150 {
			record.Take(button, 5000+now, 100+now)
		}
		record.RoundTrip(100+now, 5000+now)
		if delay > 1 && record.Expiry(scanner, input.Need{}).Current() {
			t.Fatalf("a scan is current at %g s, although it is %g s late", now, delay)
		}
	}
}
