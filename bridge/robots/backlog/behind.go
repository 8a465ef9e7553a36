// Package backlog measures how long readings wait in sockets before the broker reads them.
//
// It goes by the bytes that have arrived, not by stamps, so a slow link or a robot's clock cannot
// make the broker seem behind. Once a socket is full, readings wait at the server too, so each figure is a lower bound.
package backlog

import "time"

const (
	// Period is the time between two samples.
	Period = 500 * time.Millisecond

	leastFill = 32 << 10 // bytes

	threshold    = time.Second      // a broker is behind from this wait on
	recoveryTime = 2 * time.Second  // it has caught up once no reading has waited for a whole period for this long
	memoryTime   = 10 * time.Minute // Meter.Status reports that for this long
)

// Socket follows the unread bytes of one connection.
type Socket struct {
	arrivals []arrival // that have not been read in full, oldest first

	isFilled    bool
	filledSince time.Duration // it has had leastFill unread bytes at each sample
}

// arrival says that a number of bytes in all had arrived by a time.
type arrival struct {
	by    time.Duration
	total uint64
}

// Sample takes the bytes read so far and those that wait. It returns how long the oldest has waited at least.
func (s *Socket) Sample(now time.Duration, read, unread uint64) time.Duration {
	if !s.isFilled {
		s.filledSince = now
	}
	s.isFilled = unread >= leastFill
	if unread == 0 {
		s.arrivals = nil
		return 0
	}
	for len(s.arrivals) > 0 && s.arrivals[0].total <= read {
		s.arrivals = s.arrivals[1:]
	}
	if len(s.arrivals) == 0 || s.arrivals[len(s.arrivals)-1].total < read+unread {
		s.arrivals = append(s.arrivals, arrival{by: now, total: read + unread})
	}
	return now - s.arrivals[0].by
}

// WaitOfRequest returns how long an unanswered request has waited because of the broker. Its reply
// follows the readings that wait at the server, which the socket's own bytes do not show.
func (s *Socket) WaitOfRequest(now, askedAt time.Duration) time.Duration {
	if !s.isFilled { // the link or the server is slow
		return 0
	}
	return now - max(askedAt, s.filledSince)
}

// Streak follows the waits of one connection's readings. Unlike Meter, it ignores a stall that is
// over, and has no recovery time. The zero value has seen no wait.
type Streak struct {
	wasWaiting bool // at the previous sample
	isBehind   bool
}

// Take takes the present wait, and reports whether the readings are behind.
func (s *Streak) Take(wait time.Duration) bool {
	isWaiting := wait >= Period
	s.isBehind = isWaiting && (s.isBehind || s.wasWaiting && wait >= threshold)
	s.wasWaiting = isWaiting
	return s.isBehind
}

// StatusOf returns nil unless readings wait for a *robots.Robots, or recently did.
// Package robots sets it, and so needs no exported method.
var StatusOf func(robots any) *Status

// Status describes a broker that is behind, or recently was.
type Status struct {
	Seconds  float64 `json:"seconds"`   // that readings wait; 0 once it has caught up
	Worst    float64 `json:"worst"`     // s, since it fell behind
	CaughtUp float64 `json:"caught_up"` // s ago; 0 while it is behind
}

// Change is what a sample gives to report.
type Change int

// The changes.
const (
	None       Change = iota
	FellBehind        // or the wait has doubled since the last report
	CaughtUp
)

// Meter decides when a broker is behind. The zero value is one that never was.
type Meter struct {
	wait     time.Duration // the latest of a period or more
	waitedAt time.Duration // when that was
	worst    time.Duration
	reported time.Duration // the wait at the last FellBehind; 0 while it is not behind
}

// Take takes the longest wait of all sockets and the event loop.
func (m *Meter) Take(now, wait time.Duration) Change {
	isBehind := m.reported > 0
	if !isBehind && wait < threshold {
		return None
	}
	if wait < Period {
		if now-m.waitedAt < recoveryTime {
			return None
		}
		m.reported = 0
		return CaughtUp
	}
	if !isBehind {
		m.worst = 0
	}
	m.wait = wait
	m.waitedAt = now
	m.worst = max(m.worst, wait)
	if wait < 2*m.reported {
		return None
	}
	m.reported = wait
	return FellBehind
}

// Status returns nil unless the broker is behind, or recently was.
func (m *Meter) Status(now time.Duration) *Status {
	if m.reported > 0 {
		return &Status{Seconds: seconds(m.wait), Worst: seconds(m.worst)}
	}
	if m.worst == 0 || now-m.waitedAt > memoryTime {
		return nil
	}
	return &Status{Worst: seconds(m.worst), CaughtUp: seconds(now - m.waitedAt)}
}

func seconds(d time.Duration) float64 { return d.Round(100 * time.Millisecond).Seconds() }
