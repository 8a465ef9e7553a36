package recordingcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/recording/search"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
	"callboard/internal/problem"
	"callboard/internal/safetext"
	"callboard/internal/sorting"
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
func (q *querier) divideTrials(find findTrials) ([]runs.Run, error) {
	if !q.reportsByTrial() {
		return []runs.Run{q.current}, nil
	}
	trials, err := find()
	for _, trial := range trials {
		noteLeadIns(q.env, "callboard query: ", trial)
	}
	if err != nil || len(trials) < 2 {
		return trials, err
	}
	q.hasTrials = true
	if numbers := differingLiveNumbers(trials); numbers != "" {
		q.env.Say(q.env.Stderr, "callboard query: %s: results number the trials from 1; live, they were %s", safetext.Line(q.current.Name()), safetext.Line(numbers))
	}
	return q.selectTrials(trials), nil
}

// differingLiveNumbers lists the stored numbers of the trials, for each world that was reset and numbered them otherwise.
func differingLiveNumbers(trials []runs.Run) string {
	byWorld := map[string][]uint32{}
	differs := map[string]bool{}
	for _, trial := range trials {
		for world, number := range trial.LiveNumbers {
			byWorld[world] = append(byWorld[world], number)
			differs[world] = differs[world] || int(number) != trial.Trial
		}
	}
	var lists []string
	for _, world := range sorting.Keys(byWorld) {
		if !differs[world] || slices.Max(byWorld[world]) == 0 {
			continue
		}
		list := listNumbers(byWorld[world])
		if len(byWorld) > 1 {
			list += " in " + world
		}
		lists = append(lists, list)
	}
	return strings.Join(lists, "; ")
}

// listNumbers shortens three or more consecutive numbers to a range.
func listNumbers(numbers []uint32) string {
	var items []string
	for len(numbers) > 0 {
		count := 1
		for count < len(numbers) && numbers[count] == numbers[count-1]+1 {
			count++
		}
		item := fmt.Sprintf("%d to %d", numbers[0], numbers[count-1])
		if count < 3 {
			count = 1
			item = fmt.Sprint(numbers[0])
		}
		items = append(items, item)
		numbers = numbers[count:]
	}
	return strings.Join(items, ", ")
}

// warnOfLeadIns reports each never rule that was violated before the current trial's first reset. That is
// no failure, because the last attempt may have left a stall, and waiting violates a rule against standing still.
func (q *querier) warnOfLeadIns(ctx context.Context, rules []judge.Result) error {
	isNever := func(r judge.Result) bool { return r.Rule.Expect == judge.Never }
	if len(q.current.LeadInSources) == 0 || q.from.Set || !slices.ContainsFunc(rules, isNever) {
		return nil
	}
	s, err := search.New(search.Config{Sources: q.current.LeadInSources, Query: q.query, Problem: func(*problem.Problem) {}})
	if err != nil {
		return err
	}
	result, err := s.Run(ctx)
	if err != nil {
		return err
	}
	for _, r := range result.Verdict.Rules {
		if isNever(r) && r.Outcome == judge.Fail {
			first := r.Failures[0]
			q.warn(fmt.Sprintf("%s: %s, before the first reset; no verdict counts that", r.Rule.String(), r.Explain(first, fmt.Sprintf("%.3f", first.Time))))
		}
	}
	return nil
}

// noteLeadIns reports the time before a trial that belongs to none.
func noteLeadIns(env *cmdutil.Env, prefix string, trial runs.Run) {
	for _, world := range sorting.Keys(trial.LeadIns) {
		span := trial.LeadIns[world]
		reset := "the first reset"
		if len(trial.Spans) > 1 {
			reset += " of " + world
		}
		env.Say(env.Stderr, "%s%s: no robot moved before %s, so @%.3f to @%.3f is not a trial", prefix, safetext.Line(trial.FirstFileIn(world)), safetext.Line(reset), span.First, span.Last)
	}
}

// selectTrials leaves out the trials that --robot, --from or --to exclude, unless that is all of them.
func (q *querier) selectTrials(trials []runs.Run) []runs.Run {
	var selected []runs.Run
	var skipped []string
	for _, trial := range trials {
		isSelected := !trial.LacksRobots(func(robot string) bool { return subscribe.MatchesAny(q.robots, robot) })
		if isSelected && (q.from.Set || q.to.Set) {
			isSelected = q.isInRange(trial)
		}
		if isSelected {
			selected = append(selected, trial)
		} else {
			skipped = append(skipped, strconv.Itoa(trial.Trial))
		}
	}
	if selected == nil {
		return trials
	}
	if skipped != nil {
		q.env.Say(q.env.Stderr, "callboard query: --robot, --from or --to leaves out these trials: %s", strings.Join(skipped, ", "))
		selected[0].RepeatsFiles = false
	}
	return selected
}

// isInRange reports whether some world of a trial has readings between --from and --to.
func (q *querier) isInRange(trial runs.Run) bool {
	for world, span := range trial.Spans {
		span.Last += missingEnd(filesOf(trial), world)
		from := cmp.Or(momentOf(q.from, span.First), &span.First)
		to := cmp.Or(momentOf(q.to, span.First), &span.Last)
		if *from <= span.Last+timepoint.Rounding && *to >= span.First-timepoint.Rounding {
			return true
		}
	}
	return len(trial.Spans) == 0 // without readings, it must not be left out silently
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
