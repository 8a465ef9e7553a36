package recordingcmd

import (
	"cmp"

	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/experiments/experiment"
)

// currentAbort returns the first abort among the files of the current run, or nil.
func (q *querier) currentAbort() (first *experiment.Abort) {
	for _, f := range filesOf(q.current) {
		first = cmp.Or(first, experiment.AbortOf(f, "the run"))
	}
	return first
}

// applyAbort makes each rule an error if the current run was aborted, and returns that abort or nil.
func (q *querier) applyAbort(v *judge.Verdict) *experiment.Abort {
	a := q.currentAbort()
	if a != nil {
		q.broken = true
		a.Apply(v)
	}
	return a
}

// warnOfRun repeats what run has said about the current run, and no verdict says.
func (q *querier) warnOfRun(hasRules bool) {
	aborted := q.currentAbort()
	if aborted != nil && !hasRules {
		q.warn(aborted.Reason)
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
