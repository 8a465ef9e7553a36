// Package worldtest tests whole brokers with published robots that serve several worlds, and
// simulators of any speed.
package worldtest
