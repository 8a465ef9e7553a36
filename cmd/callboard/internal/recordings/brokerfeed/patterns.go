package brokerfeed

import (
	"slices"

	"callboard/subscribe"
)

// warnOfUnmatchedPatterns follows the end of the recording, because robots and brokers may join late.
// It is silent if no pattern matches, since the command then fails with the reason.
func (b *brokerSource) warnOfUnmatchedPatterns() {
	var recorded []string
	for name, r := range b.robots {
		if r.isRecorded {
			recorded = append(recorded, name)
		}
	}
	matchesARobot := func(pattern string) bool {
		return slices.ContainsFunc(recorded, func(name string) bool { return subscribe.MatchesAny([]string{pattern}, name) })
	}
	patterns := b.asked[0].Robots
	if !slices.ContainsFunc(patterns, matchesARobot) {
		return
	}
	for _, pattern := range patterns {
		if !matchesARobot(pattern) {
			b.log.Warn("the recording has no robot for a --robot pattern; it is mistyped, or its robots were away or unreachable", "pattern", pattern)
		}
	}
}
