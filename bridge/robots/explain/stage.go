package explain

import (
	"fmt"
	"slices"

	"callboard/bridge/robots/why"
)

// SilentStage is the cause of a robot whose Stage has stopped answering.
const SilentStage = "Stage does not answer, and may be paused"

// WithSilentStage returns the answer to a question about a robot whose Stage has stopped answering.
func WithSilentStage(q why.Question, a why.Answer) why.Answer {
	silence := why.Reason{
		Code:    why.PausedWorld,
		Message: SilentStage,
		Remedy:  "Press p in Stage's window to resume it. Until then, rules are blind and only stops are sent.",
	}
	isAbsent := slices.ContainsFunc(a.Reasons, func(r why.Reason) bool { return r.Code == why.Absent })
	if q.Condition != "" && !isAbsent {
		a.Reasons = append(a.Reasons, silence)
		return a
	}
	summary := fmt.Sprintf("%s sends no readings: %s.", a.Robot, SilentStage)
	return why.Answer{Robot: a.Robot, Summary: summary, Reasons: []why.Reason{silence}, Terms: []why.Term{}}
}
