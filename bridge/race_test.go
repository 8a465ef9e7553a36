//go:build race

package bridge_test

// slowdown stretches the tests' patience, because the race detector slows a broker.
const slowdown = 5
