package heaptune

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// minGrowthPercent is how much of the live heap may be allocated between two collections, even above the limit.
const minGrowthPercent = 25

// softLimit sets the runtime's memory limit. It keeps that above the memory that no collection
// can free, because the collector would otherwise run without pause.
type softLimit struct {
	configured int64 // bytes
}

// adjust sets the limit now and after each collection.
func (l *softLimit) adjust() {
	debug.SetMemoryLimit(l.limitFor(readMemory()))
	runtime.AddCleanup(new(*byte), (*softLimit).adjust, l)
}

func (l *softLimit) limitFor(live, overhead int64) int64 {
	return max(l.configured, overhead+live+max(minGrowth, live*minGrowthPercent/100))
}

// readMemory returns the bytes of the live heap, and of stacks, metadata and fragmentation.
func readMemory() (live, overhead int64) {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	overhead = int64(samples[1].Value.Uint64())
	for _, part := range samples[2:] {
		overhead -= int64(part.Value.Uint64())
	}
	return int64(samples[0].Value.Uint64()), overhead
}
