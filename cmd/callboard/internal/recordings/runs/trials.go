package runs

import (
	"cmp"
	"path/filepath"

	"callboard/bridge/recording"
	"callboard/internal/sorting"
)

// maxPartGap is the longest time, in s, between two files that continue each other.
const maxPartGap = 2

// presence is a time in which a file was being recorded.
type presence struct {
	span
	file int // index
}

// fileGroups joins files, by index. Each has the index of a file of its group that is not after it.
type fileGroups []int

func (g fileGroups) firstOf(file int) int {
	for g[file] != file {
		g[file] = g[g[file]]
		file = g[file]
	}
	return file
}

func (g fileGroups) join(a, b int) {
	a, b = g.firstOf(a), g.firstOf(b)
	g[max(a, b)] = min(a, b)
}

// joinNear joins the files whose times overlap, or are at most gap seconds apart.
func (g fileGroups) joinNear(times []presence, gap float64) {
	sorting.SortFunc(times, func(a, b presence) int { return cmp.Compare(a.first, b.first) })
	var latest presence
	for i, p := range times {
		if i > 0 && p.first <= latest.last+gap {
			g.join(latest.file, p.file)
		}
		if i == 0 || p.last > latest.last {
			latest = p
		}
	}
}

// joinParts joins the parts of each rotated recording, even if some are missing.
func (g fileGroups) joinParts(files []*file) {
	byRecording := map[string]int{}
	for i, f := range files {
		name := f.File.Name()
		if f.continued {
			name, _ = recording.ParsePartName(name)
		} else {
			name = recording.TrimCompression(name)
		}
		if absolute, err := filepath.Abs(name); err == nil {
			name = absolute
		}
		if other, isKnown := byRecording[name]; isKnown {
			g.join(other, i)
		}
		byRecording[name] = i
	}
}

// numberTrials gives files the same Trial if they were recorded side by side, or continue each other.
// Arrival times decide that if all files have them, because each simulation starts its stamps at 0.
func numberTrials(files []*file) {
	groups := make(fileGroups, len(files))
	var arrivals, stamps []presence
	stampsByRobot := map[string][]presence{}
	for i, f := range files {
		groups[i] = i
		if f.arrivals != nil {
			arrivals = append(arrivals, presence{*f.arrivals, i})
		}
		for robot, devices := range f.spans {
			for _, s := range devices {
				stamps = append(stamps, presence{s, i})
				stampsByRobot[robot] = append(stampsByRobot[robot], presence{s, i})
			}
		}
	}
	if len(arrivals) < len(files) {
		groups.joinNear(stamps, maxPartGap)
	} else {
		groups.joinNear(arrivals, maxPartGap)
		for _, times := range stampsByRobot { // such as a localizer's output, recorded from a replay
			groups.joinNear(times, 0)
		}
	}
	groups.joinParts(files)
	for i, f := range files {
		f.Trial = groups.firstOf(i)
	}
}

// Trials returns the number of separate trials that the run merges.
func (r Run) Trials() int {
	trials := map[int]bool{}
	for _, source := range r.Sources {
		trials[source.Trial] = true
	}
	return len(trials)
}
