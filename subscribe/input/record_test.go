package input_test

import (
	"cmp"
	"math"
	"math/rand/v2"
	"testing"

	"callboard/subscribe/input"
)

// link is a server with a base and a laser at 10 Hz, and its connection to a live record.
type link struct {
	clock     func(now float64) float64   // the server's
	delivery  func(sent float64) float64  // when a message arrives; default: 2 ms later
	stamp     func(clock float64) float64 // of a scan; NaN: none is sent
	baseToo   bool                        // stamp applies to the base as well
	unstamped bool                        // replies carry no clock
	blocking  bool                        // the server answers only after a step
}

// outcome is when the laser was first not current from 5 s on, and whether it was at the end.
type outcome struct {
	from      float64
	fault     input.Fault
	recovered bool
}

func (l link) run(need input.Need) outcome {
	type message struct {
		at, stamp, asked float64
		of               *input.Input
	}
	record := input.Record{Live: true}
	base, laser := &input.Input{Name: "base"}, &input.Input{Name: "laser"}
	record.Add(base)
	record.Add(laser)
	var queue []message
	var out outcome
	steps, asked, answered := 0.0, 0.0, false
	for tick := range 3000 {
		now := float64(tick) / 100
		clock, at := now, now+0.002
		if l.clock != nil {
			clock = l.clock(now)
		}
		if l.delivery != nil {
			at = l.delivery(now)
		}
		stepped := false
		for ; steps <= clock*10+1e-6; steps++ {
			stepped = true
			for _, in := range record.Inputs() {
				stamp := steps / 10
				if l.stamp != nil && (in == laser || l.baseToo) {
					stamp = l.stamp(stamp)
				}
				if !math.IsNaN(stamp) {
					queue = append(queue, message{at: at, stamp: 1 + stamp, of: in})
				}
			}
		}
		if asked > 0 && !answered && (stepped || !l.blocking) {
			reply := message{at: at, stamp: 0.9 + steps/10, asked: asked}
			if l.unstamped {
				reply.stamp = 0
			}
			queue = append(queue, reply)
			answered = true
		}
		for ; len(queue) > 0 && queue[0].at <= now; queue = queue[1:] {
			if m := queue[0]; m.of != nil {
				record.Take(m.of, m.stamp, 1.7e9+now)
			} else {
				record.RoundTrip(1.7e9+m.asked, m.stamp)
				asked, answered = 0, false
			}
		}
		record.Advance(1.7e9 + now)
		if tick%10 == 5 && asked == 0 && record.WantsRoundTrip() {
			asked = now
		}
		expiry := record.Expiry(laser, need)
		out.recovered = expiry.Current()
		if !expiry.Current() && now >= 5 && out.from == 0 {
			out.from, out.fault = now, expiry.Fault
		}
	}
	return out
}

// after returns the identity up to 10 s, and then continues at a rate.
func after(rate float64) func(float64) float64 {
	return func(t float64) float64 { return min(t, 10) + rate*max(0, t-10) }
}

