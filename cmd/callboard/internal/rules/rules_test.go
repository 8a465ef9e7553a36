package rules

import (
	"slices"
	"testing"
)

func TestFailures(t *testing.T) {
	all := New([]string{"a", "b"}, []string{"c"})
	j := NewJudge(all)
	if !j.Held("never-1", "r0", 5) || j.Held("eventually-1", "r0", 1) || j.Held("other", "r0", 1) {
		t.Error("only a match of a never rule must break it")
	}
	j.Held("never-1", "r0", 4)
	j.Held("never-1", "r0", 6)
	j.Held("never-2", "r1", 2)
	want := []Failure{{all[1], "r1", 2}, {all[0], "r0", 4}, {all[2], "r1", 9}}
	if got := j.Failures([]string{"r1", "r0"}, 9); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := j.Failures(nil, 9); !slices.Equal(got, []Failure{{all[2], "", 9}}) {
		t.Errorf("without robots: %v", got)
	}
}
