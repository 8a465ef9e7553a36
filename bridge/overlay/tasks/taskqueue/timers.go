package taskqueue

import (
	"container/heap"
	"slices"

	"callboard/bridge/overlay/base"
)

// Timers orders task deadlines by time, then by task number. The zero value is empty.
type Timers struct{ heap timerHeap }

// Len returns the number of deadlines.
func (s *Timers) Len() int { return len(s.heap) }

// Next returns the earliest deadline. There must be one.
func (s *Timers) Next() base.Instant { return s.heap[0].at }

type timerHeap []timer

type timer struct {
	at   base.Instant
	task Task
}

// Add sets a deadline for a task.
func (s *Timers) Add(at base.Instant, t Task) {
	h := &s.heap
	*h = append(*h, timer{at, t})
	heap.Fix(h, len(*h)-1)
}

// Take removes the earliest deadline. There must be one.
func (s *Timers) Take() (at base.Instant, t Task) {
	h := &s.heap
	n := len(*h) - 1
	h.Swap(0, n)
	e := (*h)[n]
	(*h)[n] = timer{}
	if *h = (*h)[:n]; n > 0 {
		heap.Fix(h, 0)
	}
	return e.at, e.task
}

// Tidy forgets tasks that have been taken out, when they are most of all.
func (s *Timers) Tidy(living int) {
	h := &s.heap
	if len(*h) < 1024 || len(*h) < 4*living {
		return
	}
	*h = slices.DeleteFunc(*h, func(e timer) bool { return e.task.Gone() })
	heap.Init(h)
}

// Len, Less and Swap implement sort.Interface, and so heap.Interface with two more.
func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool {
	return h[i].at < h[j].at || h[i].at == h[j].at && h[i].task.Number() < h[j].task.Number()
}

func (h timerHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }

// Push and Pop are not used: Add and Take avoid their allocations.
func (h *timerHeap) Push(any) {}

func (h *timerHeap) Pop() any { return nil }
