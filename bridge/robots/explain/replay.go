package explain

import (
	"fmt"
	"slices"

	"callboard/bridge/robots/why"
	"callboard/internal/problem"
)

// WithPausedReplay makes a paused replay the first reason of an answer. It drops the advice to send
// a motion, which a replay ignores, and to check a server that is connected.
func WithPausedReplay(a why.Answer) why.Answer {
	paused := why.Reason{Code: why.PausedWorld, Message: "its world is paused", Remedy: fmt.Sprintf("Resume the replay: callboard send %s pause off", problem.ShellWord(a.Robot))}
	others := slices.DeleteFunc(slices.Clone(a.Reasons), func(r why.Reason) bool {
		return r.Code == why.PausedWorld || r.Code == why.NoCommand || r.Code == why.Absent
	})
	a.Reasons = append([]why.Reason{paused}, others...)
	return a
}
