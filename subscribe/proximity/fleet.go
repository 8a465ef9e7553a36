package proximity

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"callboard/internal/concurrent"
)

// Member is a robot of a Fleet.
type Member struct {
	Robot  string  `wire:"1"`
	Values *Values `wire:"2"` // nil: none are known at this tick
	Offset int64   `wire:"3"` // µs from the robot's clock to the frame's
	// Declared is set if it is in Config.Published.
	Declared bool `wire:"4"`
	// Late lists the arguments for which a newer value was due. See Frame.Punctual.
	Late []uint64 `wire:"5"`
}

// Fleet holds the values of all robots of a world at one tick, also of those without a pose.
type Fleet struct {
	Members []Member `wire:"1"` // sorted by name
	Unheard string   `wire:"2"` // a broker that may have further robots; "" if there is none

	summaries concurrent.Pointer[map[Selection]*Summary]
}

// Selection is an argument on the robots that match a pattern.
type Selection struct {
	Argument uint64
	Pattern  string // "": all
}

// Reason is why a robot has no value.
type Reason uint8

// The reasons. The zero value is none.
const (
	Absent      Reason = iota + 1 // the world has no such robot
	Away                          // the robot is away
	Unsent                        // no value of the robot is known at this tick
	Blind                         // the argument lacks an input on the robot
	Unheard                       // a broker has not listed its robots
	Unpublished                   // the robot is declared as published, and is away or has sent nothing
)

// Missing describes a value that a tick lacks.
type Missing struct {
	Reason Reason
	Robot  string // or the broker, if it is Unheard
	Value  *Value // if it is Blind
}

// Summary aggregates the values of a Selection, on the robots that have one.
type Summary struct {
	Robots        int
	Sum, Min, Max float64
	First         string  // the robot on which a condition has held longest; the first name wins a tie
	Missing       Missing // the first value that is missing
	Lacking       float64 // the number of robots without a value; +Inf if that is not known
	Late          Missing // a value that is included although it is Late
}

func findMember(members []Member, robot string) (int, bool) {
	return slices.BinarySearchFunc(members, robot, func(m Member, name string) int { return strings.Compare(m.Robot, name) })
}

// ValueOf returns a robot's value of an argument, or nil and what is missing. hint is the
// robot's likely index in Poses.
func (f *Frame) ValueOf(robot string, hint int, argument uint64) (*Value, Missing) {
	if f.Fleet == nil {
		return nil, Missing{Reason: Unsent, Robot: robot}
	}
	members := f.Fleet.Members
	if uint(hint) < uint(len(members)) && members[hint].Robot == robot {
		return members[hint].valueAt(f.Time, argument)
	}
	i, found := findMember(members, robot)
	if !found {
		return nil, Missing{Reason: Absent, Robot: robot}
	}
	return members[i].valueAt(f.Time, argument)
}

func (m *Member) valueAt(tick int64, argument uint64) (*Value, Missing) {
	switch {
	case m.Declared && (m.Values == nil || m.Values.Away):
		return nil, Missing{Reason: Unpublished, Robot: m.Robot}
	case m.Values == nil:
		return nil, Missing{Reason: Unsent, Robot: m.Robot}
	case m.Values.Away:
		return nil, Missing{Reason: Away, Robot: m.Robot}
	}
	for i := range m.Values.List {
		switch v := &m.Values.List[i]; {
		case v.Argument != argument:
		case tick-m.Offset > v.Until:
			return nil, Missing{Reason: Blind, Robot: m.Robot, Value: v}
		default:
			return v, Missing{}
		}
	}
	return nil, Missing{Reason: Unsent, Robot: m.Robot}
}

// Summarize aggregates a selection. The frame remembers the result, which the caller must not change.
func (f *Frame) Summarize(of Selection) *Summary {
	if f.Fleet == nil {
		return &Summary{Missing: Missing{Reason: Unsent, Robot: "*"}, Lacking: math.Inf(1)}
	}
	var known map[Selection]*Summary
	if stored := f.Fleet.summaries.Load(); stored != nil {
		known = *stored
	}
	if summary := known[of]; summary != nil {
		return summary
	}
	summary := f.summarize(of)
	more := map[Selection]*Summary{of: summary}
	maps.Copy(more, known)
	f.Fleet.summaries.Store(&more) // an entry lost in a race is computed again
	return summary
}

func (f *Frame) summarize(of Selection) *Summary {
	summary := &Summary{Min: math.Inf(1), Max: math.Inf(-1)}
	if f.Fleet.Unheard != "" {
		summary.Missing = Missing{Reason: Unheard, Robot: f.Fleet.Unheard}
		summary.Lacking = math.Inf(1)
	}
	var head queueHead
	for i := range f.Fleet.Members {
		m := &f.Fleet.Members[i]
		if of.Pattern != "" && !matches(of.Pattern, m.Robot) {
			continue
		}
		v, missing := m.valueAt(f.Time, of.Argument)
		if v == nil {
			summary.Missing = cmp.Or(summary.Missing, missing)
			summary.Lacking++
			continue
		}
		if v.Late {
			summary.Late = Missing{Reason: Blind, Robot: m.Robot, Value: v}
		}
		summary.Robots++
		summary.Sum += v.Number
		summary.Min = min(summary.Min, v.Number)
		summary.Max = max(summary.Max, v.Number)
		if v.Number != 0 {
			head.add(m, v)
		}
	}
	summary.First = head.first()
	return summary
}
