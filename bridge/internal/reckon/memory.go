package reckon

import (
	"time"

	"callboard/player"
)

// Memory is the stored form of a Tracker. Poses are x, y and yaw.
type Memory struct {
	Offset   [3]float64 `json:"offset,omitzero"`
	IsLost   bool       `json:"lost,omitempty"`
	State    string     `json:"state,omitempty"` // "resting", "moving" or "away"
	Since    int64      `json:"since_ms,omitempty"`
	Odometry [3]float64 `json:"odometry,omitzero"` // at that time
	Velocity [3]float64 `json:"velocity,omitzero"`
}

func numbersOf(t player.Transform) [3]float64 { return [3]float64{t.X, t.Y, t.Yaw} }

func transformOf(n [3]float64) player.Transform { return player.Transform{X: n[0], Y: n[1], Yaw: n[2]} }

// Doubt makes the memory too uncertain to carry a pose by. It reports whether that has dropped an offset.
func (m *Memory) Doubt() (isLost bool) {
	if m.Offset != [3]float64{} {
		*m = Memory{IsLost: true, State: away, Since: m.Since}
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
	return Memory{
		Offset:   numbersOf(t.offset),
		IsLost:   t.isLost,
		State:    t.state,
		Since:    t.sighting.At.UnixMilli(),
		Odometry: numbersOf(t.sighting.Odometry),
		Velocity: numbersOf(t.sighting.Velocity),
	}
}

// Restore continues from a memory. It reports whether the readings so far may have had a wrong pose.
func (t *Tracker) Restore(m Memory) (wasWrong bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m.State == "" {
		return false
	}
	own := t.tracking
	sighting := Sample{Odometry: transformOf(m.Odometry), Velocity: transformOf(m.Velocity), At: time.UnixMilli(m.Since)}
	t.tracking = tracking{offset: transformOf(m.Offset), isLost: m.IsLost, last: sighting, isInterrupted: true, sighting: sighting, state: m.State}
	if own.state == "" {
		return false
	}
	hasSameOffset := apart(own.offset, t.offset) <= samePlace
	if own.zeroing.follows(sighting, hasSameOffset) {
		isCarried := own.zeroing.event == Carried && apart(own.zeroing.offsetBefore, t.offset) <= samePlace && own.lostAt.Before(sighting.At)
		t.tracking = own
		t.isLost = m.IsLost || !isCarried
		return !isCarried
	}
	if hasSameOffset && m.State == moving && own.seenSince.Before(sighting.At) { // the standby has seen the whole trip
		t.tracking = own
		t.isLost = m.IsLost
		return false
	}
	return !hasSameOffset || t.classifyReturn(step{sighting, own.last}, m.State) != None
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
