package recording

import (
	"slices"

	"callboard/player"
)

// sessions follows the sessions of a recording's robots.
type sessions struct {
	latest  []*dividedSession // of each robot, in the order of their first Up
	byRobot map[string]int    // in latest
}

// dividedSession is a session of a robot.
type dividedSession struct {
	up      Record // with the latest devices
	isUp    bool
	givenTo *Segment // the last that has got a message of it
}

// of returns the session of a robot. It is nil before the first Up.
func (s *sessions) of(robot string) *dividedSession {
	if i, isKnown := s.byRobot[robot]; isKnown {
		return s.latest[i]
	}
	return nil
}

// begin replaces the session of a robot.
func (s *sessions) begin(up Record) *dividedSession {
	session := &dividedSession{up: up, isUp: true}
	if i, isKnown := s.byRobot[up.Robot]; isKnown {
		s.latest[i] = session
		return session
	}
	if s.byRobot == nil {
		s.byRobot = map[string]int{}
	}
	s.byRobot[up.Robot] = len(s.latest)
	s.latest = append(s.latest, session)
	return session
}

// take applies a record to its robot's session, and returns that.
func (s *sessions) take(rec *Record) *dividedSession {
	session := s.of(rec.Robot)
	switch {
	case rec.Kind == Up && rec.Continued && session != nil && session.isUp:
		session.up.Devices = rec.Devices
	case rec.Kind == Up:
		return s.begin(*rec)
	case session == nil:
	case rec.Kind == Down:
		session.isUp = false
	case rec.Kind == Known:
		session.learn(rec.Device)
	}
	return session
}

// update copies the state of each robot from later sessions.
func (s *sessions) update(later sessions) {
	for _, other := range later.latest {
		session := s.of(other.up.Robot)
		if session == nil {
			session = s.begin(other.up)
		}
		session.up = other.up
		session.isUp = other.isUp
	}
}

func (s *dividedSession) learn(d *player.Device) {
	s.up.Devices = slices.Clone(s.up.Devices)
	if i := slices.IndexFunc(s.up.Devices, func(old *player.Device) bool { return old.Addr == d.Addr }); i >= 0 {
		s.up.Devices[i] = d
	} else {
		s.up.Devices = append(s.up.Devices, d)
	}
}
