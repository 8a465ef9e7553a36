// Package robottest runs the production robot core, motion owner and clip cutter under random
// schedules. Robots drive on a line toward walls, faults are combined, and the simulated physics
// judges the result. It has only tests; see docs/contributing/architecture.md.
package robottest
