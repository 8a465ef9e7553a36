//go:build quick

package cmdutil

// Quick says that this is the build of make demo on a machine that has compiled
// nothing yet: not optimized, and without the benchmarks, NATS, SQLite and the
// drawing of plots, whose packages nothing else needs. It takes half the time.
const Quick = true
