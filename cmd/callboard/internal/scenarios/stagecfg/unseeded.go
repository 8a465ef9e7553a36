package stagecfg

import (
	"fmt"
	"slices"

	"callboard/internal/problem"
	"callboard/sim/worldfile"
)

// unseededPlugins are those of Stage that call rand or random. Stage seeds only drand48.
var unseededPlugins = []string{"fasr", "lasernoise", "wander", "wander_accel"}

// Unseeded warns of the first model whose random numbers are the same in every process of real Stage.
func Unseeded(world *worldfile.World) (warnings problem.List) {
	const format = "Stage does not seed %s, so it draws the same numbers in every run, and confidence intervals may be too narrow; " +
		"vary the start poses with --vary, or draw random numbers in your controller"
	for _, m := range world.All() {
		for _, plugin := range m.Plugins {
			if slices.Contains(unseededPlugins, baseName(plugin)) {
				warnings.Warnf(plugin.Pos, format, fmt.Sprintf("the plug-in %q", baseName(plugin)))
				return warnings
			}
		}
		if m.Ranger != nil && slices.ContainsFunc(m.Ranger.Sensors, hasNoise) {
			warnings.Warnf(m.Pos, format, "the noise of a ranger")
			return warnings
		}
	}
	return nil
}

func hasNoise(s worldfile.Sensor) bool {
	return s.NoiseConst != 0 || s.NoiseProp != 0 || s.NoiseAngular != 0
}
