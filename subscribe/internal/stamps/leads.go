package stamps

// Leads says how far the stamps of some streams were ahead of a tested reading's. A time that is
// measured from that test to a reading of such a stream is too long by as much.
type Leads []lead

type lead struct {
	device  ID
	seconds float64
}

// Note replaces the leads by those over a test at some time. timeOf returns a device's latest
// stamp on the test's clock.
func (ls *Leads) Note(log *Log, tested ID, time float64, timeOf func(stamp, offset float64) float64) {
	*ls = (*ls)[:0]
	for i := range log.Devices {
		d := &log.Devices[i]
		if d.ID == tested || !d.reportsInSteps() {
			continue
		}
		if seconds := timeOf(d.stamp, d.Input.Offset()) - time; seconds > sameStamp {
			*ls = append(*ls, lead{device: d.ID, seconds: seconds})
		}
	}
}

// Of returns a device's lead, or 0.
func (ls Leads) Of(device ID) float64 {
	for _, l := range ls {
		if l.device == device {
			return l.seconds
		}
	}
	return 0
}
