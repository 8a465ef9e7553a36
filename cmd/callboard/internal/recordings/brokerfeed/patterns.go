package brokerfeed

import (
	"maps"
	"slices"

	"callboard/subscribe"
)

// warnOfUnmatchedPatterns follows the first list of robots. If no pattern matches, the broker has warned already.
func (b *brokerSource) warnOfUnmatchedPatterns() {
	names := slices.Collect(maps.Keys(b.robots))
	matchesARobot := func(pattern string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return subscribe.MatchesAny([]string{pattern}, name) })
	}
	patterns := b.asked[0].Robots
	if !slices.ContainsFunc(patterns, matchesARobot) {
		return
	}
	for _, pattern := range patterns {
		if !matchesARobot(pattern) {
			b.log.Warn("a --robot pattern matches no robot so far; callboard status lists the robots", "pattern", pattern)
		}
	}
}
