//go:build !race

package fault

// drivesAtOnce is more than t.Parallel would allow, because the drives mostly wait.
const drivesAtOnce = 24
