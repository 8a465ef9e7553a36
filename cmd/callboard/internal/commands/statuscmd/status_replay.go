package statuscmd

import (
	"slices"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/problem"
)

// addPausedReplay adds one warning for all robots whose replay is paused.
func addPausedReplay(warnings *cmdutil.Table, robots []node.Robot) {
	var names []string
	for _, r := range robots {
		if r.ReplayPaused {
			names = append(names, r.Robot.Robot)
		}
	}
	if len(names) > 0 {
		warnings.Add("replay", "it is paused; resume it with: callboard send "+problem.ShellWord(slices.Min(names))+" pause off")
	}
}