func TestLiveFreshness(t *testing.T) {
	speed := func(rate float64) func(float64) float64 { return func(t float64) float64 { return rate * t } }
	during := func(from, to, value float64) func(float64) float64 {
		return func(t float64) float64 {
			if t > from && t < to {
				return value
			}
			return t
		}
	}
	random := rand.New(rand.NewPCG(1, 1))
	healthy := outcome{recovered: true}
	for name, c := range map[string]struct {
		link          link
		limit, others outcome // others: as the limit by default
	}{
		"healthy":                       {limit: healthy},
		"jitter":                        {link: link{delivery: func(t float64) float64 { return t + 0.3*random.Float64() }}, limit: healthy},
		"a long, constant latency":      {link: link{delivery: func(t float64) float64 { return t + 2 }}, limit: healthy},
		"a clock 3 s ahead":             {link: link{stamp: func(t float64) float64 { return t + 3 }}, limit: healthy},
		"one stamp too far ahead":       {link: link{stamp: during(9.95, 10.05, 10.4)}, limit: healthy},
		"a clock reset":                 {link: link{stamp: func(t float64) float64 { return math.Mod(t, 12) }, baseToo: true}, limit: healthy},
		"a fast simulator":              {link: link{clock: speed(20)}, limit: healthy},
		"a slow simulator":              {link: link{clock: speed(0.5)}, limit: healthy},
		"a very slow simulator":         {link: link{clock: speed(0.1)}, limit: healthy},
		"one that stamps no replies":    {link: link{clock: speed(0.3), unstamped: true}, limit: healthy},
		"one that blocks in a step":     {link: link{clock: speed(0.2), blocking: true}, limit: healthy},
		"one that slows down":           {link: link{clock: after(0.3)}, limit: healthy},
		"a pause":                       {link: link{clock: func(t float64) float64 { return min(t, 10) + max(0, t-20) }}, limit: outcome{10.5, input.Silent, true}, others: healthy},
		"a link at 80 %":                {link: link{delivery: after(1.25)}, limit: outcome{12.5, input.Stale, false}},
		"a link at 10 %":                {link: link{delivery: after(10)}, limit: outcome{10.5, input.Silent, false}},
		"a stalled link":                {link: link{delivery: during(10, 13, 13)}, limit: outcome{10.5, input.Silent, true}},
		"a slow simulator's backlog":    {link: link{clock: speed(0.5), delivery: after(2)}, limit: outcome{12, input.Stale, false}}, // half a simulated second late
		"a dead laser":                  {link: link{stamp: during(10, 99, math.NaN())}, limit: outcome{10.5, input.Silent, false}},
		"a dead robot":                  {link: link{stamp: during(10, 99, math.NaN()), baseToo: true}, limit: outcome{10.5, input.Silent, false}},
		"a frozen laser":                {link: link{stamp: during(10, 20, 10)}, limit: outcome{10.5, input.Stale, true}},
		"a lagging laser":               {link: link{stamp: after(0.5)}, limit: outcome{11, input.Stale, false}},
		"lagging clocks that are ahead": {link: link{stamp: func(t float64) float64 { return 3 + after(0.5)(t) }, baseToo: true}, limit: outcome{11, input.Stale, false}},
		"a backlog inside the server":   {link: link{stamp: after(0.5), baseToo: true}, limit: outcome{11, input.Stale, false}},
	} {
		for realTime, want := range map[bool]outcome{true: c.limit, false: cmp.Or(c.others, c.limit)} {
			got := c.link.run(input.Need{RealTime: realTime})
			if math.Abs(got.from-want.from) > 0.2 || got.fault != want.fault || got.recovered != want.recovered {
				t.Errorf("%s, real time %v: got %+v, want %+v", name, realTime, got, want)
			}
		}
	}
}

func TestDriftIsNoDelay(t *testing.T) {
	var record input.Record
	in := &input.Input{}
	record.Add(in)
	for i := range 100_000 {
		elapsed := float64(i) / 10
		record.Take(in, 1.7e9+elapsed*(1-200e-6), 1.7e9+0.01+elapsed)
		if expiry := record.Expiry(in, input.Need{}); expiry.Left < 0.49 {
			t.Fatalf("after %g s: %+v", elapsed, expiry)
		}
	}
}

func TestUnreadInputIsNotCurrent(t *testing.T) {
	if expiry := new(input.Record).Expiry(&input.Input{}, input.Need{Timeout: 60}); expiry.Current() || expiry.Fault != input.Unread {
		t.Errorf("got %+v", expiry)
	}
}

func TestSlowReplayOfALatentDevice(t *testing.T) {
	record := input.Record{Live: true}
	base, latent := &input.Input{}, &input.Input{}
	record.Add(base)
	record.Add(latent)
	for step := range 100 {
		now := float64(step) / 5
		last := 100 + now/2
		record.Take(base, last, now)
		if step%2 == 0 && step < 4 {
			last -= 0.9
			record.Take(latent, last, now)
		}
		if expiry := record.Expiry(base, input.Need{RealTime: true}); !expiry.Current() {
			t.Fatalf("at %g s: %+v", now, expiry)
		}
		record.RoundTrip(now+0.1, last)
	}
}
