package robots

import (
	"runtime/metrics"
	"time"

	"callboard/bridge/robots/fairness"
)

// usageMeter reads what the process gets of the CPUs.
type usageMeter struct {
	waits  [1]metrics.Sample
	readAt time.Duration
}

func (m *usageMeter) read() fairness.Usage {
	m.waits[0].Name = "/sched/latencies:seconds"
	metrics.Read(m.waits[:])
	waits := m.waits[0].Value.Float64Histogram()
	usage := fairness.Usage{CPUTime: processTime()}
	for i, count := range waits.Counts {
		if waits.Buckets[i] >= fairness.LongWait.Seconds() {
			usage.LongWaits += count
		}
	}
	return usage
}
