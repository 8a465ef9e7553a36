//go:build unix

package experiment

import (
	"runtime"
	"syscall"
	"testing"
	"time"

	"callboard/internal/cores"
)

// busyCores returns the CPU time that a function used, divided by its wall time.
func busyCores(b *testing.B, work func()) float64 {
	cpuTime := func() float64 {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return float64(usage.Utime.Nano() + usage.Stime.Nano())
	}
	before := cpuTime()
	began := time.Now()
	work()
	return (cpuTime() - before) / float64(time.Since(began))
}

// BenchmarkSweepUsesAllCores compares a sweep with a busy loop on each core, which shows how much
// CPU time a shared machine has to give.
func BenchmarkSweepUsesAllCores(b *testing.B) {
	c := Config{
		Scenario: in(testWorld(b, "warehouse.world")), Teams: []int{10, 50, 200}, Duration: 5 * time.Second,
		Jobs: runtime.GOMAXPROCS(0), Wander: true, Scatter: true, Measures: []Measure{{Name: "v", Expression: "position.speed"}},
	}
	c.Seeds, _ = ParseSeeds("1-10")
	spin := func(_, _ int) {
		for began := time.Now(); time.Since(began) < 2*time.Second; {
		}
	}
	var used, available float64
	for b.Loop() {
		used += busyCores(b, func() { runAll(b, c) })
		available += busyCores(b, func() { cores.All().Each(c.Jobs, c.Jobs, spin) })
	}
	b.ReportMetric(used/float64(b.N), "cores")
	b.ReportMetric(used/available, "of-available")
}
