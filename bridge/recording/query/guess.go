package query

import (
	"fmt"

	"callboard/bridge/robots/judge"
	"callboard/internal/sorting"
)

// GuessWarnings describes, after a run, the undeclared published devices that counted as silent
// where a live broker may have trusted them. It names one robot for each device name.
func (q *Query) GuessWarnings(robots []*Robot) (all []string) {
	const format = "this result rests on the guess that published device %s of %q keeps sending, so its pauses count as silence, " +
		"unlike on a live broker; in the file of --config, add to [robot.%[2]q]: %[3]s.events = true if it reports only changes, or else %[3]s.events = false"
	isReported := map[string]bool{}
	for _, r := range robots {
		if r.session == nil {
			continue
		}
		keys := judge.ExpiredGuesses(r.Monitor())
		for _, device := range sorting.Keys(keys) {
			if !isReported[device] {
				isReported[device] = true
				all = append(all, fmt.Sprintf(format, device, r.name, keys[device]))
			}
		}
	}
	return all
}
