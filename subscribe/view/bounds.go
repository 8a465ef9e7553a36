package view

import (
	"math"
	"slices"
)

// A scan has hundreds of ranges, and the processor cannot predict which is the next extreme.
// These loops therefore compare integers, which needs no branch. No range may be NaN.

// rankOf maps numbers to integers of the same sign. Those that are not negative keep their order.
func rankOf(x float64) int64 { return int64(math.Float64bits(x)) }

// numberOf is the inverse of rankOf.
func numberOf(rank int64) float64 { return math.Float64frombits(uint64(rank)) }

// leastOf returns the least of a limit and some ranges.
func leastOf(limit float64, ranges []float64) float64 {
	least := rankOf(limit)
	for _, r := range ranges {
		least = min(least, rankOf(r))
	}
	if least < 0 && len(ranges) > 0 {
		return min(limit, slices.Min(ranges))
	}
	return numberOf(least)
}

// boundsOf returns the least and the greatest of some ranges. There must be one.
func boundsOf(ranges []float64) (least, greatest float64) {
	low := rankOf(ranges[0])
	high := low
	for _, r := range ranges {
		rank := rankOf(r)
		low = min(low, rank)
		high = max(high, rank)
	}
	if low < 0 {
		return slices.Min(ranges), slices.Max(ranges)
	}
	return numberOf(low), numberOf(high)
}
