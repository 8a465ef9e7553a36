package main

import (
	"slices"

	"callboard/bridge/node"
)

// addPausedReplay adds one warning for all robots whose replay is paused.
func addPausedReplay(warnings *table, robots []node.Robot) {
	var names []string
	for _, r := range robots {
		if r.ReplayPaused {
			names = append(names, r.Robot.Robot)
		}
	}
	if len(names) > 0 {
		warnings.add("replay", "it is paused; resume it with: callboard send "+shellWord(slices.Min(names))+" pause off")
	}
}
