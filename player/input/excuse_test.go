package input_test

import (
	"math/rand/v2"
	"testing"

	"callboard/player/input"
)

func TestSlowOdometryExcusesNoFastScanner(t *testing.T) {
	const tick, scanTicks = 0.005, 5
	for seed := range uint64(96) {
		random := rand.New(rand.NewPCG(seed, 0))
		odometryTicks := []int{10, 20, 40, 100}[seed%4]
		growth := []float64{0.03, 0.2, 1}[seed/4%3]
		hasServerClock := seed/12%2 == 0
		r := newAskedRobot(false)
		if hasServerClock && seed/24%2 == 1 {
			r.Server = input.SimulatedServer
		}
		replyTicks := 10 + random.IntN(11)
		phase := random.IntN(replyTicks)
		scanned := 0.0
		for i := range 17000 {
			now := float64(i) * tick
			if i%odometryTicks == 0 {
				r.send(&r.base, now, now)
			}
			delay := min(2, growth*max(0, now-8))
			if now > 80+float64(seed)/100 {
				delay = 0
			}
			for scanned+scanTicks*tick <= now-delay+1e-6 {
				scanned += scanTicks * tick
				r.send(&r.scanner, scanned, now)
			}
			if i%replyTicks != phase {
				continue
			}
			if hasServerClock {
				r.reply(now+0.001, now+0.001)
			} else {
				r.reply(-1000, now+0.001)
			}
			if delay > 0.8 && r.sees() || now > 82 && !r.sees() {
				t.Errorf("seed %d: at %.1f s, a scan of %.1f s ago is current: %t", seed, now, delay, r.sees())
				break
			}
		}
	}
}
