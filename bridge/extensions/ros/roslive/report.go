package roslive

import (
	"slices"
	"time"
)

const (
	problemTime = time.Minute // for which a problem is listed
	maxProblems = 16
)

// Report describes what a bridge offers for one robot.
type Report struct {
	Namespace string        `json:"namespace,omitempty"`
	Topics    []TopicReport `json:"topics,omitempty"`
	Warnings  []string      `json:"warnings,omitempty"`
}

// TopicReport says what becomes of a topic. Conditions can name any of them with topic().
type TopicReport struct {
	Topic  string `json:"topic"`
	Type   string `json:"type"`
	Use    string `json:"use"`              // "readings", "transforms", "pose", "input", "output" or "skipped"
	Device string `json:"device,omitempty"` // of its readings, such as "laser:0"
	Frame  string `json:"frame,omitempty"`  // of Device, if the topic has a report for each of several
	Reason string `json:"reason,omitempty"` // why it is skipped
}

// recentProblem is the latest problem of one kind.
type recentProblem struct {
	kind, text string
	at         time.Time
}

// Report describes a robot as it is now.
func (s *Source) Report(robot string) *Report {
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
