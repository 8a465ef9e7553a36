package subscribe

import (
	"callboard/subscribe/input"
	"callboard/subscribe/view"
)

// LastingErrors is view.Robot.LastingErrors for a session's robot.
func LastingErrors(s *Session) map[string][]view.LastingError { return s.feed.robot.LastingErrors() }

// ExpectErrors is view.Robot.ExpectErrors for a session's robot.
func ExpectErrors(s *Session, all map[string][]view.LastingError) error {
	s.feed.begin()
	defer s.feed.end()
	return s.feed.robot.ExpectErrors(all)
}

// ExpectBaselines is view.Robot.ExpectBaselines for a session's robot.
func ExpectBaselines(s *Session, all map[string]input.Baseline) {
	s.feed.begin()
	defer s.feed.end()
	s.feed.robot.ExpectBaselines(all)
}
