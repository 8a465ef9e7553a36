package carmen

import (
	"bytes"
	"slices"
	"strings"
)

// lineEnding is the shape of the end of a message's line.
type lineEnding struct {
	hasTrailer bool
	decimals   int // of the last field
}

// endingOf describes the line that was parsed last, which holds m.
func (l *lines) endingOf(m *Message) lineEnding {
	ending := lineEnding{hasTrailer: m.stamped}
	last := l.split[len(l.split)-1]
	if point := bytes.IndexAny(last, ".,"); point >= 0 {
		ending.decimals = len(last) - point - 1
	}
	return ending
}

// mayBeCut reports whether a last line without a line end may lack something that matters.
// It has been parsed without a problem, and m is nil if it holds no message.
func (l *lines) mayBeCut(text []byte, m *Message) bool {
	if m == nil {
		return len(l.split) == 1 && beginsTag(string(l.split[0]))
	}
	if m.stamped && !l.usesLoggerTime {
		return false
	}
	ending := l.endingOf(m)
	if text[len(text)-1] <= ' ' {
		return ending.hasTrailer != l.previousEnding.hasTrailer
	}
	return ending.decimals == 0 || ending != l.previousEnding
}

// beginsTag reports whether a field is the start of a message's tag.
func beginsTag(field string) bool {
	begins := func(tag string) bool { return strings.HasPrefix(tag, field) }
	return begins(Odometry) || slices.ContainsFunc(laserTags, begins)
}
