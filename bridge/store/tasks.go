package store

import (
	"cmp"
	"encoding/binary"
	"slices"

	"go.etcd.io/bbolt"

	"callboard/bridge/overlay/api"
)

// A task is up to three records, each in a bucket of its own, by the task's number.
const (
	partTask = iota
	partHeld
	partAnswer
	taskParts
)

var taskBuckets = [taskParts][]byte{bucketTasks, bucketHeld, bucketAnswers}

// taskState is what the store has of a task. Most tasks end between two commits, and
// never reach the database.
type taskState struct {
	taskChange
	stored   [taskParts]bool // in the database, or in a plan
	answered bool
	place    int // in dirtyTasks, from 1; 0: it is not there
}

// taskChange is what the database lacks of a task.
type taskChange struct {
	number uint64
	born   uint64 // counts the index's tasks
	put    [taskParts]api.Record
	remove [taskParts]bool
}

// task follows what becomes of a task: whose hands it is in until it is answered, and
// then its answer.
func (x *index) task(r api.Record) {
	switch r := r.(type) {
	case *api.TaskRecord:
		if x.tasks[r.Number] == nil {
			x.born++
			t := &taskState{taskChange: taskChange{number: r.Number, born: x.born}}
			x.tasks[r.Number] = t
			x.touch(t).put[partTask] = r
		}
	case *api.TaskHeldRecord:
		if t := x.tasks[r.Number]; t != nil && !t.answered {
			x.touch(t).put[partHeld] = r
		}
	case *api.TaskAnsweredRecord:
		if t := x.tasks[r.Number]; t != nil && !t.answered {
			t.answered = true
			x.touch(t).put[partAnswer], t.put[partHeld] = r, nil
			if asked, waits := t.put[partTask].(*api.TaskRecord); waits && len(asked.Body) > 0 {
				bare := *asked
				bare.Body = nil // nobody gets it any more
				t.put[partTask] = &bare
			}
		}
	case *api.TaskEndedRecord:
		if t := x.tasks[r.Number]; t != nil {
			delete(x.tasks, r.Number)
			x.touch(t).put, t.remove = [taskParts]api.Record{}, t.stored
			if !t.stored[partTask] {
				x.untouch(t)
			}
		}
	}
}

// touch has the next plan look at a task.
func (x *index) touch(t *taskState) *taskState {
	if t.place == 0 {
		x.dirtyTasks = append(x.dirtyTasks, t)
		t.place = len(x.dirtyTasks)
	}
	return t
}

// untouch takes that back.
func (x *index) untouch(t *taskState) {
	n := len(x.dirtyTasks) - 1
	last := x.dirtyTasks[n]
	x.dirtyTasks[t.place-1], last.place = last, t.place
	x.dirtyTasks[n], x.dirtyTasks = nil, x.dirtyTasks[:n]
}

// planTasks takes what the database lacks of tasks.
func (x *index) planTasks() []taskChange {
	all := make([]taskChange, len(x.dirtyTasks))
	for i, t := range x.dirtyTasks {
		all[i] = t.taskChange
		for part, r := range t.put {
			t.stored[part] = t.stored[part] || r != nil
		}
		t.put, t.place = [taskParts]api.Record{}, 0
	}
	x.dirtyTasks = nil
	return all
}

// applyTasks writes them.
func (p *plan) applyTasks(tx *bbolt.Tx) error {
	slices.SortFunc(p.tasks, func(a, b taskChange) int { // a number that is used again: what ends comes first
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.born, b.born))
	})
	for part, name := range taskBuckets {
		bucket := tx.Bucket(name)
		bucket.FillPercent = 1 // numbers grow: nothing comes between them later
		for i := range p.tasks {
			c := &p.tasks[i]
			var err error
			if c.remove[part] {
				err = bucket.Delete(number(c.number))
			} else if c.put[part] != nil {
				err = putTask(bucket, c.number, c.put[part])
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// putTask puts one of a task's records in its bucket.
func putTask(bucket *bbolt.Bucket, n uint64, r api.Record) error {
	room := 128 // so that a large body is copied once
	switch r := r.(type) {
	case *api.TaskRecord:
		room += len(r.Body)
	case *api.TaskAnsweredRecord:
		room += len(r.Body)
	}
	b, err := appendFields(binary.BigEndian.AppendUint64(make([]byte, 0, room), n), r)
	if err != nil {
		return nil // Append has told
	}
	key, value := b[:8], b[8:]
	return bucket.Put(key, binary.BigEndian.AppendUint32(value, sealOf(key, value)))
}
