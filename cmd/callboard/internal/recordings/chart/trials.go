package chart

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"callboard/cmd/callboard/internal/recordings/scanmap"
)

// MaxFloors is the largest number of floor plans that get a panel of paths each.
const MaxFloors = 4

// Trial is the filled chart of one of several separate runs.
type Trial struct {
	File        string // the recording's path
	Chart       *Chart
	Start       float64 // s, the timestamp that is drawn at 0
	First, Last float64 // s, the timestamps between which it was searched
}

// SaveTrials writes one picture of trials that have the same conditions and values, each from
// its own start. The name selects the format, as in Chart.Save. Trials with the same walls
// share a panel of paths. With more than MaxFloors floor plans, all share a panel without walls.
// There must be at least one trial, and their charts must not be used afterwards.
func SaveTrials(name string, trials []Trial) error {
	return save(name, combine(trials).draw)
}

// CountFloors returns the number of different floor plans. Trials that have none count as one.
func CountFloors(trials []Trial) int {
	return len(distinctFloors(trials))
}

func distinctFloors(trials []Trial) (floors []*floor) {
	for _, trial := range trials {
		if !slices.ContainsFunc(floors, trial.Chart.floor.hasSameWalls) {
			floors = append(floors, trial.Chart.floor)
		}
	}
	return floors
}

func (f *floor) hasSameWalls(other *floor) bool {
	return slices.EqualFunc(f.walls, other.walls, slices.Equal)
}

// sharedScans returns the map in which the trials collect their scans, or a new one.
func sharedScans(trials []Trial) *scanmap.Map {
	for _, trial := range trials {
		if scans := trial.Chart.floor.scans; scans != nil {
			return scans
		}
	}
	return &scanmap.Map{}
}

// combine moves the robots of all trials into one chart, and names them after their files.
func combine(trials []Trial) *Chart {
	model := trials[0].Chart
	all := &Chart{conditions: model.conditions, texts: model.texts, values: model.values, hasTrials: true, first: math.Inf(1), last: math.Inf(-1)}
	files := fileLabels(trials)
	namesRobots := hasSeveralRobotNames(trials)
	floors := distinctFloors(trials)
	for i, trial := range trials {
		shared := floors[slices.IndexFunc(floors, trial.Chart.floor.hasSameWalls)]
		if len(floors) > MaxFloors {
			shared = nil
		} else if len(floors) > 1 {
			shared.files = append(shared.files, files[i])
		}
		origin, searched := trial.timeRange()
		if searched[0] <= searched[1] {
			all.first = min(all.first, searched[0])
			all.last = max(all.last, searched[1])
		}
		for _, r := range trial.Chart.robots {
			r.countFrom(origin)
			r.trial = i
			r.searched = searched
			r.floor = shared
			if namesRobots {
				r.name = files[i] + " " + r.name
			} else {
				r.name = files[i]
			}
			all.robots = append(all.robots, r)
		}
	}
	return all
}

// timeRange returns the trial's start on its chart's clock, and the searched range since then, in s.
func (t Trial) timeRange() (origin float64, searched [2]float64) {
	if !(t.First <= t.Last) { // nothing was searched
		return t.Start, [2]float64{math.Inf(1), math.Inf(-1)}
	}
	first, last := t.Chart.timeRange(t.First, t.Last)
	origin = t.Start + (first - t.First) // the clocks differ if the query uses arrival time
	return origin, [2]float64{first - origin, last - origin}
}

// countFrom makes the robot's times relative to an origin, in s.
func (r *drawnRobot) countFrom(origin float64) {
	for _, s := range r.spans {
		for i := range s.all {
			s.all[i][0] -= origin
			s.all[i][1] -= origin
		}
	}
	for i := range r.series {
		s := &r.series[i]
		s.flush()
		for k := range s.dots {
			s.dots[k].x -= origin
		}
	}
}

func hasSeveralRobotNames(trials []Trial) bool {
	names := map[string]bool{}
	for _, trial := range trials {
		for _, r := range trial.Chart.robots {
			names[r.name] = true
		}
	}
	return len(names) > 1
}

// fileLabels returns the trials' paths without the directory that they share. If a label is
// still long, the words that all share at the start and at the end are left out too.
func fileLabels(trials []Trial) []string {
	const maxLength = 28 // characters
	const directorySeparators, wordSeparators = `/\`, `/\-_. `
	var labels []string
	for _, trial := range trials {
		labels = append(labels, trial.File)
	}
	trimSharedPrefix(labels, directorySeparators, "")
	isLong := func(label string) bool { return utf8.RuneCountInString(label) > maxLength }
	differs := func(label string) bool { return label != labels[0] }
	if slices.ContainsFunc(labels, isLong) && slices.ContainsFunc(labels, differs) {
		trimSharedPrefix(labels, wordSeparators, "…")
		trimSharedSuffix(labels, wordSeparators, "…")
	}
	return labels
}

// trimSharedPrefix puts a mark in place of the longest common prefix that ends with a separator.
func trimSharedPrefix(labels []string, separators, mark string) {
	prefix := labels[0]
	for _, label := range labels {
		for !strings.HasPrefix(label, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	if end := strings.LastIndexAny(prefix, separators); end >= 0 {
		for i, label := range labels {
			labels[i] = mark + label[end+1:]
		}
	}
}

// trimSharedSuffix puts a mark in place of the longest common suffix that starts with a separator.
func trimSharedSuffix(labels []string, separators, mark string) {
	suffix := labels[0]
	for _, label := range labels {
		for !strings.HasSuffix(label, suffix) {
			suffix = suffix[1:]
		}
	}
	if start := strings.IndexAny(suffix, separators); start >= 0 {
		for i, label := range labels {
			labels[i] = strings.TrimSuffix(label, suffix[start:]) + mark
		}
	}
}
