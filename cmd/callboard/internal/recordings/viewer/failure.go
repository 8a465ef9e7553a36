package viewer

import (
	"errors"
	"fmt"

	"callboard/bridge/recording/replay"
)

// Failure is the event that a recording was kept for: the failure of a run, or the event of a clip.
// Times are reading times in s.
type Failure struct {
	Rule    string    `json:"rule"` // empty if no rule decided
	When    string    `json:"when"`
	Robot   string    `json:"robot"` // empty if the failure is not one robot's
	Times   []float64 `json:"times"` // at least one
	Cue     float64   `json:"cue"`   // the first of Times, limited to the recording
	Message string    `json:"message"`
	Notes   []string  `json:"notes"` // what a clip lacks
	Clip    bool      `json:"clip"`
}

// FirstFailure returns the failure of the first source that has one, or nil. The error
// concerns the sources before it.
func FirstFailure(sources []replay.Source) (*Failure, error) {
	var problems error
	for _, s := range sources {
		f, err := failureOf(s)
		if err != nil {
			problems = errors.Join(problems, fmt.Errorf("%s: %w", s.File.Name(), err))
		} else if f != nil {
			if f.Robot != "" {
				f.Robot = s.RobotName(f.Robot)
			}
			f.Cue = min(max(f.Times[0], s.Survey.First), s.Survey.Last)
			return f, problems
		}
	}
	return nil, problems
}

func failureOf(s replay.Source) (*Failure, error) {
	if c, err := s.File.Clip(); err != nil {
		return nil, err
	} else if c != nil {
		return &Failure{Rule: c.Rule, When: c.When, Robot: c.Robot, Times: c.Events, Notes: c.Notes, Clip: true}, nil
	}
	f, err := s.File.Failure()
	if f == nil {
		return nil, err
	}
	return &Failure{Rule: f.Rule, When: f.When, Robot: f.Robot, Times: []float64{f.Time}, Message: f.Message}, nil
}
