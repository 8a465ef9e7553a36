package stagecfg

import (
	"fmt"
	"slices"

	"callboard/internal/problem"
	"callboard/sim/worldfile"
)

// Version names versions of Stage in a warning.
type Version string

// The versions that differ in what they seed.
const (
	AllVersions Version = "Stage"
	Version43   Version = "Stage 4.3"
	Master      Version = "Stage's master"
)

// unseededPlugins are those of Stage that call rand or random, which its Player plug-in does not seed.
var unseededPlugins = map[Version][]string{
	AllVersions: {"fasr", "lasernoise", "wander", "wander_accel"},
	Master:      {"fasr2"},
}

// Unseeded warns of random numbers that are the same in every process of some version of real Stage.
func Unseeded(world *worldfile.World) problem.List {
	return slices.Concat(UnseededIn(world, AllVersions), UnseededIn(world, Version43), UnseededIn(world, Master))
}

// UnseededIn warns of the first model whose random numbers repeat in just those versions.
func UnseededIn(world *worldfile.World, version Version) (warnings problem.List) {
	const format = "%s does not seed %s, so it is the same in every run, and confidence intervals may be too narrow; " +
		"vary the start poses, or draw random numbers in your controller"
	for _, m := range world.All() {
		if source, place := unseededSource(m, version); source != "" {
			warnings.Warnf(place, format, version, source)
			return warnings
		}
	}
	return nil
}

func unseededSource(m *worldfile.Model, version Version) (source string, place problem.Place) {
	for _, plugin := range m.Plugins {
		if slices.Contains(unseededPlugins[version], baseName(plugin)) {
			return fmt.Sprintf("the plug-in %q", baseName(plugin)), plugin.Pos
		}
	}
	switch {
	case version == AllVersions && hasFixedOdometryError(m):
		return "an odometry error that odom_error sets", m.Pos
	case version == Version43 && m.Ranger != nil && slices.ContainsFunc(m.Ranger.Sensors, hasNoise):
		return "the noise of a ranger", m.Pos
	}
	return "", place
}

// hasFixedOdometryError reports whether odom_error replaces the error that Stage would draw. Zeros ask for none.
func hasFixedOdometryError(m *worldfile.Model) bool {
	p := m.Position
	return p != nil && p.Odometry && p.OdomError != nil && *p.OdomError != worldfile.Pose{}
}

func hasNoise(s worldfile.Sensor) bool {
	return s.NoiseConst != 0 || s.NoiseProp != 0 || s.NoiseAngular != 0
}
