// Package taskqueue keeps the order, deadlines, tombstones and completion rate of
// tasks. It knows nothing about clients, messages or storage.
package taskqueue

import (
	"cmp"
	"slices"
)

// Task is a pointer to a struct that embeds Entry.
type Task interface {
	Number() uint64 // increases in order of acceptance
	Size() int      // in bytes; constant while the task is queued
	Gone() bool     // whether the task was deleted, so that its deadlines can be dropped
	entry() *Entry
}

// Entry is the state that a Queue keeps in each task.
type Entry struct{ waits bool }

//lint:ignore U1000 it implements Task for the structs of other packages that embed Entry
func (e *Entry) entry() *Entry { return e }

// Queued reports whether the task is waiting in a queue.
func (e *Entry) Queued() bool { return e.waits }

// Queue holds waiting tasks. Requeued tasks come before new ones, and each group is
// ordered by number. The zero value is empty.
type Queue struct {
	fresh   []Task // some of which may not wait any more
	first   int    // of fresh
	back    []Task // that have come back; the next one last
	waiting int
	bytes   int // of the bodies that wait
}

// Len returns the number of waiting tasks.
func (q *Queue) Len() int { return q.waiting }

// Bytes returns the total size of the waiting tasks.
func (q *Queue) Bytes() int { return q.bytes }

// Push puts a task at the end.
func (q *Queue) Push(t Task) {
	t.entry().waits = true
	q.fresh = append(q.fresh, t)
	q.waiting++
	q.bytes += t.Size()
}

// Requeue puts a task back that somebody had.
func (q *Queue) Requeue(t Task) {
	t.entry().waits = true
	at, _ := slices.BinarySearchFunc(q.back, t, func(a, b Task) int { return cmp.Compare(b.Number(), a.Number()) })
	q.back = slices.Insert(q.back, at, t)
	q.waiting++
	q.bytes += t.Size()
}

// Drop takes a task out that waits.
func (q *Queue) Drop(t Task) {
	t.entry().waits = false
	q.waiting--
	q.bytes -= t.Size()
	if at := slices.Index(q.back, t); at >= 0 {
		q.back = slices.Delete(q.back, at, at+1)
	}
	q.trim()
}

// trim forgets what does not wait any more.
func (q *Queue) trim() {
	for q.first < len(q.fresh) && !q.fresh[q.first].entry().waits {
		q.fresh[q.first] = nil
		q.first++
	}
	if q.first == len(q.fresh) {
		q.fresh, q.first = q.fresh[:0], 0
		if cap(q.fresh) > 1024 {
			q.fresh = nil
		}
	} else if q.first > 1024 && q.first > len(q.fresh)/2 {
		q.fresh = append(q.fresh[:0], q.fresh[q.first:]...)
		q.first = 0
	}
}

// Take takes the next task out; there is one.
func (q *Queue) Take() Task {
	var t Task
	if n := len(q.back); n > 0 {
		t = q.back[n-1]
		q.back = q.back[:n-1]
	} else {
		q.trim()
		t = q.fresh[q.first]
	}
	t.entry().waits = false
	q.waiting--
	q.bytes -= t.Size()
	q.trim()
	return t
}

// Oldest returns the next task; nil if none waits.
func (q *Queue) Oldest() Task {
	switch {
	case q.waiting == 0:
		return nil
	case len(q.back) > 0:
		return q.back[len(q.back)-1]
	}
	return q.fresh[q.first]
}

// Ahead is how many tasks wait before one.
func (q *Queue) Ahead(t Task) (n int) {
	if !t.entry().waits {
		return 0
	}
	for _, list := range [][]Task{q.fresh[q.first:], q.back} {
		for _, other := range list {
			if other.entry().waits && other.Number() < t.Number() {
				n++
			}
		}
	}
	return n
}
