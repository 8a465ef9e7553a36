package stamps

import (
	"slices"

	"callboard/player"
	"callboard/subscribe/view"
)

// step is a simulation step for whose readings some tests have waited.
type step struct {
	stamp   float64
	awaited view.Kinds
	read    view.Kinds // by those tests
}

// Await notes that a test of a device's latest reading waits for some of the kinds that it reads.
func (l *Log) Await(tested *Device, due, read view.Kinds) {
	i := slices.IndexFunc(l.steps, func(s step) bool { return isSame(s.stamp, tested.stamp) })
	if i < 0 {
		i = len(l.steps)
		l.steps = append(l.steps, step{stamp: tested.stamp})
	}
	l.steps[i].awaited |= due
	l.steps[i].read |= read | tested.Kind.Set()
}

// DueWith returns those of some kinds that have a device whose next reading will have the stamp of
// another's latest one.
func (l *Log) DueWith(tested *Device, kinds view.Kinds) (due view.Kinds) {
	for i := range l.Devices {
		if d := &l.Devices[i]; kinds.Has(d.Kind.Set()) && d.IsDueWith(tested) {
			due |= d.Kind.Set()
		}
	}
	return due
}

// IsOvertaken reports whether a device of some kinds has reported the step for which another's reading is due.
func (l *Log) IsOvertaken(d *Device, kinds view.Kinds) bool {
	for i := range l.Devices {
		if other := &l.Devices[i]; kinds.Has(other.Kind.Set()) && d.IsDueWith(other) {
			return true
		}
	}
	return false
}

// SharesStampWith reports whether the latest readings of two devices are of one step.
func (d *Device) SharesStampWith(other *Device) bool { return isSame(d.stamp, other.stamp) }

// IsAwaiting reports whether EndSteps has work to do.
func (l *Log) IsAwaiting() bool { return len(l.steps) > 0 }

// DropSteps follows a clock reset. The histories and states that have waited no longer exist.
func (l *Log) DropSteps() { l.steps = l.steps[:0] }

// EndSteps precedes a message, which is nil at the end of a connection. If that ends steps which lack
// an awaited reading, it returns the devices that did report in them.
func (l *Log) EndSteps(next *player.Reading) (reported []player.Addr) {
	open := l.steps[:0]
	for _, s := range l.steps {
		switch {
		case !l.isIncomplete(s):
		case next != nil && !l.isEndedBy(s, next):
			open = append(open, s)
		default:
			reported = l.appendReported(reported, s)
		}
	}
	l.steps = open
	return reported
}

// isIncomplete reports whether a step lacks an awaited reading, and still has a device's latest one.
func (l *Log) isIncomplete(s step) bool {
	isLacking := false
	isLatest := false
	for i := range l.Devices {
		d := &l.Devices[i]
		isLacking = isLacking || s.awaited.Has(d.Kind.Set()) && d.stamp < s.stamp-sameStamp
		isLatest = isLatest || isSame(d.stamp, s.stamp)
	}
	return isLacking && isLatest
}

// isEndedBy reports whether a message is of a later step, or follows a step back of the clock. Only the
// devices that the waiting tests read count, because another may have another clock or latency.
func (l *Log) isEndedBy(s step, next *player.Reading) bool {
	for i := range l.Devices {
		if d := &l.Devices[i]; d.Is(next.Device.Addr) && s.read.Has(d.Kind.Set()) {
			return next.Time > s.stamp+sameStamp || next.Time < d.stamp-sameStamp
		}
	}
	return false
}

func (l *Log) appendReported(dst []player.Addr, s step) []player.Addr {
	for _, d := range l.Devices {
		if isSame(d.stamp, s.stamp) {
			dst = append(dst, player.Addr{Interf: d.Interf, Index: d.Index})
		}
	}
	return dst
}
