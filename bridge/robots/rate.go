package robots

import (
	"math"
	"slices"
	"time"

	"callboard/internal/smallmap"
	"callboard/player"
)

// rateWindow is the shortest time over which a rate is measured.
const rateWindow = time.Second

// maxCompanions is the number of messages of other subtypes that may accompany one reading.
const maxCompanions = 3

// meter measures how often one device sends.
type meter struct {
	start, last time.Time // arrival of the window's first reading, and of the latest
	count       int       // readings since start
	measured    float64   // 1/s, in the last complete window
	stamp       float64   // s, of the latest reading
	subtype     uint8     // of the messages that count
	others      int       // messages since the latest that counted
	steps       [3]float64
}

func (m *meter) add(now time.Time, subtype uint8, stamp float64) {
	if m.last.IsZero() {
		m.start, m.last, m.subtype, m.stamp = now, now, subtype, stamp
		return
	}
	// A ranger sends ranges and intensities for each scan, so only one subtype counts until it stops.
	if subtype != m.subtype {
		if m.others++; m.others <= maxCompanions {
			return
		}
	}
	m.subtype, m.others = subtype, 0
	if step := finite(stamp - m.stamp); step > 0 {
		m.steps = [3]float64{m.steps[1], m.steps[2], step}
	}
	m.last, m.stamp = now, stamp
	m.count++
	if elapsed := now.Sub(m.start); elapsed >= rateWindow {
		m.measured = float64(m.count) / elapsed.Seconds()
		m.start, m.count = now, 0
	}
}

// rate returns readings per second of real time, or 0 once several are overdue.
func (m *meter) rate(now time.Time) float64 {
	if idle := now.Sub(m.last); idle > rateWindow && idle.Seconds()*m.measured > 3 {
		return 0
	}
	return math.Round(m.measured*1e3) / 1e3
}

// period returns the median step between timestamps, which a single jump does not change.
func (m *meter) period() float64 {
	steps := m.steps
	slices.Sort(steps[:])
	return finite(math.Round(steps[1]*1e6) / 1e6)
}

// countReading records a reading's arrival for its device's rate.
func (r *robot) countReading(a player.Addr, subtype uint8, stamp float64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := device{a.Interf, a.Index}
	m := smallmap.Get(&r.meters, key)
	if m == nil {
		m = &meter{}
		smallmap.Put(&r.meters, key, m)
	}
	m.add(r.session.decoded, subtype, stamp)
}
