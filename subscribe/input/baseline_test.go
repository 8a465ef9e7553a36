package input_test

import (
	"maps"
	"math/rand/v2"
	"testing"

	"callboard/subscribe/input"
)

// observer is one broker's record of a base and a scanner.
type observer struct {
	input.Record
	base, scanner input.Input
}

func newObserver(server input.Server, stored map[string]input.Baseline) *observer {
	o := &observer{base: input.Input{Name: "base"}, scanner: input.Input{Name: "scanner"}}
	o.Live = true
	o.Server = server
	o.ExpectBaselines(stored)
	o.Add(&o.base)
	o.Add(&o.scanner)
	return o
}

func (o *observer) isCurrent(in *input.Input) bool {
	return o.Expiry(in, input.Need{Prompt: true}).Current()
}

// Brokers whose clocks differ crash at random times, and the robot's clock steps, while the scanner has a fault.
func TestBaselinesAcrossRandomCrashes(t *testing.T) {
	const period, faultFrom, faultUntil, lateTicks = 0.05, 60, 400, 48
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		fault := []string{"none", "late", "frozen"}[seed%3]
		draw := func() int { return 130 + random.IntN(150) }
		crashes := map[int]bool{draw(): true, draw(): true, draw() + 200: true}
		stepAt := draw()
		step := []float64{-3600, -10, -1.5, 1.5, 10, 3600}[random.IntN(6)]
		stampAt := func(tick int) float64 {
			if tick >= stepAt {
				return 1e6 + float64(tick)*period + step
			}
			return 1e6 + float64(tick)*period
		}
		o := newObserver(input.RealServer, nil)
		var stored map[string]input.Baseline
		brokerClock := 1e6
		lastScan := -1
		for tick := range 560 {
			if crashes[tick] {
				o = newObserver(input.RealServer, stored)
				brokerClock += []float64{0, -7, 500}[random.IntN(3)]
			}
			now := brokerClock + float64(tick)*period
			hasFault := fault != "none" && tick >= faultFrom && tick < faultUntil
			taken := tick
			if hasFault {
				taken = map[string]int{"late": tick - lateTicks, "frozen": lastScan}[fault]
			}
			o.Take(&o.base, stampAt(tick), now)
			if taken >= lastScan {
				lastScan = taken
				o.Take(&o.scanner, stampAt(taken), now)
			}
			if hasFault && tick > faultFrom+12 && o.isCurrent(&o.scanner) {
				t.Errorf("seed %d: the %s scanner is current at %d; crashes %v, step %g at %d", seed, fault, tick, crashes, step, stepAt)
				break
			}
			if tick%5 == 0 {
				stored = o.Baselines()
			}
			if tick == 559 && (!o.isCurrent(&o.base) || !o.isCurrent(&o.scanner)) {
				t.Errorf("seed %d: no recovery from %s; crashes %v, step %g at %d: %v", seed, fault, crashes, step, stepAt, stored)
			}
		}
	}
}

func TestBaselinesOfFastSimulationAreConstant(t *testing.T) {
	for _, server := range []input.Server{input.RealServer, input.SimulatedServer} {
		o := newObserver(server, nil)
		o.MayRunAtAnyRate = true
		var previous map[string]input.Baseline
		for tick := range 500 {
			o.Take(&o.base, float64(tick)/10, 1e6+float64(tick)/50)
			o.Take(&o.scanner, float64(tick)/10, 1e6+float64(tick)/50)
			got := o.Baselines()
			if tick > 20 && (len(got) != 2 || !maps.Equal(got, previous)) {
				t.Fatalf("server %d, tick %d: got %v after %v", server, tick, got, previous)
			}
			previous = got
		}
	}
}
