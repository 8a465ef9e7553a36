package core

import (
	"math"
	"slices"

	"callboard/bridge/robots/judge"
)

// maxHistory is the number of changes in Status.History.
const maxHistory = 64

func nameOf(s judge.State) string {
	switch {
	case s.Blind():
		return "blind"
	case s.Holds:
		return "active"
	}
	return "clear"
}

// Status describes one rule on one robot.
type Status struct {
	Rule    int // its index
	State   judge.State
	Name    string   // of the state: "clear", "active" or "blind"
	Since   float64  // s, of the state's name
	Count   uint64   // how often it has become true
	History [][2]any // the latest values of Since and the name, oldest first; never modified

	Applies  bool               // its limit does
	Exceeded bool               // the robot has been measured above that for over a second
	Bounds   map[string]float64 // the values of its computed bounds, by expression

	selected bool // the rule selects the robot
}

// setState requires Since to be that of the new state.
func (s *Status) setState(state judge.State) {
	s.State = state
	s.Name = nameOf(state)
	if len(s.History) > 0 && s.History[len(s.History)-1][1] == s.Name {
		return
	}
	kept := s.History[max(0, len(s.History)+1-maxHistory):]
	s.History = append(kept, [2]any{math.Round(s.Since*1e3) / 1e3, s.Name})
}

// Statuses describes the rules that select the robot. The caller must hold Config.Exclusion, if there is one.
func (r *Robot) Statuses() (all []Status) {
	for i := range r.rules.records {
		record := &r.rules.records[i]
		if !record.selected {
			continue
		}
		status := record.Status
		status.History = slices.Clip(status.History)
		status.Applies = record.restraint.applies
		status.Exceeded = record.restraint.exceeded
		for _, expression := range r.rules.rules[i].Bounds {
			if status.Bounds == nil {
				status.Bounds = map[string]float64{}
			}
			status.Bounds[expression] = r.monitor.Bound(i, expression)
		}
		all = append(all, status)
	}
	return all
}
