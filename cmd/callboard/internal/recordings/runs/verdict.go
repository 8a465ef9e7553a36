package runs

import (
	"fmt"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/query"
	"callboard/bridge/robots/judge"
	"callboard/subscribe"
)

// Correct changes the outcomes of a verdict's eventually rules where the run is not one whole trial.
func (r Run) Correct(verdict *judge.Verdict, q *query.Query) {
	for i := range verdict.Rules {
		rule := &verdict.Rules[i]
		if rule.Rule.Expect != judge.Eventually {
			continue
		}
		if r.Kind == recording.Underway {
			rule.Outcome = judge.Skip
			if r.IsAlone { // or the command would succeed without evidence
				rule.Outcome = judge.Error
			}
			rule.Failures = nil
			rule.Reason = "the robots were already moving when the recording began, so the time before the first reset is no trial"
			continue
		}
		k := slices.IndexFunc(r.Returns, func(jump recording.Return) bool {
			from, to := q.Range(jump.World)
			return jump.Time > from && jump.Time <= to && subscribe.MatchesAny(rule.Rule.Robots, jump.Robot)
		})
		if k >= 0 && rule.Outcome == judge.Pass {
			rule.Outcome = judge.Error
			rule.Reason = fmt.Sprintf("%s jumps back to its start between @%.3f and @%.3f, so this may be several trials; "+
				"begin each with the command reset and use record --broker, or judge one trial with --from and --to", r.Returns[k].Robot, r.Returns[k].Before, r.Returns[k].Time)
		}
	}
}

// WhyNoTrial returns a clause about a run that precedes a reset, given the name of that.
func (r Run) WhyNoTrial(reset string) string {
	if r.Kind == recording.Underway {
		return "the robots were already moving before " + reset
	}
	return "no robot moved before " + reset
}
