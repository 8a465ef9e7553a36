package stage

import (
	"strings"
	"sync/atomic"

	"callboard/cmd/callboard/internal/scenarios/stagecfg"
	"callboard/sim/worldfile"
)

// Stage's master calls itself 4.3.0, but only it warns of a macro that is defined twice.
const (
	versionProbe = "define callboard_probe model ( )\ndefine callboard_probe model ( )\n"
	masterOutput = "macro 'callboard_probe' is already defined"
)

// dependsOnVersion reports whether only one version of Stage repeats some random numbers of a world.
func dependsOnVersion(world *worldfile.World) bool {
	return len(stagecfg.Unseeded(world)) > len(stagecfg.UnseededIn(world, stagecfg.AllVersions))
}

// versionWatch finds the version from the output of Stages that have read versionProbe.
type versionWatch struct {
	hasLoaded atomic.Bool
	isMaster  atomic.Bool
}

func (v *versionWatch) watch(output string) {
	if strings.Contains(output, masterOutput) {
		v.isMaster.Store(true)
	}
}

// Version returns that of the Stages that have run. It is known only if that matters for one of their worlds.
func (l *Launcher) Version() (_ stagecfg.Version, isKnown bool) {
	if l.version.isMaster.Load() {
		return stagecfg.Master, true
	}
	return stagecfg.Version43, l.version.hasLoaded.Load()
}
