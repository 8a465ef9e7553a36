package brokerfeed

import (
	"maps"
	"slices"

	"callboard/subscribe"
)

// checkPatterns warns once of mistyped patterns, but not while a broker's robots are unknown.
func (b *brokerSource) checkPatterns() {
	if len(b.unheard) == 0 {
		b.patternCheck.Do(b.warnOfUnmatchedPatterns)
	}
}

// warnOfUnmatchedPatterns is silent if no pattern matches, because the command then fails with that reason.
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
