package odometry

import (
	"time"

	"callboard/player"
)

// Memory is the stored form of a Tracker. Poses are x, y and yaw.
type Memory struct {
	Offset    [3]float64 `json:"offset,omitzero"`
	IsLost    bool       `json:"lost,omitempty"` // there is a doubt; release 0.7 stores no more
	Doubt     Doubt      `json:"doubt,omitempty"`
	State     string     `json:"state,omitempty"` // "resting", "moving" or "away"
	WasCutOff bool       `json:"cut_off,omitempty"`
	Since     int64      `json:"since_ms,omitempty"`
	Odometry  [3]float64 `json:"odometry,omitzero"` // at that time
	Velocity  [3]float64 `json:"velocity,omitzero"`
	HasStart  bool       `json:"has_start,omitempty"`
	Start     [3]float64 `json:"start,omitzero"`
	Fix       fix        `json:"fix,omitzero"`
}

func numbersOf(t player.Transform) [3]float64 { return [3]float64{t.X, t.Y, t.Yaw} }

func transformOf(n [3]float64) player.Transform { return player.Transform{X: n[0], Y: n[1], Yaw: n[2]} }

// Distrust takes a memory of what may be another robot. It reports whether that has dropped a correction.
func (m *Memory) Distrust() (isLost bool) {
	if m.Offset != [3]float64{} || m.Fix.IsSet {
		voidFix := m.Fix
		if voidFix.isCurrent() {
			voidFix = fix{}
		}
		*m = Memory{IsLost: true, Doubt: Untraced, State: away, Since: m.Since, Fix: voidFix}
		return true
	}
	if m.Odometry != [3]float64{} {
		m.State = moving
	}
	return false
}

// Memory returns the zero value if the tracker knows nothing.
func (t *Tracker) Memory() Memory {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state == "" {
		return Memory{}
	}
	m := Memory{
		Offset:    numbersOf(t.offset),
		IsLost:    t.doubt != NoDoubt,
		Doubt:     t.doubt,
		State:     t.state,
		WasCutOff: t.wasCutOff,
		Since:     t.sighting.At.UnixMilli(),
		Odometry:  numbersOf(t.sighting.Odometry),
		Velocity:  numbersOf(t.sighting.Velocity),
		HasStart:  !t.lacksStart,
		Start:     numbersOf(t.sighting.Start),
		Fix:       t.sightedFix,
	}
	m.Fix.changedAt = time.Time{}
	return m
}

func (m Memory) tracking() tracking {
	sighting := Sample{Odometry: transformOf(m.Odometry), Velocity: transformOf(m.Velocity), At: time.UnixMilli(m.Since), Start: transformOf(m.Start)}
	doubt := m.Doubt
	if m.IsLost && doubt == NoDoubt {
		doubt = Reset
	}
	return tracking{
		offset:        transformOf(m.Offset),
		doubt:         doubt,
		fix:           m.Fix,
		last:          sighting,
		isInterrupted: true,
		wasCutOff:     m.WasCutOff,
		lacksStart:    !m.HasStart,
		sighting:      sighting,
		sightedFix:    m.Fix,
		state:         m.State,
	}
}

// Restore continues from a memory. It reports whether the readings so far may have had a wrong pose.
func (t *Tracker) Restore(m Memory) (wasWrong bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m.State == "" {
		return false
	}
	own, stored := t.tracking, m.tracking()
	t.tracking = stored
	if own.state == "" {
		return false
	}
	hasSameOffset := apart(own.offset, stored.offset) <= samePlace
	hasSameFix := own.fix.isCurrent() == stored.fix.isCurrent()
	if own.zeroing.follows(stored.sighting, hasSameOffset) {
		t.tracking = own
		return t.takeEarlierState(stored)
	}
	hasSeenWholeTrip := m.State == moving && own.seenSince.Before(stored.sighting.At)
	if hasSameOffset && hasSameFix && hasSeenWholeTrip {
		t.tracking = own
		t.doubt = stored.doubt
		return false
	}
	t.wasCutOff = t.wasCutOff || own.wasCutOff
	return !hasSameOffset || !hasSameFix || t.showsZeroing(step{stored.sighting, own.last})
}

// takeEarlierState corrects a standby that has seen a zeroing which the record lacks. It reports
// whether the pose is unknown.
func (t *tracking) takeEarlierState(stored tracking) (isUnknown bool) {
	agreedBefore := apart(t.zeroing.offsetBefore, stored.offset) <= samePlace && stored.doubt == NoDoubt
	wasLostInBetween := !t.lostAt.Before(stored.sighting.At)
	switch {
	case t.fix.isCurrent() || t.doubt == Unlocalized:
	case !agreedBefore:
		t.doubt = Untraced
	case !wasLostInBetween:
		t.doubt = NoDoubt
	}
	return t.doubt.IsUnknown()
}

// follows reports whether another broker's sighting precedes the zeroing. Where their clocks cannot
// decide that, the odometry does.
func (z zeroing) follows(sighting Sample, hasSameOffset bool) bool {
	if z.event == None || sighting.At.Sub(z.next.At) > clockSlack {
		return false
	}
	lead := z.last.At.Sub(sighting.At)
	mayBeLater := lead < 0 || lead < clockSlack && hasSameOffset
	hasNewOdometry := apart(sighting.Odometry, z.next.Odometry) <= apart(sighting.Odometry, z.last.Odometry)
	return !mayBeLater || !hasNewOdometry
}
