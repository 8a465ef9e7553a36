package runs

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"callboard/bridge/recording"
	"callboard/bridge/recording/search"
	"callboard/internal/sorting"
)

// Divide returns a run for each trial of r, in the order of time. Files are in separate trials if
// numberTrials says so, and recording.SplitTrials finds the trials within them.
func (r Run) Divide(ctx context.Context) ([]Run, error) {
	var all []Run
	for _, group := range r.fileTrials() {
		trials, err := group.splitRestarts(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, trials...)
	}
	for i := range all {
		all[i].Trial = i + 1
	}
	return all, nil
}

// AllTrials returns the trials of each run that Split finds.
func AllTrials(ctx context.Context, sources []search.Source) ([]Run, error) {
	separate, err := Split(ctx, sources, func() {})
	if err != nil {
		return nil, err
	}
	return DivideAll(ctx, separate)
}

// DivideAll returns the trials of each run.
func DivideAll(ctx context.Context, separate []Run) (all []Run, err error) {
	for _, run := range separate {
		trials, err := run.Divide(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, trials...)
	}
	return all, nil
}

// fileTrials returns a run for each Trial of the sources.
func (r Run) fileTrials() []Run {
	if r.Trials() == 1 {
		return []Run{r}
	}
	var all []Run
	for _, f := range sorting.SortedStableFunc(slices.Values(r.files), compareStarts) {
		i := slices.IndexFunc(all, func(trial Run) bool { return trial.Sources[0].Trial == f.Trial })
		if i < 0 {
			i = len(all)
			all = append(all, Run{})
		}
		all[i].Sources = append(all[i].Sources, f.Source)
		all[i].files = append(all[i].files, f)
	}
	return all
}

func compareStarts(a, b *file) int {
	if a.arrivals != nil && b.arrivals != nil {
		return cmp.Compare(a.arrivals.first, b.arrivals.first)
	}
	return cmp.Compare(a.firstStamp(), b.firstStamp())
}

func (f *file) firstStamp() float64 {
	first := math.Inf(1)
	for _, devices := range f.spans {
		for _, s := range devices {
			first = min(first, s.first)
		}
	}
	return first
}

// splitRestarts divides recordings that were made side by side. Trial n has the n-th trial of each,
// unless a reset lies between those.
func (r Run) splitRestarts(ctx context.Context) ([]Run, error) {
	var all []Run
	recordings := r.Recordings()
	sorting.SortStableFunc(recordings, func(a, b Run) int { return compareStarts(a.files[0], b.files[0]) })
	for _, one := range recordings {
		var parts []*recording.File
		for _, source := range one.Sources {
			parts = append(parts, source.File)
		}
		trials, err := recording.SplitTrials(ctx, parts)
		if err != nil {
			return nil, err
		}
		sourceOf := func(view *recording.File) search.Source {
			source := one.Sources[slices.Index(parts, view.Whole())]
			source.File = view
			return source
		}
		n := 0
		for i, trial := range trials {
			for n < len(all) && all[n].compareResets(trial) < 0 {
				n++
			}
			if n == len(all) || all[n].compareResets(trial) > 0 {
				all = slices.Insert(all, n, Run{RepeatsFiles: i > 0, Spans: recording.Spans{}, LeadIns: recording.Spans{}, LiveNumbers: map[string]uint32{}})
			}
			all[n].Spans.Add(trial.Spans)
			all[n].LeadIns.Add(trial.LeadIns)
			maps.Copy(all[n].LiveNumbers, trial.LiveNumbers)
			for _, view := range trial.LeadInFiles {
				all[n].LeadInSources = append(all[n].LeadInSources, sourceOf(view))
			}
			for _, view := range trial.Files {
				all[n].Sources = append(all[n].Sources, sourceOf(view))
				isRepeated := i > 0 && slices.ContainsFunc(trials[0].Files, func(f *recording.File) bool { return f.Whole() == view.Whole() })
				all[n].RepeatsFiles = all[n].RepeatsFiles && isRepeated
			}
			n++
		}
	}
	if len(all) == 1 && len(all[0].LeadIns) == 0 {
		r.Spans = all[0].Spans
		r.LiveNumbers = all[0].LiveNumbers
		return []Run{r}, nil
	}
	for i := range all {
		if err := all[i].scanSources(ctx); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// compareResets returns -1 if r ends before a reset that another file's trial follows, 1 in the
// opposite case, and otherwise 0. A file without marks has the number 0, so the times must differ too.
func (r Run) compareResets(other recording.TrialFiles) int {
	for _, world := range sorting.Keys(other.Spans) {
		own, hasWorld := r.Spans[world]
		switch {
		case !hasWorld || r.LiveNumbers[world] == other.LiveNumbers[world]:
		case own.Last < other.Spans[world].First:
			return -1
		case own.First > other.Spans[world].Last:
			return 1
		}
	}
	return 0
}

// scanSources finds what each source holds, if there are several.
func (r *Run) scanSources(ctx context.Context) error {
	if len(r.Sources) == 1 {
		return nil
	}
	for _, source := range r.Sources {
		f, err := scan(ctx, source)
		if err != nil {
			return err
		}
		r.files = append(r.files, f)
	}
	return nil
}

// LacksRobots reports whether the scanned files of a run neither have nor miss readings of a robot that is wanted.
func (r Run) LacksRobots(isWanted func(robot string) bool) bool {
	for _, f := range r.files {
		for _, robot := range slices.AppendSeq(slices.Collect(maps.Keys(f.spans)), maps.Keys(f.expected)) {
			if isWanted(robot) {
				return false
			}
		}
	}
	return r.files != nil
}
