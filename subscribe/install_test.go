package subscribe

import (
	"maps"
	"slices"
	"testing"

	"callboard/subscribe/protocol"

	"pgregory.net/rapid"
)

// Edits must give the entries that whole sets give, with the same identity for policies.
func TestEditsEqualWholeSets(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		edited, _ := New(Config{})
		whole, _ := New(Config{})
		set := map[string]*Subscription{}
		for range 20 {
			edit := Edit{Subscriptions: map[string]*Subscription{}, Whole: rapid.IntRange(0, 5).Draw(t, "whole") == 5}
			for _, id := range rapid.SliceOfN(rapid.StringMatching("[a-h]"), 0, 4).Draw(t, "ids") {
				fresh, problem := edited.Compile(protocol.Subscription{ID: id, Condition: "laser.min < 1"})
				if problem != nil {
					t.Fatal(problem)
				}
				edit.Subscriptions[id] = []*Subscription{fresh, nil, set[id]}[rapid.IntRange(0, 2).Draw(t, "how")]
			}
			if edit.Whole {
				clear(set)
			}
			maps.Copy(set, edit.Subscriptions)
			got, want := edited.PrepareEdits(map[Key]Edit{1: edit}).Publish(), whole.Install(1, present(slices.Collect(maps.Values(set))...))
			same := func(a, b *entry) bool { return a.sub == b.sub && a.number == b.number && a.origin == b.origin }
			if got != want || edited.newest.ended != whole.newest.ended || !slices.EqualFunc(edited.keys[1], whole.keys[1], same) {
				t.Fatalf("version %d with %d entries, want %d with %d", got, len(edited.keys[1]), want, len(whole.keys[1]))
			}
		}
	})
}
