package iface

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"callboard/player"
)

// The flags of an annotation that hold its player.Declaration.
const (
	declaresEvents = 1 << (19 + iota)
	declaresStream
	declaresPeriod // which follows the extension and the topic as a double
	declaresServerClock
	declaresOwnClock
)

func declarationFlags(d player.Declaration) (flags uint32) {
	if d.Events {
		flags |= declaresEvents
	}
	if d.Stream {
		flags |= declaresStream
	}
	if d.Period != 0 {
		flags |= declaresPeriod
	}
	switch d.Clock {
	case player.ServerClock:
		flags |= declaresServerClock
	case player.OwnClock:
		flags |= declaresOwnClock
	}
	return flags
}

// parseDeclaration takes an annotation's flags, and the bytes after its extension and topic.
func parseDeclaration(flags uint32, rest []byte) (player.Declaration, error) {
	d := player.Declaration{Events: flags&declaresEvents != 0, Stream: flags&declaresStream != 0}
	switch {
	case flags&declaresServerClock != 0:
		d.Clock = player.ServerClock
	case flags&declaresOwnClock != 0:
		d.Clock = player.OwnClock
	}
	if flags&declaresPeriod != 0 {
		if len(rest) < 8 {
			return d, errors.New("annotation ends before its declared period")
		}
		d.Period = math.Float64frombits(binary.BigEndian.Uint64(rest))
	}
	if err := d.Validate(); err != nil {
		return d, fmt.Errorf("annotation: %w", err)
	}
	return d, nil
}

// extendedSize returns the size of an extended annotation, up to the end of its topic.
func extendedSize(a *player.Annotation) int {
	size := extensionStart + extensionSize + (len(a.Unopened)+3)&^3
	if a.Topic != nil {
		for _, text := range topicFields(a.Topic) {
			size += 4 + (len(*text)+3)&^3
		}
	}
	return size
}
