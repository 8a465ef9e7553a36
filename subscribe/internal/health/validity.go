package health

import (
	"maps"
	"math"
	"slices"

	"callboard/subscribe/view"
)

// validityInterval is the time in s between two samples of a device's validity. Two of three
// samples decide, so one bad or good reading causes no message, and a change takes two intervals.
const validityInterval = 0.65

// ValiditySamples describe three recent readings of a device, oldest first.
type ValiditySamples [3]view.Validity

// Finding returns what most of the samples say about a need.
func Finding(v *ValiditySamples, n *view.Need) view.Finding {
	if oldest := v[0].Check(n); oldest == v[1].Check(n) {
		return oldest
	}
	return v[2].Check(n)
}

// after returns the samples with a reading's, or v itself if they stay the same. v may be nil.
func (v *ValiditySamples) after(latest view.Validity, due bool) *ValiditySamples {
	switch {
	case v == nil:
		return &ValiditySamples{latest, latest, latest}
	case !due || latest.Equal(&v[0]) && latest.Equal(&v[1]) && latest.Equal(&v[2]):
		return v
	}
	return &ValiditySamples{v[1], v[2], latest}
}

// validities samples the validity of a robot's readings.
type validities struct {
	samples map[string]*ValiditySamples // by device; immutable
	at      float64                     // s, of the latest samples
	changes uint64                      // of the robot, at the last review

	// A scanner that keeps going dark counts as dark in between, too.
	dark      lasting[string, bool]
	darkScans map[string]view.Validity // the latest of each
	darkNow   []string                 // whose latest scan is dark
}

// wholeScans are the needs that a dark scan does not meet.
var wholeScans = []view.Need{view.SectorNeed(view.KindLaser, 0, 360), view.SectorNeed(view.KindSonar, 0, 360)}

// review samples the latest readings if that is due at a time in s, and reports whether the samples have changed.
func (v *validities) review(robot *view.Robot, now float64) bool {
	for _, device := range v.darkNow {
		v.noteDarkScan(robot, device)
	}
	settleFaults(&v.dark, now)
	due := !(math.Abs(now-v.at) < validityInterval)
	calmed := v.forgetCalmScanners()
	if !calmed && !due && v.changes == robot.Changes() {
		return false
	}
	v.changes = robot.Changes()
	if due {
		v.at = now
	}
	if v.stay(robot, due) {
		return false
	}
	next := map[string]*ValiditySamples{}
	for name, latest := range robot.Validities {
		next[name] = v.after(name, latest, due)
	}
	v.samples = next
	return true
}

// take notes whether a scan is dark, while it is in the CPU's cache.
func (v *validities) take(a *view.Arrival) {
	for i := range wholeScans {
		if need := &wholeScans[i]; need.Kind == a.Kind {
			v.darkNow = slices.DeleteFunc(v.darkNow, func(device string) bool { return device == a.Name })
			if need.Check(&a.Now) == view.Invalid {
				v.darkNow = append(v.darkNow, a.Name)
			}
		}
	}
}

func (v *validities) noteDarkScan(robot *view.Robot, device string) {
	NoteFault(&v.dark, device, true)
	if v.darkScans == nil {
		v.darkScans = map[string]view.Validity{}
	}
	for name, latest := range robot.Validities {
		if name == device {
			v.darkScans[name] = latest
		}
	}
}

// forgetCalmScanners drops the samples of the scanners that have not been dark for a while, and
// reports whether there were any.
func (v *validities) forgetCalmScanners() (forgot bool) {
	for device := range v.darkScans {
		if v.dark.faults[device] == nil {
			delete(v.darkScans, device)
			v.samples = maps.Clone(v.samples)
			delete(v.samples, device)
			forgot = true
		}
	}
	return forgot
}

func (v *validities) after(device string, latest view.Validity, due bool) *ValiditySamples {
	if faultRecurs(&v.dark, device) {
		latest = v.darkScans[device]
	}
	return v.samples[device].after(latest, due)
}

// stay reports whether the latest readings leave all samples as they are.
func (v *validities) stay(robot *view.Robot, due bool) bool {
	devices := 0
	for name, latest := range robot.Validities {
		if v.after(name, latest, due) != v.samples[name] {
			return false
		}
		devices++
	}
	return devices == len(v.samples)
}
