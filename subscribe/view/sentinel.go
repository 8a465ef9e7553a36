package view

import "math"

// measured returns v, or NaN if v is the sentinel that a driver sends for a value
// that it does not measure.
func measured[T float32 | float64](v, sentinel T) float64 {
	if v == sentinel {
		return math.NaN()
	}
	return float64(v)
}

// measuredVector returns a vector, or NaNs for the sentinel (-1, -1, -1).
func measuredVector[T float32 | float64](x, y, z T) (float64, float64, float64) {
	if x == -1 && y == -1 && z == -1 {
		return math.NaN(), math.NaN(), math.NaN()
	}
	return float64(x), float64(y), float64(z)
}
