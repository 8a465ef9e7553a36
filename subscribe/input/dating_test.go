package input_test

import (
	"testing"

	"callboard/player"
	"callboard/subscribe/input"
)

// countProbes runs a robot for a minute, and returns how often it asks after its first five seconds.
func countProbes(server input.Server, replyLead float64, send func(r *askedRobot, now float64)) (probes int) {
	r := newAskedRobot(false)
	r.Server = server
	for i := range 600 {
		now := float64(i) / 10
		send(r, now)
		r.Advance(100 + now + 0.05)
		if now > 5 && r.WantsRoundTrip() {
			probes++
		}
		r.reply(now+replyLead, now+0.05)
	}
	return probes
}

func TestOnlyDoubtCausesProbes(t *testing.T) {
	healthy := func(r *askedRobot, now float64) { r.sendAll(now, now) }
	late := func(r *askedRobot, now float64) {
		r.send(&r.base, now, now)
		r.send(&r.scanner, now-2, now)
	}
	for name, c := range map[string]struct{ got, least, most int }{
		"a healthy robot":               {countProbes(input.RealServer, 0.05, healthy), 0, 0},
		"a late scanner":                {countProbes(input.RealServer, 0.05, late), 250, 300},
		"a simulator":                   {countProbes(input.SimulatedServer, 0, healthy), 0, 0},
		"one that answers a step ahead": {countProbes(input.SimulatedServer, 0.1, healthy), 0, 0},
		"its late scanner":              {countProbes(input.SimulatedServer, 0, late), 0, 0},
	} {
		if c.got < c.least || c.got > c.most {
			t.Errorf("%s: %d probes, want %d to %d", name, c.got, c.least, c.most)
		}
	}
}

func TestClockThatIsAheadHidesNoDelay(t *testing.T) {
	for _, server := range []input.Server{input.RealServer, input.SimulatedServer} {
		r := newAskedRobot(false)
		r.Server = server
		for i := range 400 {
			now := float64(i) / 10
			delay := min(3, max(0, now-10)/2)
			r.send(&r.base, now, now)
			r.send(&r.scanner, now+3-delay, now)
			r.reply(now+0.01, now+0.01)
			if now > 2 && (r.sees() || !r.scanner.IsOffClock() || !r.Expiry(&r.base, input.Need{}).Current()) {
				t.Fatalf("server %d, at %.1f s: current %t, off its clock %t", server, now, r.sees(), r.scanner.IsOffClock())
			}
		}
	}
}

// The scanner's stamps leap as if it had recovered, and no other device shows the step.
func TestRecoveryIsCheckedAgainstTheClock(t *testing.T) {
	r := newAskedRobot(false)
	for i := range 200 {
		now := float64(i) / 10
		clock := now
		if i >= 101 {
			clock += 2
		}
		r.send(&r.scanner, clock-2, now)
		r.reply(clock+0.01, now+0.01)
		if now > 11 && r.sees() {
			t.Fatalf("it is current at %.1f s", now)
		}
	}
}

func TestEventStaysCurrentWhateverItsDate(t *testing.T) {
	for _, isDeclared := range []bool{false, true} {
		r := newAskedRobot(false)
		button := &input.Input{Name: "button", Switch: true, Declared: player.Declaration{Events: isDeclared}}
		r.Add(button)
		for i := range 300 {
			now := float64(i) / 10
			clock := now
			if now > 10 {
				clock -= 5
			}
			r.sendAll(clock, now)
			switch i {
			case 2: // it repeats its latest change
				r.send(button, -500, now)
			case 120: // the clock has shown this stamp before
				r.send(button, clock, now)
			}
			r.reply(clock+0.01, now+0.01)
			if expiry := r.Expiry(button, input.Need{Timeout: 100}); i >= 2 && !expiry.Current() {
				t.Fatalf("declared %t, at %.1f s: %+v", isDeclared, now, expiry)
			}
		}
	}
}

// A robot without a real-time clock continues from its shutdown.
func TestClockThatLostANightBlindsNoSensor(t *testing.T) {
	r := newAskedRobot(false)
	for _, night := range []float64{0, 36000} {
		for i := range 50 {
			clock := min(night, 30) + float64(i)/10
			r.sendAll(clock, night+float64(i)/10)
			r.reply(clock+0.01, night+float64(i)/10+0.01)
			if i > 1 && !r.sees() {
				t.Fatalf("scan %d after %g s is not current", i, night)
			}
		}
	}
}
