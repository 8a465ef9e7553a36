// Package sorting has the sorts of package slices, with the same results, in a form that is cheap to compile.
//
// Go compiles a whole sorting algorithm for each element type in each package that calls slices.Sort or
// one of its relatives. These functions share package sort's. Except for strings and floats, they allocate
// and are slower, so use package slices on the path of a reading and for very long lists.
package sorting

import (
	"cmp"
	"iter"
	"slices"
	"sort"
)

// Sort sorts a list in ascending order.
func Sort[E cmp.Ordered](list []E) {
	switch basic := any(list).(type) {
	case []string:
		sort.Strings(basic)
	case []float64:
		sort.Float64s(basic)
	default:
		SortFunc(list, cmp.Compare)
	}
}

// SortFunc sorts a list by compare. Equal elements may change their order.
func SortFunc[E any](list []E, compare func(a, b E) int) {
	if len(list) > 1 {
		sort.Slice(list, func(i, j int) bool { return compare(list[i], list[j]) < 0 })
	}
}

// SortStableFunc sorts a list by compare. Equal elements keep their order.
func SortStableFunc[E any](list []E, compare func(a, b E) int) {
	if len(list) > 1 {
		sort.SliceStable(list, func(i, j int) bool { return compare(list[i], list[j]) < 0 })
	}
}

// Keys returns a map's keys in ascending order, or nil if it has none.
func Keys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	Sort(keys)
	return keys
}

// Sorted returns the values in ascending order.
func Sorted[E cmp.Ordered](values iter.Seq[E]) []E {
	list := slices.Collect(values)
	Sort(list)
	return list
}

// SortedFunc returns the values, sorted by compare. Equal values may change their order.
func SortedFunc[E any](values iter.Seq[E], compare func(a, b E) int) []E {
	list := slices.Collect(values)
	SortFunc(list, compare)
	return list
}

// SortedStableFunc returns the values, sorted by compare. Equal values keep their order.
func SortedStableFunc[E any](values iter.Seq[E], compare func(a, b E) int) []E {
	list := slices.Collect(values)
	SortStableFunc(list, compare)
	return list
}
