// Package stamps remembers the latest timestamps of a robot's devices. They show which readings are
// old, and which readings of a simulation step are still to come. Times are in s.
package stamps

import (
	"cmp"
	"math"

	"callboard/player"
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// sameStamp is the distance within which two stamps are equal.
const sameStamp = 2e-6

// Log has the stamps of each device that has had a reading. The zero value is empty.
type Log struct {
	Devices []Device
	steps   []step  // that are open
	newest  float64 // the highest stamp since the latest reset

	positions map[ID]int // in Devices, of those after the first fewDevices
}

// fewDevices is the number of devices that are scanned faster than they are looked up.
const fewDevices = 8

// ID identifies a device of a robot.
type ID struct {
	Interf player.Interface
	Index  uint16
	Kind   view.Kind
}

// IDOf identifies the device of a reading.
func IDOf(a *view.Arrival) ID {
	return ID{Interf: a.Device.Interf, Index: a.Device.Index, Kind: a.Kind}
}

// Is reports whether an address is the device's.
func (id ID) Is(a player.Addr) bool { return a.Interf == id.Interf && a.Index == id.Index }

// Device is one device of a Log.
type Device struct {
	ID
	Interface string // as Player names it
	Input     *input.Input

	stamp      float64    // the highest since the latest reset
	intervals  [3]float64 // between its latest stamps, newest first; 0 if unknown
	isLagging  bool       // its latest reading came after one with a later stamp
	trialStamp float64    // see Log.BeginTrial
	seenAt     float64    // the time at which the stamp counts for ticks; see TakeDelayed
}

// Take notes a reading. It returns nil if the record has no such device.
func (l *Log) Take(a *view.Arrival, record *input.Record) *Device {
	d := l.Find(IDOf(a))
	if d == nil {
		return l.add(a, record)
	}
	stamp := a.Steady()
	interval := stamp - d.stamp
	switch {
	case interval > 0:
		d.intervals[2] = d.intervals[1]
		d.intervals[1] = d.intervals[0]
		d.intervals[0] = interval
	case interval != 0: // a reset, or NaN
		clear(d.intervals[:])
		l.newest = math.Inf(-1)
	}
	d.stamp = stamp
	d.isLagging = stamp < l.newest-sameStamp
	if !d.isLagging {
		l.newest = stamp
	}
	return d
}

func (l *Log) add(a *view.Arrival, record *input.Record) *Device {
	in := record.Find(a.Name)
	if in == nil {
		return nil
	}
	l.appendDevice(Device{ID: IDOf(a), Interface: a.Interface, Input: in, stamp: a.Steady()})
	return &l.Devices[len(l.Devices)-1]
}

func (l *Log) appendDevice(d Device) {
	if len(l.Devices) == fewDevices {
		l.positions = map[ID]int{}
	}
	if l.positions != nil {
		l.positions[d.ID] = len(l.Devices)
	}
	l.Devices = append(l.Devices, d)
}

// BeginTrial precedes Take for a trial's first reading. The devices that reported until the reset may share its stamp.
func (l *Log) BeginTrial(stamp float64) {
	for i := range l.Devices {
		if d := &l.Devices[i]; l.newest-d.stamp <= DefaultTimeout(d.intervals[0]) {
			d.trialStamp = stamp
		}
	}
}

// TakeDelayed is Take for a reading that has waited for the tick at some time. The reading counts as new
// at that tick, because its device may have another clock. It is older only if both its stamp and the record say so.
func (l *Log) TakeDelayed(a *view.Arrival, record *input.Record, tick float64) {
	d := l.Take(a, record)
	if d == nil {
		return
	}
	d.Input = cmp.Or(record.Find(a.Name), d.Input) // each connection has its own
	delay, _ := d.Input.Delay()
	usedUp := max(0, delay-d.Input.Period().Seconds()) // of its timeout, as the record counts it
	d.seenAt = min(tick, max(d.stamp, tick-usedUp))
}

// Follow prepares a log of delayed readings for the devices of the robot's own log.
func (l *Log) Follow(own *Log) {
	for _, d := range own.Devices {
		if kept := l.Find(d.ID); kept != nil {
			kept.seenAt = max(kept.seenAt, d.Time()) // its readings may not have been delayed so far
			continue
		}
		d.seenAt = d.Time()
		l.appendDevice(d)
	}
}

// Find returns a device, or nil. The result is valid until the log changes.
func (l *Log) Find(id ID) *Device {
	for i := range min(len(l.Devices), fewDevices) {
		if d := &l.Devices[i]; d.ID == id {
			return d
		}
	}
	if i, found := l.positions[id]; found {
		return &l.Devices[i]
	}
	return nil
}

// Time returns when the latest reading was taken, on the robot's clock.
func (d *Device) Time() float64 { return d.stamp + offsetOf(d.Input) }

// BehindBy returns how far the device's clock is behind that of another input, or 0.
func (d *Device) BehindBy(other *input.Input) float64 {
	return max(0, offsetOf(d.Input)-offsetOf(other))
}

// offsetOf returns what puts an input's stamps on the robot's clock, without making up for a delay.
func offsetOf(in *input.Input) float64 {
	_, late := in.Delay()
	return in.Offset() - late
}

// WasSilentFor reports whether the device's latest reading has ended a silence of at least some seconds.
func (d *Device) WasSilentFor(seconds float64) bool { return d.intervals[0] > seconds-sameStamp }

// SeenAt returns the time from which ticks count the age of the latest reading.
func (d *Device) SeenAt() float64 { return d.seenAt }

// Timeout returns the input's timeout as a distance between stamps. The stamps of a fast simulator
// can be further apart than a period that was measured or declared in real time.
func (d *Device) Timeout(need input.Need) float64 {
	timeout := d.Input.Timeout(need)
	isConfigured := need.Timeout > 0 || d.Input.Declared.Period > 0
	if isConfigured && !d.Input.Published {
		return timeout
	}
	usualInterval := min(d.intervals[1], d.intervals[2]) // the latest may be a gap
	return max(timeout, DefaultTimeout(usualInterval))
}

// DefaultTimeout returns the timeout of something that comes at regular intervals.
func DefaultTimeout(interval float64) float64 {
	const missedIntervals = 3
	return max(input.MinTimeout, missedIntervals*interval) + sameStamp
}

// IsDueWith reports whether the device's next reading will have the stamp of another's latest one.
func (d *Device) IsDueWith(other *Device) bool {
	wait := other.stamp - d.stamp
	if !(wait > sameStamp) {
		return false
	}
	keepsBeat := d.isOnBeat(wait, d.intervals[0]) || d.isOnBeat(wait, d.intervals[1])
	// Devices that have shared their stamps so far also share a step of another length.
	isInLockstep := isSame(wait, other.intervals[0]) && isSame(d.intervals[0], other.intervals[1])
	if !keepsBeat && !isInLockstep {
		return false
	}
	return d.reportsInSteps() && other.reportsInSteps() && d.Input.Published == other.Input.Published
}

// reportsInSteps reports whether the device is a stream, or odometry that has yet to prove to be one.
func (d *Device) reportsInSteps() bool {
	isOdometry := d.Kind == view.KindPosition && !d.Input.Published && !d.Input.Declared.Events
	return isOdometry || d.Input.IsStream()
}

// isOnBeat reports whether a reading is due after a wait, perhaps because a short dropout ends.
// A recording lacks the readings of a reset, so that may be of any length.
func (d *Device) isOnBeat(wait, interval float64) bool {
	if d.isLagging { // the readings in between may still come
		return isSame(wait, interval)
	}
	mayResume := wait <= DefaultTimeout(interval) || isSame(d.stamp+wait, d.trialStamp)
	return interval > 0 && mayResume && isSame(wait, interval*math.Round(wait/interval))
}

func isSame(a, b float64) bool { return math.Abs(a-b) < sameStamp }
