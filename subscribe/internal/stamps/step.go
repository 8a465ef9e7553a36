package stamps

import (
	"callboard/player"
	"callboard/subscribe/view"
)

// step is a simulation step for whose readings some tests have waited.
type step struct {
	stamp   float64
	awaited view.Kinds // 0: no test waits
	read    view.Kinds // by those tests
}

// Await notes that a test of a device's latest reading waits for some of the kinds that it reads.
func (l *Log) Await(tested *Device, due, read view.Kinds) {
	if !isSame(l.step.stamp, tested.stamp) {
		l.step = step{stamp: tested.stamp}
	}
	l.step.awaited |= due
	l.step.read |= read | tested.Kind.Set()
}

// IsAwaiting reports whether EndStep has work to do.
func (l *Log) IsAwaiting() bool { return l.step.awaited != 0 }

// EndStep precedes a message. If that ends a step which lacks an awaited reading, it returns the devices
// that did report in the step.
func (l *Log) EndStep(next player.Reading) (reported []player.Addr) {
	if !(next.Time > l.step.stamp+sameStamp) {
		return nil
	}
	isLacking := false
	for i := range l.Devices {
		d := &l.Devices[i]
		isLacking = isLacking || l.step.awaited.Has(d.Kind.Set()) && d.stamp < l.step.stamp-sameStamp
	}
	if isLacking && !l.isReadInStep(next.Device) {
		return nil
	}
	l.step.awaited = 0
	if !isLacking {
		return nil
	}
	for _, d := range l.Devices {
		if isSame(d.stamp, l.step.stamp) {
			reported = append(reported, player.Addr{Interf: d.Interf, Index: d.Index})
		}
	}
	return reported
}

// isReadInStep reports whether the waiting tests read a device. Another one may have another clock or latency.
func (l *Log) isReadInStep(device *player.Device) bool {
	for i := range l.Devices {
		if d := &l.Devices[i]; d.Is(device.Addr) {
			return l.step.read.Has(d.Kind.Set())
		}
	}
	return false
}

// Lacks reports whether a device has had no reading with the latest stamp of a delayed one. It
// reports false if that is too long ago to know.
func (d *Device) Lacks(delayed *Device) bool {
	stamp := d.stamp
	for _, interval := range d.intervals {
		if stamp < delayed.stamp+sameStamp {
			break
		}
		stamp -= interval
	}
	return stamp < delayed.stamp-sameStamp
}
