package recordingcmd

import (
	"context"
	"fmt"
	"math"

	"callboard/bridge/recording"
)

// isSimulated reports whether run has made the recording that is being searched.
func (q *querier) isSimulated() bool {
	trial, _ := recordedTrial(q.current) // identifyRun reports the error
	return trial != nil
}

// warmUpStart returns the time in s at which the warm-up starts in a world, given that of its first
// message. A simulation starts at 0, one step earlier, so that query agrees with run.
func (r *searchedRun) warmUpStart(first float64, isSimulated bool) float64 {
	start := first
	if isSimulated {
		start = 0
	}
	if from := momentOf(r.from, first); from != nil {
		return max(start, *from)
	}
	return start
}

// measureFrom returns the query.Config.MeasureFrom of the current run.
func (q *querier) measureFrom(ctx context.Context) func(world string) float64 {
	if q.warmUp == 0 {
		return nil
	}
	isSimulated := q.isSimulated()
	run := q.searchedRun
	return func(world string) float64 {
		return run.warmUpStart(run.worlds.start(ctx, world), isSimulated) + q.warmUp.Seconds()
	}
}

// checkWarmUp follows a search whose highest time was last. It fails unless some world outlasts the warm-up.
func (q *querier) checkWarmUp(last float64) error {
	if q.warmUp == 0 || q.current.Kind == recording.Underway || q.currentAbort() != nil {
		return nil
	}
	trial, _ := recordedTrial(q.current) // identifyRun reports the error
	isSimulated := trial != nil
	if isSimulated && trial.Sweep.HasUntil && q.warmUp.Seconds() < trial.Sweep.Duration {
		return nil // other runs may last longer, and this one gets empty measures, as in run
	}
	longest := 0.0
	for _, span := range q.worlds.searchedSpans(last) {
		end := span.Last
		if to := momentOf(q.to, span.First); to != nil {
			end = min(end, *to)
		}
		longest = max(longest, end-q.warmUpStart(span.First, isSimulated))
	}
	longest = math.Round(longest*1e6) / 1e6 // reading times are compared in microseconds
	if q.warmUp.Seconds() >= longest {
		return fmt.Errorf("--warm-up %g s leaves nothing to measure; expected less than the %.3f s that were searched", q.warmUp.Seconds(), longest)
	}
	return nil
}
