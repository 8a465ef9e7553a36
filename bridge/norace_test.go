//go:build !race

package bridge_test

const slowdown = 1
