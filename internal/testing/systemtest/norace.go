//go:build !race

package systemtest

// Slowdown is above 1 only with the race detector.
const Slowdown = 1
