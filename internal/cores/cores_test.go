package cores

import (
	"runtime"
	"sync/atomic"
	"testing"
)

func TestEachItemOnce(t *testing.T) {
	for _, items := range []int{0, 1, 7, 1001} {
		for workers := 1; workers <= 5; workers++ {
			calls, busy := make([]atomic.Int32, items), make([]atomic.Bool, workers)
			Count(5).Each(workers, items, func(worker, item int) {
				if busy[worker].Swap(true) {
					t.Errorf("worker %d has two items at once", worker)
				}
				runtime.Gosched()
				calls[item].Add(1)
				busy[worker].Store(false)
			})
			for item := range calls {
				if n := calls[item].Load(); n != 1 {
					t.Fatalf("%d workers: item %d of %d was done %d times", workers, item, items, n)
				}
			}
		}
	}
}
