package recordingcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"callboard/bridge/recording"
	"callboard/bridge/robots/judge"
	"callboard/cmd/callboard/internal/commands/cmdutil"
	"callboard/cmd/callboard/internal/recordings/runs"
	"callboard/cmd/callboard/internal/recordings/timepoint"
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

// divideTrials returns those trials of the current run that the query selects. A time in which the robots rest is among
// them only if a rule must be tested in it.
func (q *querier) divideTrials(find findTrials) ([]runs.Run, error) {
	if !q.reportsByTrial() && !q.csv {
		return []runs.Run{q.current}, nil
	}
	segments, err := find()
	if err != nil {
		return nil, err
	}
	q.origins.add(segments)
	q.addConcurrentWorlds(segments)
	if !q.reportsByTrial() {
		return []runs.Run{q.current}, nil
	}
	for _, segment := range segments {
		noteNoTrial(q.env, "callboard query: ", segment, segments)
	}
	trials := runs.Judged(segments)
	if len(trials) > 1 {
		q.hasTrials = true
		if numbers := differingLiveNumbers(trials); numbers != "" {
			q.env.Say(q.env.Stderr, "callboard query: %s: results number the trials from 1; live, they were %s", safetext.Line(q.current.Name()), safetext.Line(numbers))
		}
		trials = q.selectTrials(trials)
	}
	if len(trials) > 0 && !slices.ContainsFunc(trials, func(r runs.Run) bool { return r.Kind == recording.Attempt }) {
		if q.measures != nil && q.measures.plot != "" && !q.measures.isSummary {
			return nil, fmt.Errorf("%s: --plot has no trial, because only the time before the first reset is selected", q.current.Name())
		}
		if q.measures != nil && q.measures.isSummary {
			return nil, fmt.Errorf("%s: --summary has no trial, because only the time before the first reset is selected", q.current.Name())
		}
		for i := range trials {
			trials[i].IsAlone = true
		}
	}
	if !q.judges || q.from.Set {
		return trials, nil
	}
	var withRests []runs.Run
	for _, trial := range trials {
		if i := slices.IndexFunc(segments, func(r runs.Run) bool { return r.Trial == trial.Trial }); segments[i].Kind == recording.AtRest {
			withRests = append(withRests, segments[i])
		}
		withRests = append(withRests, trial)
	}
	return withRests, nil
}

// differingLiveNumbers lists the stored numbers of the trials, for each world that was reset and numbered them otherwise.
func differingLiveNumbers(trials []runs.Run) string {
	byWorld := map[string][]uint32{}
	differs := map[string]bool{}
	for _, trial := range trials {
		if trial.Kind != recording.Attempt {
			continue
		}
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

// warnOfRest reports each never rule that was violated while the robots rested before their first reset. That is
// no failure, because the last attempt may have left a stall, and waiting violates a rule against standing still.
func (q *querier) warnOfRest(rules []judge.Result) {
	for _, r := range rules {
		if r.Rule.Expect == judge.Never && r.Outcome == judge.Fail {
			first := r.Failures[0]
			q.warn(fmt.Sprintf("%s: %s, before the first reset; no verdict counts that", r.Rule.String(), r.Explain(first, fmt.Sprintf("%.3f", first.Time))))
		}
	}
}

// noteNoTrial reports one of the segments of a run, if it is no trial.
func noteNoTrial(env *cmdutil.Env, prefix string, segment runs.Run, all []runs.Run) {
	if segment.Kind == recording.Attempt {
		return
	}
	hasOtherWorlds := slices.ContainsFunc(all, func(r runs.Run) bool { return len(r.Spans) > 1 })
	for _, world := range sorting.Keys(segment.Spans) {
		span := segment.Spans[world]
		reset := "the first reset"
		if hasOtherWorlds {
			reset += " of " + world
		}
		env.Say(env.Stderr, "%s%s: %s, so @%.3f to @%.3f is not a trial", prefix, safetext.Line(segment.FirstFileIn(world)), safetext.Line(segment.WhyNoTrial(reset)), span.First, span.Last)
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
	}
	return selected
}

// isInRange reports whether some world of a trial has readings between --from and --to.
func (q *querier) isInRange(trial runs.Run) bool {
	for world, span := range trial.Spans {
		span.Last += missingEnd(trial, world)
		from := cmp.Or(momentOf(q.from, span.First), &span.First)
		to := cmp.Or(momentOf(q.to, span.First), &span.Last)
		if *from <= span.Last+timepoint.Rounding && *to >= span.First-timepoint.Rounding {
			return true
		}
	}
	return len(trial.Spans) == 0 // without readings, it must not be left out silently
}

// trialNumber returns the number of the current trial, or nil if results do not name it. The time in which
// robots were underway before the first reset has 0.
func (q *querier) trialNumber() *int {
	if !q.hasTrials {
		return nil
	}
	return new(q.current.Trial)
}

func trialName(number int) string {
	if number == 0 {
		return "before trial 1"
	}
	return fmt.Sprintf("trial %d", number)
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
		return q.current.Name() + ", " + trialName(q.current.Trial)
	}
	return q.label()
}
