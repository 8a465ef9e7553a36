// Package stress groups the long tests of whole robots and brokers: random faults, the matrix of
// interruptions, and benchmarks of large fleets. They may import anything, and nothing imports them.
package stress
