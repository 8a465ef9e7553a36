// Package rigtest lends bridge/internal/testing/rig to this module's tests outside bridge, which Go
// does not let import it. It is internal too: any release may change it.
package rigtest

import (
	"testing"

	"callboard/bridge/internal/testing/memnet"
	"callboard/bridge/internal/testing/rig"
)

// These are the rig's types.
type (
	Rig     = rig.Rig
	Log     = rig.Log
	Player  = rig.Player
	Process = rig.Process
	Robot   = rig.Robot
	Path    = memnet.Path
)

// Simulate is rig.Simulate.
func Simulate(t *testing.T, test func(t *testing.T)) {
	t.Helper()
	rig.Simulate(t, test)
}

// SimulatedAndReal is rig.SimulatedAndReal.
func SimulatedAndReal(t *testing.T, test func(t *testing.T)) { rig.SimulatedAndReal(t, test) }

// Of is rig.Of.
func Of(t testing.TB) *Rig {
	t.Helper()
	return rig.Of(t)
}
