package experiment

import (
	"fmt"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
)

// Abort is why run could not judge a recorded run, such as a crash of its controller.
type Abort struct {
	Outcome Outcome // Error or Timeout
	Reason  string

	hasStarted bool // else its only step was taken for the recording
}

// AbortOf returns nil unless run has stored in a file that it could not judge it. A description that cannot
// be read is no evidence that the run reached its end. The Reason calls the run subject, such as "the run".
func AbortOf(f *recording.File, subject string) *Abort {
	failure, err := f.Failure()
	if err != nil {
		return &Abort{Outcome: Error, Reason: fmt.Sprintf("it is unknown how %s ended: %v", subject, err), hasStarted: true}
	}
	if !failure.IsAbort() {
		return nil
	}
	a := &Abort{Outcome: Error, Reason: subject + " ended in an error: " + failure.Message, hasStarted: failure.Time > 0}
	if trial, _ := f.Trial(); trial != nil && trial.Outcome == string(Timeout) { // callers that need the trial report the error
		a.Outcome = Timeout
		a.Reason = subject + " ended in a timeout: " + failure.Message
	}
	return a
}

// Apply makes each rule an error, including broken ones, and clears the measures of a run that never started.
func (a *Abort) Apply(v *judge.Verdict) {
	for i := range v.Rules {
		rule := &v.Rules[i]
		rule.Outcome = judge.Error
		rule.Reason = a.Reason
		rule.Failures = nil
	}
	if a.hasStarted {
		return
	}
	clearValues(v.Measures)
	for _, robot := range v.Robots {
		clearValues(robot.Measures)
		clear(robot.FirstHeld)
	}
}

func clearValues(measures []judge.Summary) {
	for i, m := range measures {
		measures[i] = judge.Summary{Name: m.Name}
	}
}

// reportAbort gives a result the outcome of an aborted recording, which ends at a time in s.
// As in a query, the abort is only a warning if there is neither a rule nor a measure.
func (v *recordedVerdict) reportAbort(c *Config, r *Result, end float64) {
	if v.abort == nil {
		return
	}
	if len(v.verdict.Rules)+len(c.Measures) == 0 && !c.PerRobot {
		r.Warnings = append(r.Warnings, v.abort.Reason)
		return
	}
	r.Outcome = v.abort.Outcome
	r.Time = &end
	if r.Message == "" {
		r.Message = v.abort.Reason
	}
}
