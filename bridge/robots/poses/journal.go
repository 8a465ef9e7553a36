package poses

import (
	"maps"
	"time"

	"callboard/internal/sorting"
	"callboard/subscribe/proximity"
)

// Present is later than every reading time. Asking for the reports after it gives only each
// robot's latest pose.
const Present int64 = 1 << 61

// A journal covers a takeover of this length, unless it is full.
const (
	journalAge = 10 * time.Second
	maxReports = 1 << 18
)

// journal holds recent reports, and each robot's state before them.
type journal struct {
	base    latest
	reports []proximity.Report
	times   []time.Duration // of their arrival
}

// add takes a report. Without keep, only its effect on the robot's state remains.
func (j *journal) add(r proximity.Report, now time.Duration, keep bool) {
	for len(j.reports) > 0 && (!keep || now-j.times[0] > journalAge || len(j.reports) >= maxReports) {
		j.base.apply(j.reports[0])
		j.reports, j.times = j.reports[1:], j.times[1:]
	}
	if keep {
		j.reports, j.times = append(j.reports, r), append(j.times, now)
		return
	}
	j.reports, j.times = nil, nil
	j.base.apply(r)
}

// since returns the robots' states at a reading time, followed by the later reports. If the
// journal does not reach back that far, the states are later, and a stage starts after them.
func (j *journal) since(after int64) []proximity.Report {
	return maps.Clone(j.base).condense(j.reports, after)
}

// latest holds a Standing or Expected report for each robot that is up, and Gone for one that is away.
// A later Valued report follows under valuesKey.
type latest map[string]proximity.Report

func valuesKey(robot string) string { return robot + "\x00" }

func (l latest) apply(r proximity.Report) {
	if r.Values != nil || r.Kind == proximity.Gone {
		delete(l, valuesKey(r.Robot))
	}
	switch r.Kind {
	case proximity.Valued:
		l[valuesKey(r.Robot)] = r
	case proximity.Moved, proximity.Standing:
		r.Kind = proximity.Standing
		l[r.Robot] = r
	case proximity.Expected:
		l[r.Robot] = r
	case proximity.Progress:
		if old, ok := l[r.Robot]; ok {
			old.Through = r.Through
			old.Parked = old.Parked && !r.Unparked
			l[r.Robot] = old
		}
	case proximity.Gone:
		if l[r.Robot] = r; r.Removed {
			delete(l, r.Robot)
		}
	}
}

// condense applies each robot's reports up to its last pose at or before a time. It returns
// the resulting states, followed by the remaining reports.
func (l latest) condense(reports []proximity.Report, through int64) (all []proximity.Report) {
	count := map[string]int{}
	for i, r := range reports {
		if r.Time <= through && (r.Kind == proximity.Moved || r.Kind == proximity.Standing || through == Present) {
			count[r.Robot] = i + 1
		}
	}
	var rest []proximity.Report
	for i, r := range reports {
		if i < count[r.Robot] {
			l.apply(r)
		} else {
			rest = append(rest, r)
		}
	}
	for _, robot := range sorting.Keys(l) {
		all = append(all, l[robot])
	}
	return append(all, rest...)
}
