package holds

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"
)

// One follower gets the changes, and another the whole book. An exchange may be lost, or only its answer.
func TestChangesMergeLikeTheWholeBook(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var book, ofChanges, ofWhole Book
		var confirmed []Order
		names := rapid.SampledFrom([]string{"*", "r*", "s*", "r0", "r1", "s0"})
		t.Repeat(map[string]func(*rapid.T){
			"hold": func(t *rapid.T) {
				owner := rapid.SampledFrom([]string{"ada", "bob"}).Draw(t, "owner")
				if hold := *accept(&book, owner, "hold", names.Draw(t, "robots")).Hold; hold.Pattern != "" {
					book.Add(hold)
				}
			},
			"release": func(t *rapid.T) {
				book.ReleaseOrders(accept(&book, "ada", "release", names.Draw(t, "robots")).Release)
			},
			"end": func(*rapid.T) { book.End([][]Stamp{book.Spent(nil)}) },
			"exchange": func(t *rapid.T) {
				present := book.State().Orders
				changes, ok := Changes(confirmed, present)
				ofChanges.Merge(State{Orders: changes})
				ofWhole.Merge(State{Orders: present})
				if diff := cmp.Diff(ofWhole.State().Values(), ofChanges.State().Values()); !ok || diff != "" {
					t.Fatalf("ok is %t, and the followers differ:\n%s", ok, diff)
				}
				if rapid.Bool().Draw(t, "answered") {
					confirmed = present
				}
			},
		})
	})
}

func TestChangesHaveOnlyNewReleases(t *testing.T) {
	b := new(Book)
	b.Add(*accept(b, "ada", "hold", "*").Hold)
	b.Add(*accept(b, "ada", "hold", "s*").Hold)
	b.Release("r0", nil, accept(b, "ada", "release", "r0").Release)
	earlier := b.State().Orders
	b.Release("r1", nil, accept(b, "ada", "release", "r1").Release)
	changes, _ := Changes(earlier, b.State().Orders)
	want := []Order{{Hold: earlier[0].Hold, Released: []Scope{{Pattern: "r1"}}}}
	if diff := cmp.Diff(want, changes); diff != "" {
		t.Error(diff)
	}
}

func TestChangesCannotReportAForgottenEnd(t *testing.T) {
	b := new(Book)
	b.Add(*accept(b, "ada", "hold", "*").Hold)
	earlier := b.State().Orders
	b.ReleaseOrders(accept(b, "ada", "release", "*").Release)
	for i := range maxEnded {
		if _, ok := Changes(earlier, b.State().Orders); !ok {
			t.Fatalf("the end is missing after %d further ones", i)
		}
		typo := *accept(b, "ada", "hold", fmt.Sprint("x*", i)).Hold
		b.Add(typo)
		b.Withdraw(typo)
	}
	if _, ok := Changes(earlier, b.State().Orders); ok {
		t.Error("the changes count as complete")
	}
}
