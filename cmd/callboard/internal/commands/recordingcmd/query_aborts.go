package recordingcmd

import (
	"cmp"
	"fmt"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/experiments/experiment"
)

// abort is why run could not judge a run, such as a crash of its controller.
type abort struct {
	outcome    experiment.Outcome // Error or Timeout
	reason     string
	hasStarted bool // else its only step was taken for the recording
}

// abortOf returns nil unless run has stored in a file that it could not judge it. A description
// that cannot be read is no evidence that the run reached its end.
func abortOf(f *recording.File) *abort {
	failure, err := f.Failure()
	if err != nil {
		return &abort{outcome: experiment.Error, reason: fmt.Sprintf("it is unknown how the run ended: %v", err), hasStarted: true}
	}
	if !failure.IsAbort() {
		return nil
	}
	a := &abort{outcome: experiment.Error, reason: "the run ended in an error: " + failure.Message, hasStarted: failure.Time > 0}
	if trial, _ := f.Trial(); trial != nil && trial.Outcome == string(experiment.Timeout) { // addMeasured reports the error
		a.outcome = experiment.Timeout
		a.reason = "the run ended in a timeout: " + failure.Message
	}
	return a
}

// currentAbort returns the first abort among the files of the current run, or nil.
func (q *querier) currentAbort() (first *abort) {
	for _, f := range filesOf(q.current) {
		first = cmp.Or(first, abortOf(f))
	}
	return first
}

// applyAbort makes each rule an error if the current run was aborted, and returns that abort or nil.
// As in run, that includes broken rules.
func (q *querier) applyAbort(v *judge.Verdict) *abort {
	a := q.currentAbort()
	if a == nil {
		return nil
	}
	q.broken = true
	for i := range v.Rules {
		rule := &v.Rules[i]
		rule.Outcome = judge.Error
		rule.Reason = a.reason
		rule.Failures = nil
	}
	if !a.hasStarted {
		clearValues(v.Measures)
		for _, robot := range v.Robots {
			clearValues(robot.Measures)
			clear(robot.FirstHeld)
		}
	}
	return a
}

func clearValues(measures []judge.Summary) {
	for i, m := range measures {
		measures[i] = judge.Summary{Name: m.Name}
	}
}

// warnOfRun repeats what run has said about the current run, and no verdict says.
func (q *querier) warnOfRun(hasRules bool) {
	aborted := q.currentAbort()
	if aborted != nil && !hasRules {
		q.warn(aborted.reason)
	}
	trial, _ := recordedTrial(q.current) // addMeasured reports the error
	if trial == nil || !q.judges {
		return
	}
	for _, warning := range trial.Warnings {
		q.warn(warning)
	}
	if storesTurns := trial.Outcome != ""; !storesTurns || !hasRules || aborted != nil {
		return
	}
	for _, warning := range experiment.StillWarnings(trial.Robots, q.robots) {
		q.warnOnce(warning)
	}
}
