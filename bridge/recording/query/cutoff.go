package query

import (
	"math"

	"callboard/bridge/robots/core"
	"callboard/player"
	"callboard/subscribe/input"
)

const (
	// overrun is how many seconds of readings after the range still reach the session, so that
	// a late reading in the range meets the same state as in a search without an end.
	overrun = 5
	// sameClock is the largest difference, in s, between a stamp and an arrival time on one clock.
	sameClock = 60
)

// cutoff ends the searched range for one robot. Stamps alone cannot: if one device is
// late, the others would seem to fall silent while its last readings arrive.
type cutoff struct {
	isPassed bool
	isEmpty  bool        // no message of the range came before that
	passedBy player.Addr // the device whose message showed that
	beyond   int         // messages stamped after the range since then
	hidden   uint64      // readings that were tested outside the range
	stamps   map[player.Addr]*input.Stamps
	deferred []func() // disconnects and reconnects after the range; they matter only if the clock returns
}

// admits reports whether the session takes a message.
func (r *Robot) admits(d *player.Device, stamp float64) bool {
	if r.session == nil || math.IsInf(r.searched.to, 1) {
		return r.up
	}
	c := &r.cutoff
	isBeyond := stamp > r.searched.last
	isNear := stamp <= r.searched.last+overrun
	wasFollowed := c.stamps[d.Addr] != nil
	isFollowed, isReset := c.takeStamp(d.Addr, stamp, isNear)
	if isBeyond && !c.isPassed && wasFollowed && !r.query.config.Explains && r.hasNoReadings(d) {
		return false // nothing relates its clock to the robot's
	}
	if c.isPassed && !isBeyond && (isReset || len(c.deferred) > 0) {
		r.reenterRange()
	} else if !c.isPassed && isFollowed {
		if at := r.timeOfArrival(stamp); isBeyond || at > r.searched.last {
			c.passedBy = d.Addr
			r.leaveRange(at)
		}
	}
	if !r.up || len(c.deferred) > 0 || r.moment.repeats() {
		return false
	}
	if isBeyond && c.isPassed {
		c.beyond++
		r.session.PassBeyond(d.Addr, stamp)
		return isNear && r.run.offline == nil // a tick has no stamp by which it could be hidden
	}
	return !isBeyond
}

// hasNoReadings reports whether none of a device's messages in the session gave a reading.
func (r *Robot) hasNoReadings(d *player.Device) bool {
	in := r.session.Inputs().Find(d.Addr.String())
	return in != nil && in.Stamps() == input.Stamps{}
}

// takeStamp follows a device's clock, unless that has always been far after the range.
func (c *cutoff) takeStamp(device player.Addr, stamp float64, isNear bool) (isFollowed, isReset bool) {
	stamps := c.stamps[device]
	if stamps == nil {
		if !isNear {
			return false, false
		}
		if c.stamps == nil {
			c.stamps = map[player.Addr]*input.Stamps{}
		}
		stamps = new(input.Stamps)
		c.stamps[device] = stamps
	}
	_, isReset = stamps.Take(stamp)
	canReset := device.Interf != player.InterfaceTopic || device == c.passedBy // a topic may have several publishers
	return true, isReset && canReset
}

// timeOfArrival returns the time in s at which rules would get the next message. It is before
// the stamp if the clock has stepped forward, which is no silence.
func (r *Robot) timeOfArrival(stamp float64) float64 {
	record := r.session.Inputs()
	now, hasBegun := record.Now()
	hasArrival := r.arrival != 0 && math.Abs(r.arrival-stamp) >= microsecond
	isTimed := hasBegun && math.Abs(record.Arrival()-r.stamp) <= sameClock
	if !hasArrival || !isTimed {
		return stamp
	}
	return record.Origin() + now + (r.arrival - record.Arrival())
}

// leaveRange stops the time of the rules at the end of the range, or at an earlier reading time in s.
func (r *Robot) leaveRange(at float64) {
	at = min(at, r.searched.last) // a state that is printed with the moment's time has begun
	if !r.query.config.Explains {
		at = min(at, r.searched.to)
	}
	r.Flush()
	record := r.session.Inputs()
	if now, hasBegun := record.Now(); hasBegun && r.up { // a `for` on an event may end before the next message
		r.session.Wait(record.Arrival() + max(0, at-record.Origin()-now))
		core.CatchUp(r.core)
	}
	waited := r.judged.Suspend(at)
	core.CatchUp(r.core)
	r.cutoff.isPassed = true
	r.cutoff.isEmpty = r.stamp == never
	r.cutoff.beyond = 0
	r.moment.capture(r, waited)
}

// reenterRange follows a clock that has run back into the range.
func (r *Robot) reenterRange() {
	c := &r.cutoff
	wasStrayStamp := c.beyond == 1 && len(c.deferred) == 0
	if r.moment != nil && r.query.config.Explains && !wasStrayStamp && !c.isEmpty {
		r.moment.isRepeated = true
		return
	}
	r.Flush()
	c.isPassed = false
	r.judged.Resume()
	changes := c.deferred
	c.deferred = nil
	for _, change := range changes {
		change()
	}
}

// isOverrun reports whether a result with a stamp comes from after the range.
func (r *Robot) isOverrun(stamp float64) bool { return stamp > r.searched.last && r.run.offline == nil }

// hides reports whether a result with a stamp is outside the range.
func (r *Robot) hides(stamp float64) bool { return stamp < r.searched.first || r.isOverrun(stamp) }
