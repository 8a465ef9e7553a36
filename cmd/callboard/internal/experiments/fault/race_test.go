//go:build race

package fault

// drivesAtOnce is low, because brokers that are short of CPU time rightly stop their robots.
const drivesAtOnce = 4
