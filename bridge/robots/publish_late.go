package robots

import (
	"slices"

	"callboard/subscribe/condition"
	"callboard/subscribe/proximity"
)

// lateChange is the instant for which a late published reading counts. Ticks miss no such change,
// so a late release would lift other robots' limits for a whole tick. It needs the testing lock.
type lateChange struct {
	isBeingTested bool
	unmarked      *proximity.Report // the latest report of values, if it was marked
}

// markLateChange returns a report in which a late change can latch, but cannot lift a limit.
func (r *robot) markLateChange(report proximity.Report) proximity.Report {
	if report.Values == nil {
		return report
	}
	r.lateChange.unmarked = nil
	purposes := r.session.owner.comparing.purposes.Load()
	if !r.lateChange.isBeingTested || purposes == nil {
		return report
	}
	r.lateChange.unmarked = &proximity.Report{Robot: report.Robot, Kind: proximity.Valued, Time: report.Time, Values: report.Values}
	marked := *report.Values
	marked.List = slices.Clone(marked.List)
	for i := range marked.List {
		v := &marked.List[i]
		p, isOfRule := (*purposes)[v.Argument]
		if !isOfRule || !v.Event || v.Until == proximity.Never {
			continue
		}
		v.Cause = string(condition.Stale)
		v.Of = "its value"
		v.Why = "a published reading arrived too late"
		v.Late = p.latches
		if !p.latches {
			v.Until = proximity.Never
		}
	}
	report.Values = &marked
	return report
}

// endLateChange follows the silence of the late device. Values that this has not changed do not
// depend on the device, so they count again.
func (r *robot) endLateChange() {
	if unmarked := r.lateChange.unmarked; unmarked != nil {
		r.lateChange.unmarked = nil
		r.session.report(*unmarked)
	}
}
