// Package soaktest lets make soak choose the seeds of random schedules.
package soaktest

import (
	"cmp"
	"os"
	"strconv"
	"testing"

	"callboard/internal/testing/systemtest"
)

// FirstSeed returns the seed of a test's first schedule: CALLBOARD_SOAK_FROM, or 0.
func FirstSeed(t testing.TB) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("CALLBOARD_SOAK_FROM"), "0"), 10, 64)
	if err != nil {
		t.Fatalf("CALLBOARD_SOAK_FROM: %v", err)
	}
	return seed
}

// Count returns the number of schedules to run: full, or a twentieth of it under -short.
func Count(t testing.TB, full uint64) uint64 {
	if systemtest.IsShort(t) {
		return max(1, full/20)
	}
	return full
}
