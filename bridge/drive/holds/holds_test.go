package holds

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"callboard/bridge/overlay/api"
	"callboard/subscribe/protocol"
)

func accept(b *Book, by, name, robots string) Request {
	return b.Accept(protocol.Command{Name: name, Robot: robots}, Owner{Name: by}, nil, 1)
}

func TestStandingOrdersAreBoundedButNeverEvicted(t *testing.T) {
	b := new(Book)
	for i := range MaxOrders {
		if !b.Add(*accept(b, fmt.Sprint("operator", i), "hold", "s*").Hold) {
			t.Fatalf("order %d was refused", i)
		}
	}
	if b.Add(*accept(b, "another", "hold", "s*").Hold) {
		t.Error("an order past the limit was added")
	}
	if !b.Add(*accept(b, "operator0", "hold", "s*").Hold) {
		t.Error("a repetition was refused")
	}
	other := new(Book)
	other.Start("other", 0, false)
	for i := range 3 * maxEnded {
		pattern := fmt.Sprint("r*", i)
		other.Add(*accept(other, "ada", "hold", pattern).Hold)
		other.ReleaseOrders(accept(other, "ada", "release", pattern).Release)
	}
	b.Merge(other.State())
	if kept := len(b.State().Orders); kept != MaxOrders+maxEnded || len(b.Apply("s0", nil)) != MaxOrders {
		t.Errorf("the book keeps %d orders, of which %d stand", kept, len(b.Standing()))
	}
}

func TestRepetitionsOfAnAnonymousClientAreOneHold(t *testing.T) {
	b := new(Book)
	var list List
	for port := range 3 {
		hold := *accept(b, fmt.Sprint("10.0.0.1:500", port), "hold", "r0").Hold
		hold.Since = float64(port + 1)
		list = list.With(hold)
	}
	if len(list) != 1 || list[0].Since != 1 || list[0].Number != 3 {
		t.Errorf("the holds are %+v", list)
	}
}

func FuzzParseValues(f *testing.F) {
	b := new(Book)
	b.Add(*accept(b, "ada", "hold", "*").Hold)
	b.Release("r0", nil, accept(b, "ada", "release", "r0").Release)
	values := b.State().Values()
	keys := slices.Sorted(maps.Keys(values))
	f.Add(values[keys[0]], values[keys[1]], values[seenKey])
	f.Fuzz(func(t *testing.T, order, release, seen string) {
		state, _ := ParseValues(api.Values{keys[0]: order, keys[1]: release, seenKey: seen})
		b := new(Book)
		b.Merge(state)
		stored := b.State().Values()
		again, unread := ParseValues(stored)
		if unread != nil || !maps.Equal(again.Values(), stored) || len(again.Orders) != len(b.State().Orders) {
			t.Errorf("%v was read as %+v, without %v", stored, again, unread)
		}
	})
}

func TestReleaseStoresOnlyItsScope(t *testing.T) {
	b := new(Book)
	b.Add(*accept(b, "ada", "hold", "*").Hold)
	b.Release("r0", nil, accept(b, "ada", "release", "r0").Release)
	before := b.State().Values()
	b.Release("r1", nil, accept(b, "ada", "release", "r1").Release)
	changes := before.ChangesTo(b.State().Values())
	if len(changes) != 1 || strings.Contains(fmt.Sprint(changes), "r0") {
		t.Errorf("got the changes %q", changes)
	}
	restored, unread := ParseValues(b.State().Values())
	if unread != nil || !reflect.DeepEqual(restored, b.State()) {
		t.Errorf("%+v was restored as %+v, with the error %v", b.State(), restored, unread)
	}
}

func TestLatestEndIsKeptLongest(t *testing.T) {
	b := new(Book)
	b.Add(*accept(b, "ada", "hold", "*").Hold)
	neighbour := new(Book)
	neighbour.Merge(b.State())
	for i := range maxEnded + 1 {
		typo := *accept(b, "ada", "hold", fmt.Sprint("x*", i)).Hold
		b.Add(typo)
		b.Withdraw(typo)
	}
	b.ReleaseOrders(accept(b, "ada", "release", "*").Release)
	b.Merge(neighbour.State())
	if standing := b.Standing(); standing != nil {
		t.Errorf("a neighbour has brought back %+v", standing)
	}
}

// A release can reach a broker after a hold that was accepted later.
func TestReleaseEndsNoLaterHold(t *testing.T) {
	for _, robots := range []string{"r0", "r*"} {
		b := new(Book)
		earlier := *accept(b, "ada", "hold", robots).Hold
		release := accept(b, "ada", "release", robots).Release
		later := *accept(b, "bob", "hold", robots).Hold
		kept := b.Release("r0", List{earlier, later}, release)
		if len(kept) != 1 || kept[0].By != "bob" {
			t.Errorf("release of %s: r0 keeps %+v, want only the hold of bob", robots, kept)
		}
	}
}

func TestReleaseByTheLabelOfAnotherToken(t *testing.T) {
	own := Hold{Token: "ada", Reason: "wheel", Label: "a"}
	other := Hold{Token: "bob", Reason: "battery", Label: "b"}
	release := (&Release{Scope: Scope{Pattern: "r0"}, Token: "ada", Label: "b"}).Among(List{own, other})
	if release.Ends(own) || !release.Ends(other) {
		t.Errorf("it ends its own: %t, and the labelled one: %t", release.Ends(own), release.Ends(other))
	}
}
