package sorting

import (
	"cmp"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func checkOrdered[E cmp.Ordered](t *rapid.T, element *rapid.Generator[E]) {
	list := rapid.SliceOf(element).Draw(t, "list")
	if got, want := Sorted(slices.Values(list)), slices.Sorted(slices.Values(list)); !slices.Equal(got, want) {
		t.Errorf("Sorted returned %v, want %v", got, want)
	}
	set := rapid.MapOf(element, rapid.Bool()).Draw(t, "set")
	got := Keys(set)
	want := slices.Sorted(maps.Keys(set))
	if !slices.Equal(got, want) || (got == nil) != (want == nil) {
		t.Errorf("Keys returned %#v, want %#v", got, want)
	}
}

func TestOrderedSortsMatchSlices(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		checkOrdered(t, rapid.String())
		checkOrdered(t, rapid.Float64())
		checkOrdered(t, rapid.Int())
	})
}

func TestSortsByFunctionMatchSlices(t *testing.T) {
	byLastDigit := func(a, b int) int { return a%10 - b%10 }
	rapid.Check(t, func(t *rapid.T) {
		length := rapid.IntRange(0, 100).Draw(t, "length")
		values := slices.Values(rapid.SliceOfN(rapid.IntRange(0, 999), length, length).Draw(t, "list"))
		if got, want := SortedFunc(values, byLastDigit), slices.SortedFunc(values, byLastDigit); !slices.Equal(got, want) {
			t.Errorf("SortedFunc returned %v, want %v", got, want)
		}
		if got, want := SortedStableFunc(values, byLastDigit), slices.SortedStableFunc(values, byLastDigit); !slices.Equal(got, want) {
			t.Errorf("SortedStableFunc returned %v, want %v", got, want)
		}
	})
}
