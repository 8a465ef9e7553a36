package clientcmd

import (
	"fmt"
	"slices"
	"strings"

	callboard "callboard/clients/go"
	"callboard/internal/phrase"
	"callboard/internal/sorting"
	"callboard/subscribe/protocol"
)

// blindChanges describes how a subscription's blindness has changed.
func blindChanges(before, now []callboard.BlindCause) (lines []string) {
	const maxLines = 10
	was := map[string]string{}
	for _, c := range before {
		for _, robot := range c.Robots {
			was[robot] = c.Message
		}
	}
	more := 0
	for _, c := range now {
		var added []string
		for _, robot := range c.Robots {
			if message, blind := was[robot]; !blind || message != c.Message {
				added = append(added, robot)
			}
			delete(was, robot)
		}
		if len(lines) == maxLines {
			more += len(added)
		} else if len(added) > 0 {
			lines = append(lines, fmt.Sprintf("blind for %s: %s", someRobots(added, len(added)), c.Message))
		}
	}
	if more > 0 {
		lines = append(lines, fmt.Sprintf("blind for %d more, with other causes", more))
	}
	var ended []string
	for robot := range was {
		ended = append(ended, robot)
	}
	if len(ended) > 0 {
		lines = append(lines, "no longer blind for "+someRobots(ended, len(ended)))
	}
	return lines
}

// someRobots names the first few of count robots.
func someRobots(names []string, count int) string {
	names = sorting.SortedFunc(slices.Values(names), phrase.Compare)[:min(len(names), 5)]
	if count > len(names) {
		return fmt.Sprintf("%s and %d more", strings.Join(names, ", "), count-len(names))
	}
	return strings.Join(names, ", ")
}

// gapText describes a gap. One number stands for all the matches that a skip of the client misses.
func gapText(count uint64, why string) string {
	switch {
	case count > 1:
		return fmt.Sprintf("%d notifications were lost: %s", count, why)
	case why == protocol.RobotOverflow:
		return "1 or more notifications were lost: " + why
	}
	return "1 notification was lost: " + why
}
