package roslive

import (
	"slices"
	"time"

	"callboard/bridge/robots/rosrobot"
)

const (
	problemTime = time.Minute // for which a problem is listed
	maxProblems = 16
)

// recentProblem is the latest problem of one kind.
type recentProblem struct {
	kind, text string
	at         time.Time
}

// Report describes a robot as it is now.
func (s *Source) Report(robot string) *rosrobot.Report {
	driving := s.Drive(robot).Warnings()
	s.mu.Lock()
	defer s.mu.Unlock()
	report := s.reports[robot]
	report.Warnings = slices.Concat(report.Warnings, driving)
	if s.failure != nil {
		report.Warnings = append(report.Warnings, s.config.Address+": "+s.failure.Error())
	}
	for _, p := range s.problems {
		if time.Since(p.at) < problemTime {
			report.Warnings = append(report.Warnings, p.text)
		}
	}
	return &report
}

// noteProblem lists a problem for a while, and logs it unless one of its kind is listed.
func (s *Source) noteProblem(kind, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.problems = slices.DeleteFunc(s.problems, func(p recentProblem) bool { return now.Sub(p.at) >= problemTime })
	latest := recentProblem{kind: kind, text: text, at: now}
	if i := slices.IndexFunc(s.problems, func(p recentProblem) bool { return p.kind == kind }); i >= 0 {
		s.problems[i] = latest
	} else if len(s.problems) < maxProblems {
		s.problems = append(s.problems, latest)
		s.log.Warn("problem with a ROS bridge", "problem", text)
	}
}
