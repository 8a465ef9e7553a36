package input_test

import (
	"math/rand/v2"
	"testing"

	"callboard/subscribe/input"
)

// A server with a full queue drops readings, so the few that arrive are both late and far apart.
func TestReadingsThatABacklogDropsExcuseNoDelay(t *testing.T) {
	record := input.Record{Live: true, Server: input.SimulatedServer}
	scanner := &input.Input{Name: "scanner"}
	record.Add(scanner)
	for i := range 10 {
		record.Take(scanner, float64(i)/10, 100+float64(i)/10)
	}
	const delay, gap = 6, 3 // s
	for stamp := 1.0; stamp < 60; stamp += gap {
		record.Take(scanner, stamp, 100+stamp+delay)
		if record.Expiry(scanner, input.Need{}).Current() {
			t.Fatalf("a scan is current at %g s, although it is %d s late", stamp, delay)
		}
	}
}

func TestASensorWithinItsTimeoutMayLowerItsRate(t *testing.T) {
	record := input.Record{Live: true, Server: input.SimulatedServer}
	sensor := &input.Input{Name: "sensor"}
	record.Add(sensor)
	for stamp := 0.0; stamp < 30; stamp++ {
		record.Take(sensor, stamp, 100+stamp)
	}
	const delay, period = 0.6, 5 // s
	for stamp := 30.0; stamp < 100; stamp += period {
		record.Take(sensor, stamp, 100+stamp+delay)
	}
	if left := record.Expiry(sensor, input.Need{}).Left; left < period {
		t.Errorf("a reading expires after %.1f s, before the next", left)
	}
}

func TestAGrowingBacklogDoesNotExcuseItself(t *testing.T) {
	type phase struct {
		gap, delay float64 // s
		isCurrent  bool    // at its end
	}
	for name, phases := range map[string][]phase{
		"a slow scanner":     {{1, 0, true}, {3, 2.5, true}, {3, 6, false}, {7, 8, false}, {7, 2.5, true}, {7, 0, true}, {1, 0, true}},
		"few drops":          {{1, 0, true}, {1.45, 2.5, true}, {1.45, 4.2, false}},
		"a rate that varies": {{2, 0, true}, {0.1, 0.6, false}, {3, 5, false}},
	} {
		for _, server := range []input.Server{input.SimulatedServer, input.RealServer} {
			record := input.Record{Live: true, Server: server}
			scanner := &input.Input{Name: "scanner"}
			record.Add(scanner)
			stamp := 0.0
			for _, phase := range phases {
				for range 50 {
					stamp += phase.gap
					record.Take(scanner, stamp, 100+stamp+phase.delay)
					record.RoundTrip(100+stamp, stamp) // its reply waits behind the scan
					if phase.delay > 3 && record.Expiry(scanner, input.Need{}).Current() {
						t.Fatalf("%s: a scan is current at %g s, although it is %g s late", name, stamp, phase.delay)
					}
				}
				if got := record.Expiry(scanner, input.Need{}).Current(); got != phase.isCurrent {
					t.Errorf("%s: current is %t after %+v", name, got, phase)
				}
			}
		}
	}
}

// The simulator slows down to a tenth of real time, and answers only between its steps. Its readings then always seem late.
func TestASlowSimulatorsScannerMayLowerItsRate(t *testing.T) {
	record := input.Record{Live: true, Server: input.SimulatedServer}
	base := &input.Input{Name: "base"}
	scanner := &input.Input{Name: "scanner", Ranges: true}
	record.Add(base)
	record.Add(scanner)
	now := 100.0
	for step := range 400 {
		clock := 10 + float64(step)/10
		record.Take(base, clock, now)
		if step%10 == 0 || step < 100 {
			record.Take(scanner, clock, now)
		}
		if step > 50 {
			record.RoundTrip(now-0.99, clock)
		}
		if step > 200 && !record.Expiry(scanner, input.Need{}).Current() {
			t.Fatalf("the scanner is not current at step %d", step)
		}
		if step < 50 {
			now += 0.1
		} else {
			now++
		}
	}
}

func TestAnUnevenSensorDoesNotStayLateByChance(t *testing.T) {
	const delay = 0.7 // s; its usual timeout is twice that
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		record := input.Record{Live: true, Server: input.RealServer}
		sensor := &input.Input{Name: "sensor"}
		record.Add(sensor)
		stamp := 0.0
		lateCount := 0
		for i := range 2000 {
			stamp += 0.1 + 0.5*random.Float64()
			record.Take(sensor, stamp, 100+stamp+delay*float64(min(1, i/100)))
			if !record.Expiry(sensor, input.Need{}).Current() {
				lateCount++
			}
		}
		if lateCount > 100 {
			t.Errorf("seed %d: %d of 2000 readings are late", seed, lateCount)
		}
	}
}
