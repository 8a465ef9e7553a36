package view

import (
	"slices"

	"callboard/player"
	"callboard/player/iface"
)

// completion is what is known of a device's habit of sending scans in parts.
type completion uint8

const (
	unknown   completion = iota
	completes            // a second message completes each scan
	plain                // a scan is one message
)

// scan is the state of assembling one device's scans. A ranger's intensities
// with a scan's timestamp complete it; Player's rangertolaser sends each scan
// twice with the same timestamp and ranges, and only the second has the right
// intensities. Such a scan is one reading, so that a device which may complete
// a scan has it held back until that, or until the stream shows that it will
// not. What is held and given depends on the stream alone (and on flushes,
// which only give earlier), so that a run, its replay and a query agree.
type scan struct {
	habit completion
	held  bool    // in the spare view, not given yet
	open  bool    // the last scan has not been completed
	time  float64 // s, of the last scan
}

// takeScan takes a message of a device that stands for a laser.
func (r *Robot) takeScan(v *device, m player.Reading) {
	if intensities, ok := intensitiesOf(m.Payload); ok {
		r.takeIntensities(v, m, intensities)
		return
	}
	if v.dev.Interf == player.InterfaceLaser && v.scan.open && m.Time == v.scan.time && v.sameRanges(m.Payload) {
		v.scan.habit, v.scan.open = completes, false
		if !v.scan.held {
			r.skip(PartOfScan)
			return
		}
		v.fill(m)
		v.spare.stamp(m.Time, int(v.dev.Index))
		if r.keeps {
			v.keep(m, false)
		}
		r.release(v)
		return
	}
	if v.scan.held {
		r.release(v)
	}
	if v.scan.open {
		v.scan.habit = plain
	}
	if ok, why := r.fill(v, m); !ok {
		r.skip(why)
		return
	}
	v.scan.time, v.scan.open = m.Time, true
	if v.scan.habit == plain {
		r.give(v)
		return
	}
	v.scan.held = true
	r.held = append(r.held, v)
}

// takeIntensities takes a ranger's intensities: of the scan that they belong
// to, or of none.
func (r *Robot) takeIntensities(v *device, m player.Reading, intensities []float64) {
	if !v.scan.open || m.Time != v.scan.time {
		r.skip(PartOfScan)
		return
	}
	v.scan.habit, v.scan.open = completes, false
	r.skip(PartOfScan)
	if v.scan.held {
		l := v.spare.(*Laser)
		l.Intensities = append(l.Intensities[:0], intensities...)
		if r.keeps {
			v.keep(m, false)
		}
		r.release(v)
	}
}

// releaseBefore releases the held scans that a message may not overtake.
func (r *Robot) releaseBefore(v *device, m player.Reading) {
	for i := 0; i < len(r.held); {
		h := r.held[i]
		if r.staysHeld(h, v, m) {
			i++
			continue
		}
		r.release(h)
	}
}

// ReleaseBefore hands over the held scans that Arrive would, before it takes a message.
func (r *Robot) ReleaseBefore(m player.Reading) {
	if v := r.devices.get(m.Device.Addr); v != nil {
		r.releaseBefore(v, m)
	}
}

// staysHeld reports whether holder's scan waits on after a message of sender. It does not
// if the message shows that it will never be completed, or if the order of the two changes
// the robot's clock: Pass holds no scan, and must leave the same clock.
func (r *Robot) staysHeld(holder, sender *device, m player.Reading) bool {
	switch {
	case holder.scan.time != m.Time:
		return false
	case holder == sender:
		return mayComplete(holder, m.Payload)
	}
	movesClock := sender.usable && givesReading(sender.dev.Interf, m.Subtype)
	return !movesClock || r.inputs.CanSwap(holder.input, sender.input, m.Time)
}

// mayComplete reports whether a payload with the time of the device's held scan
// may complete it; takeScan decides.
func mayComplete(v *device, payload any) bool {
	if v.dev.Interf == player.InterfaceLaser {
		return true
	}
	_, ok := intensitiesOf(payload)
	return ok
}

// release hands on a held scan.
func (r *Robot) release(v *device) {
	if i := slices.Index(r.held, v); i >= 0 {
		r.held = slices.Delete(r.held, i, i+1)
	}
	v.scan.held = false
	r.give(v)
}

// Holding reports whether a scan waits for completion.
func (r *Robot) Holding() bool { return len(r.held) > 0 }

// Flush releases what is held: the input has run dry for now. It says nothing
// about the devices' habits.
func (r *Robot) Flush() {
	for len(r.held) > 0 {
		r.release(r.held[0])
	}
}

// intensitiesOf returns the intensities that a payload consists of.
func intensitiesOf(payload any) ([]float64, bool) {
	switch p := payload.(type) {
	case *iface.RangerDataIntns:
		return p.Intensities, true
	case *iface.RangerDataIntnsstamped:
		return p.Data.Intensities, true
	}
	return nil, false
}

// sameRanges reports whether a laser's payload has the ranges of its last scan.
func (v *device) sameRanges(payload any) bool {
	last := v.latest
	if v.scan.held {
		last = v.spare
	}
	l, ok := last.(*Laser)
	if !ok {
		return false
	}
	var ranges []float32
	switch p := payload.(type) {
	case *iface.LaserData:
		ranges = p.Ranges
	case *iface.LaserDataScanpose:
		ranges = p.Scan.Ranges
	case *iface.LaserDataScanangle:
		ranges = p.Ranges
	default:
		return false
	}
	if len(ranges) != len(l.Ranges) {
		return false
	}
	for i, r := range ranges {
		if distance, _ := l.limits().Clean(float64(r)); distance != l.Ranges[i] {
			return false
		}
	}
	return true
}
