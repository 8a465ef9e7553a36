package statuscmd

import (
	"slices"

	"callboard/bridge/node"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/internal/problem"
)

// addPausedReplay adds one warning for all robots whose replay is paused, and one for those whose replay waits.
func addPausedReplay(warnings *cmdutil.Table, robots []node.Robot) {
	var paused, waiting []string
	for _, r := range robots {
		switch {
		case r.ReplayWaiting:
			waiting = append(waiting, r.Robot.Robot)
		case r.ReplayPaused:
			paused = append(paused, r.Robot.Robot)
		}
	}
	if len(paused) > 0 {
		warnings.Add("replay", "it is paused; resume it with: "+resumeCommand(paused))
	}
	if len(waiting) > 0 {
		warnings.Add("replay", "it is waiting for a subscription; start it now with: "+resumeCommand(waiting))
	}
}

func resumeCommand(robots []string) string {
	return "callboard send " + problem.ShellWord(slices.Min(robots)) + " pause off"
}
