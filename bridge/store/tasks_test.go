package store

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

// TestTasks: what was stored of tasks comes back from tails and from the database, by
// their numbers; of those that have ended nothing does.
func TestTasks(t *testing.T) {
	waits := &api.TaskRecord{Number: 1, Queue: "docks", Client: "x", Key: "k1", Body: []byte("1")}
	held := &api.TaskRecord{Number: 2, Queue: "docks", Client: "x", Key: "k2", Body: []byte("2")}
	answered := &api.TaskRecord{Number: 3, Robot: "r0", Client: "x", Key: "k3"}
	first := &api.TaskHeldRecord{Number: 2, Server: "y"}
	again := &api.TaskHeldRecord{Number: 2, Server: "z", Tries: 1}
	answer := &api.TaskAnsweredRecord{Number: 3, Code: protocol.Unknown, Message: "it may have been"}
	ended := []api.Record{
		&api.TaskRecord{Number: 4, Queue: "docks", Client: "x", Key: "k4"}, &api.TaskHeldRecord{Number: 4, Server: "y"},
		&api.TaskAnsweredRecord{Number: 4}, &api.TaskEndedRecord{Number: 4},
	}
	for _, split := range []bool{false, true} { // with a commit between what begins and what ends
		dir := t.TempDir()
		s := open(t, dir)
		s.Append(append([]api.Record{waits, held, answered, first}, ended[:3]...))
		if split {
			if err := s.commit(); err != nil {
				t.Fatal(err)
			}
		}
		s.Append([]api.Record{again, answer, ended[3]})
		if n := len(s.index.tasks); n != 3 {
			t.Errorf("%d tasks are kept in memory, expected 3", n)
		}
		s.Close()
		for range 2 {
			s = open(t, dir)
			if diff := cmp.Diff([]api.Record{waits, held, answered, again, answer}, s.Restored().Records); diff != "" {
				t.Errorf("with a commit between: %v\n%s", split, diff)
			}
			if n := len(s.index.tasks); n != 3 {
				t.Errorf("%d tasks in the index, expected 3", n)
			}
			s.Close()
		}
	}
}

// TestTasksThatPass: a task that ends before a commit leaves nothing in memory; one that
// is answered by then is stored without its body.
func TestTasksThatPass(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	for n := uint64(1); n <= 100; n++ {
		s.Append([]api.Record{&api.TaskRecord{Number: n, Body: []byte("1")}})
	}
	answer := &api.TaskAnsweredRecord{Number: 50, Body: []byte("2")}
	s.Append([]api.Record{&api.TaskHeldRecord{Number: 50, Server: "y"}, answer})
	for n := uint64(1); n <= 100; n++ {
		if n != 50 {
			s.Append([]api.Record{&api.TaskEndedRecord{Number: n}})
		}
	}
	if n := len(s.index.dirtyTasks); n != 1 {
		t.Errorf("%d tasks wait for the commit, expected 1", n)
	}
	s.Close()
	s = open(t, dir)
	defer s.Close()
	if diff := cmp.Diff([]api.Record{&api.TaskRecord{Number: 50}, answer}, s.Restored().Records); diff != "" {
		t.Error(diff)
	}
}
