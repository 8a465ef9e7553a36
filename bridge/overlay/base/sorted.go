package base

import (
	"cmp"
	"slices"
)

// SortedKeys returns a map's keys in order; of an empty one, as most are, none.
func SortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for k := range m { // to be sorted: order decides nothing
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}
