package bridge

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Between two collections a broker's heap grows by minGrowth bytes or by
// growthPercent of what is live, whichever is more. Go's own rule, 100 %, collects a
// small heap a hundred times a second under load, and doubles a large one that is idle.
const (
	minGrowth     = 16 << 20
	growthPercent = 50
)

// TuneCollector sets the garbage collector of a process that is a broker, unless GOGC
// and GOMEMLIMIT do. The collector works harder where the process takes more than
// limit, which is limits.memory. What is beyond that is for messages and readings under
// way, which are bounded, and for the heap's own order.
func TuneCollector(limit int64) {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit + limit/8 + 32<<20)
	}
	if os.Getenv("GOGC") == "" {
		setGrowth([]metrics.Sample{{Name: "/gc/heap/live:bytes"}})
	}
}

// setGrowth sets how far the heap may grow, now and after each collection.
func setGrowth(live []metrics.Sample) {
	const minHeap = 4 << 20 // the runtime takes a smaller one for that
	metrics.Read(live)
	debug.SetGCPercent(max(growthPercent, int(100*minGrowth/max(live[0].Value.Uint64(), minHeap))))
	runtime.AddCleanup(new(*byte), setGrowth, live)
}
