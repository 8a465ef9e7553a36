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

// Divide returns a run for each trial of r, and for the time before it that belongs to none, in the order of time.
// Files are in separate trials if numberTrials says so, and their indexes have the segments within them.
func (r Run) Divide(ctx context.Context) ([]Run, error) {
	var all []Run
	for _, group := range r.fileTrials() {
		segments, err := group.splitRestarts(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, segments...)
	}
	next := 1
	for i := range all {
		if all[i].Kind != recording.Underway {
			all[i].Trial = next
		}
		if all[i].Kind == recording.Attempt {
			next++
		}
	}
	return all, nil
}

// Judged returns the runs that have results: all but the times in which the robots only rest.
func Judged(divided []Run) []Run {
	return slices.DeleteFunc(slices.Clone(divided), func(r Run) bool { return r.Kind == recording.AtRest })
}

// InSeries groups consecutive runs, so that one search reads each file once for all of them.
func InSeries[T any](all []T, runOf func(T) Run) (groups [][]T) {
	var searches [][]search.Source
	for _, one := range all {
		searches = append(searches, runOf(one).Sources)
	}
	for _, count := range search.Series(searches) {
		groups = append(groups, all[:count])
		all = all[count:]
	}
	return groups
}

// AllTrials divides each run that Split finds.
func AllTrials(ctx context.Context, sources []search.Source) ([]Run, error) {
	separate, err := Split(ctx, sources, func() {})
	if err != nil {
		return nil, err
	}
	return DivideAll(ctx, separate)
}

// DivideAll divides each run.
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

// trialRuns is a trial and the times before it, by their kind.
type trialRuns map[recording.SegmentKind]*Run

// splitRestarts divides recordings that were made side by side. Trial n has the n-th trial of each,
// unless a reset lies between those.
func (r Run) splitRestarts(ctx context.Context) (all []Run, err error) {
	var trials []trialRuns
	recordings := r.Recordings()
	sorting.SortStableFunc(recordings, func(a, b Run) int { return compareStarts(a.files[0], b.files[0]) })
	for _, one := range recordings {
		x, err := one.Sources[0].File.Index(ctx)
		if err != nil {
			return nil, err
		}
		trials = addRecording(trials, one.Sources, x)
	}
	for _, trial := range trials {
		for _, kind := range []recording.SegmentKind{recording.AtRest, recording.Underway, recording.Attempt} {
			if run := trial[kind]; run != nil && run.Sources != nil {
				all = append(all, *run)
			}
		}
	}
	if len(all) == 1 && !slices.ContainsFunc(all[0].Sources, func(s search.Source) bool { return s.Segment != nil }) {
		all[0].Sources = r.Sources
		all[0].files = r.files
		return all, nil
	}
	for i := range all {
		all[i].describeSources()
	}
	return all, nil
}

// addRecording adds the segments of one recording to the trials of the others.
func addRecording(trials []trialRuns, parts []search.Source, x *recording.Index) []trialRuns {
	n := 0
	for i, segment := range x.Segments {
		if segment.Kind != recording.Attempt {
			continue
		}
		for n < len(trials) && trials[n][recording.Attempt].compareResets(segment) < 0 {
			n++
		}
		if n == len(trials) || trials[n][recording.Attempt].compareResets(segment) > 0 {
			trials = slices.Insert(trials, n, trialRuns{})
		}
		for k := i; k >= 0 && x.Segments[k].Trial == segment.Trial; k-- {
			trials[n].add(x.Segments[k], parts)
		}
		n++
	}
	return trials
}

func (t trialRuns) add(segment *recording.Segment, parts []search.Source) {
	r := t[segment.Kind]
	if r == nil {
		r = &Run{Kind: segment.Kind, Spans: recording.Spans{}, LiveNumbers: map[string]uint32{}}
		t[segment.Kind] = r
	}
	r.Spans.Add(segment.Spans)
	maps.Copy(r.LiveNumbers, segment.LiveNumbers)
	for _, jump := range segment.Returns {
		if described, _ := parts[0].File.Trial(); described != nil { // run has made it, as one trial
			break
		}
		jump.Robot = parts[0].NameOf(jump.Robot)
		r.Returns = append(r.Returns, jump)
	}
	isWhole := len(segment.Index().Segments) == 1
	for _, source := range parts {
		if !isWhole {
			source.Segment = segment
		}
		if isWhole || segment.In(source.File) != nil {
			r.Sources = append(r.Sources, source)
		}
	}
}

// compareResets returns -1 if r ends before a reset that another file's trial follows, 1 in the
// opposite case, and otherwise 0. A file without marks has the number 0, so the times must differ too.
func (r *Run) compareResets(other *recording.Segment) int {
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

// describeSources finds what each source holds, if there are several. Their files have been indexed.
func (r *Run) describeSources() {
	if len(r.Sources) == 1 {
		return
	}
	for _, source := range r.Sources {
		r.files = append(r.files, describe(source, source.File.KnownIndex().Of(source.File)))
	}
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
