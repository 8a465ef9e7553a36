package view

import "math"

// A scan has hundreds of ranges, and the processor cannot predict which is the next extreme.
// These loops therefore compare integers, which needs no branch. No range may be NaN.

// rankOf maps numbers to integers of the same order.
func rankOf(x float64) int64 { return flipIfNegative(int64(math.Float64bits(x))) }

// numberOf is the inverse of rankOf.
func numberOf(rank int64) float64 { return math.Float64frombits(uint64(flipIfNegative(rank))) }

// flipIfNegative inverts all bits of a negative value but its sign.
func flipIfNegative(bits int64) int64 { return bits ^ int64(uint64(bits>>63)>>1) }

// leastOf returns the least of a limit and some ranges.
func leastOf(limit float64, ranges []float64) float64 {
	least := rankOf(limit)
	for _, r := range ranges {
		least = min(least, rankOf(r))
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
	return numberOf(low), numberOf(high)
}
