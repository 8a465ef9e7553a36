//go:build race

package systemtest

// Slowdown stretches a test's patience and divides its load, because the race detector slows a broker.
const Slowdown = 5
