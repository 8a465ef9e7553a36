package node

import (
	"slices"
	"time"

	"callboard/bridge/robots/blind"
	"callboard/subscribe"
	"callboard/subscribe/protocol"
	"callboard/subscribe/view"
)

// LocalBlindness reports blindness without a broker, for the robots of one simulated world.
// Its times are simulated, from 0.
type LocalBlindness struct {
	*blind.Tracker
	sessions map[string]*subscribe.Session
	clocks   map[string]func() float64 // see SetClock
	away     map[string]bool
	changed  bool
	unplaced []string // in the latest tick
}

// NewLocalBlindness returns one for subscriptions that a matcher has compiled.
func NewLocalBlindness(m *subscribe.Matcher) *LocalBlindness {
	return &LocalBlindness{Tracker: blind.NewTracker(m), sessions: map[string]*subscribe.Session{}, clocks: map[string]func() float64{}, away: map[string]bool{}}
}

// Add adds a robot. Its session's SessionConfig.Sight must be Sighted.
func (l *LocalBlindness) Add(robot string, s *subscribe.Session) { l.sessions[robot] = s }

// SetClock gives a robot arrival times of its own, in s, in place of the times of Send.
func (l *LocalBlindness) SetClock(robot string, now func() float64) { l.clocks[robot] = now }

// SetAway begins or ends an outage of a robot.
func (l *LocalBlindness) SetAway(robot string, isAway bool) {
	l.away[robot] = isAway
	l.changed = true
}

// ArrivalAt returns the time in s at which to review a robot.
func (l *LocalBlindness) ArrivalAt(robot string, now time.Duration) float64 {
	if clock := l.clocks[robot]; clock != nil {
		return clock()
	}
	return now.Seconds()
}

// Sighted notes that a robot has changed.
func (l *LocalBlindness) Sighted(view.Sight) { l.changed = true }

// Send passes on all messages that are due.
func (l *LocalBlindness) Send(now time.Duration, send func(conn uint64, m *protocol.Blind)) {
	if !l.Idle() {
		for name, s := range l.sessions {
			s.Review(l.ArrivalAt(name, now))
		}
	}
	l.reviewUnplaced()
	if l.changed {
		l.changed = false
		all := map[string]*blind.Robot{}
		for name, s := range l.sessions {
			r := &blind.Robot{Name: name, Supply: s.Supply(), Unplaced: l.unplaced, Away: l.away[name]}
			r.Starting = now < blind.Allowance && slices.ContainsFunc(r.Devices, func(d view.Source) bool { return !d.Read })
			all[name], l.changed = r, l.changed || r.Starting
		}
		l.SetRobots(all)
	}
	for !l.Review() {
	}
	for _, conn := range l.Due() {
		for _, m := range l.Report(now, conn, false) {
			send(conn, m)
		}
	}
}

func (l *LocalBlindness) reviewUnplaced() {
	var unplaced []string
	for _, s := range l.sessions { // all that ticks test have the same
		if unplaced = s.UnplacedRobots(); unplaced != nil {
			break
		}
	}
	if !slices.Equal(unplaced, l.unplaced) {
		l.unplaced = unplaced
		l.changed = true
	}
}
