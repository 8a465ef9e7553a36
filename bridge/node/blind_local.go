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
	changed  bool
	unplaced []string // in the latest tick
}

// NewLocalBlindness returns one for subscriptions that a matcher has compiled.
func NewLocalBlindness(m *subscribe.Matcher) *LocalBlindness {
	return &LocalBlindness{Tracker: blind.NewTracker(m), sessions: map[string]*subscribe.Session{}}
}

// Add adds a robot. Its session's SessionConfig.Sight must be Sighted.
func (l *LocalBlindness) Add(robot string, s *subscribe.Session) { l.sessions[robot] = s }

// Sighted notes that a robot has changed.
func (l *LocalBlindness) Sighted(view.Sight) { l.changed = true }

// Send passes on all messages that are due.
func (l *LocalBlindness) Send(now time.Duration, send func(conn uint64, m *protocol.Blind)) {
	if !l.Idle() {
		for _, s := range l.sessions {
			s.Review(now.Seconds())
		}
	}
	l.reviewUnplaced()
	if l.changed {
		l.changed = false
		all := map[string]*blind.Robot{}
		for name, s := range l.sessions {
			r := &blind.Robot{Name: name, Supply: s.Supply(), Unplaced: l.unplaced}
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
