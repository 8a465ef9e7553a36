package recordingcmd

import (
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
)

// refuseLosses keeps rules from passing for robots whose data the recorder has missed. A robot
// that never answered may be of no judged world, and then counts against all of them.
func refuseLosses(whole *search.Result, parts []judgedPart) {
	search.RefuseLosses(&whole.Verdict, whole.Losses)
	for _, part := range parts {
		if part.Result == whole {
			continue
		}
		isOfAnotherPart := func(loss recording.Loss) bool {
			return loss.World != part.world && slices.ContainsFunc(parts, func(other judgedPart) bool { return other.world == loss.World })
		}
		search.RefuseLosses(&part.Verdict, slices.DeleteFunc(slices.Clone(whole.Losses), isOfAnotherPart))
	}
}
