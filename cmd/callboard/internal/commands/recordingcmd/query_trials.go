package recordingcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/subscribe"
)

// trialColumn names the column that numbers the trials of a run.
const trialColumn = "trial"

// reportsByTrial reports whether the output sums up runs. Notifications remain one stream, as they were
// live, unless an offset must count from the start of each trial.
func (q *querier) reportsByTrial() bool {
	hasOffset := q.from.Set && !q.from.Absolute || q.to.Set && !q.to.Absolute
	return q.judges || q.summary || q.episodes || hasOffset
}

// divideTrials returns those trials of the current run that the query selects.
func (q *querier) divideTrials(ctx context.Context) ([]runs.Run, error) {
	if !q.reportsByTrial() {
		return []runs.Run{q.current}, nil
	}
	defer q.env.Progress("scanning", true, func(time.Duration) string { return "for trials" })()
	trials, err := q.current.Divide(ctx)
	if err != nil || len(trials) < 2 {
		return trials, err
	}
	q.hasTrials = true
	return q.selectTrials(ctx, trials)
}

// selectTrials leaves out the trials that --robot, --from or --to exclude, unless that is all of them.
func (q *querier) selectTrials(ctx context.Context, trials []runs.Run) ([]runs.Run, error) {
	var selected []runs.Run
	var skipped []string
	for _, trial := range trials {
		isSelected := !trial.LacksRobots(func(robot string) bool { return subscribe.MatchesAny(q.robots, robot) })
		if isSelected && (q.from.Set || q.to.Set) {
			var err error
			if isSelected, err = q.isInRange(ctx, trial); err != nil {
				return nil, err
			}
		}
		if isSelected {
			selected = append(selected, trial)
		} else {
			skipped = append(skipped, strconv.Itoa(trial.Trial))
		}
	}
	if selected == nil {
		return trials, nil
	}
	if skipped != nil {
		q.env.Say(q.env.Stderr, "callboard query: --robot, --from or --to leaves out these trials: %s", strings.Join(skipped, ", "))
		selected[0].RepeatsFiles = false
	}
	return selected, nil
}

// isInRange reports whether some world of a trial has readings between --from and --to.
func (q *querier) isInRange(ctx context.Context, trial runs.Run) (bool, error) {
	spans, err := readWorldSpans(ctx, filesOf(trial), true)
	for world, span := range spans {
		span.Last += missingEnd(filesOf(trial), world)
		from := cmp.Or(momentOf(q.from, span.First), &span.First)
		to := cmp.Or(momentOf(q.to, span.First), &span.Last)
		if *from <= span.Last+timepoint.Rounding && *to >= span.First-timepoint.Rounding {
			return true, err
		}
	}
	return len(spans) == 0, err // without readings, it must not be left out silently
}

// trialNumber returns the number of the current trial, or 0 if results do not name it.
func (q *querier) trialNumber() int {
	if !q.hasTrials {
		return 0
	}
	return q.current.Trial
}

func (q *querier) trialCell() string { return strconv.Itoa(q.current.Trial) }

// withTrial appends a cell for the trial, if results name it.
func (q *querier) withTrial(cells []string, trial string) []string {
	if q.hasTrials {
		return append(slices.Clone(cells), trial)
	}
	return cells
}

// title names the current run for people, if there are several.
func (q *querier) title() string {
	if q.hasTrials {
		return fmt.Sprintf("%s, trial %d", q.current.Name(), q.current.Trial)
	}
	return q.label()
}
