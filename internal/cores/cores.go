// Package cores runs the parallel parts of a simulation step on goroutines.
package cores

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// Count is a number of threads. It implements sim.Workers.
type Count int

// All returns the number of cores that the process may use.
func All() Count { return Count(runtime.GOMAXPROCS(0)) }

// Len implements sim.Workers.
func (c Count) Len() int { return int(c) }

// Each implements sim.Workers. The caller is worker 0. It waits for items, not for workers,
// so a thread that starts late on a busy machine delays nothing.
func (Count) Each(workers, items int, do func(worker, item int)) {
	var next atomic.Int64
	var left sync.WaitGroup
	left.Add(items)
	batch := 1 + items/(64*workers)
	work := func(worker int) {
		for {
			from := int(next.Add(int64(batch))) - batch
			if from >= items {
				return
			}
			to := min(from+batch, items)
			for item := from; item < to; item++ {
				do(worker, item)
			}
			left.Add(from - to)
		}
	}
	for worker := 1; worker < workers; worker++ {
		go work(worker)
	}
	work(0)
	left.Wait()
}
