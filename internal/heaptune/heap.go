// Package heaptune sets the garbage collector and the huge pages of a long-running process.
package heaptune

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Between two collections a broker's heap grows by minGrowth bytes or by
// growthPercent of what is live, whichever is more. Go's own rule, 100 %, collects a
// small heap a hundred times a second under load, and doubles a large one that is idle.
// A size that was needed holds for keepPeak: the next burst would have to get the pages
// from the system again.
const (
	minGrowth     = 16 << 20
	growthPercent = 50
	keepPeak      = 5 * time.Second
)

// hugePageSettings is where Linux shows its settings for transparent huge pages.
const hugePageSettings = "/sys/kernel/mm/transparent_hugepage"

// TuneCollector sets the garbage collector of a process that is a broker, unless GOGC
// and GOMEMLIMIT do. The collector works harder where the process takes more than
// limit, which is limits.memory. What is beyond that is for messages and readings under
// way, which are bounded, and for the heap's own order.
func TuneCollector(limit int64) {
	if os.Getenv("GOMEMLIMIT") == "" {
		(&softLimit{configured: limit + limit/8 + 32<<20}).adjust()
	}
	if os.Getenv("GOGC") == "" {
		useHugePages(hugePageSettings, minGrowth)
		(&heapPacer{live: []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/stack:bytes"}, {Name: "/gc/scan/globals:bytes"}}}).pace()
	}
}

// heapPacer sets how far the heap may grow.
type heapPacer struct {
	live   []metrics.Sample // what the runtime takes its percent of
	peak   uint64           // the largest size that was wanted lately, bytes
	peakAt time.Time
}

// pace does so now and after each collection.
func (p *heapPacer) pace() {
	metrics.Read(p.live)
	var live uint64
	for _, part := range p.live {
		live += part.Value.Uint64()
	}
	debug.SetGCPercent(p.percent(live, time.Now()))
	runtime.AddCleanup(new(*byte), (*heapPacer).pace, p)
}

// percent returns by how much a heap of so many live bytes may grow.
func (p *heapPacer) percent(live uint64, now time.Time) int {
	const minHeap = 4 << 20 // the runtime takes a smaller one for that
	live = max(live, minHeap)
	if want := live + max(minGrowth, live*growthPercent/100); want >= p.peak || now.Sub(p.peakAt) > keepPeak {
		p.peak, p.peakAt = want, now
	}
	return int(100 * (p.peak - live) / live)
}
